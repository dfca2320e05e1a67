/*
 * files: the plan of repair files and repair certs.  Their runs are only on the hosts that need
 * them, and their cluster has hosts but no members: a host's etcd.yaml may be the very file that is
 * missing.
 */
#pragma once

#include "pki/file_repair.h"
#include "pki/saved_files.h"
#include "plugin/restore/plan.h"

struct files_settings {
	const struct plan_settings *plan;
	const char *const *nodes; /* names or addresses; none: see files_plan() */
	size_t node_count;
	const char *kubeadm_config; /* a file; NULL: the cluster's own */
	bool renews, moves;         /* repair certs, repair address */
	const char *data_dir; /* on the only member's node: the data that it is to use; or NULL */
};

/* Begin with a zeroed struct. */
struct files {
	const struct files_settings *settings;         /* during files_plan() */
	struct replacement moves[CLUSTER_MEMBERS_MAX]; /* by host: its old address, and the new */
	struct discovery discovery;
	struct saved_files saved;
	struct file_facts *facts;                        /* by host, as they were discovered */
	struct host_repair repairs[CLUSTER_MEMBERS_MAX]; /* the same */
	const char *findings[CLUSTER_MEMBERS_MAX];       /* the same: what was wrong; may be NULL */
	size_t hosts[CLUSTER_MEMBERS_MAX];               /* for each host of the run, that index */
	size_t count;                                    /* 0: nothing is to be done */
	const char *at_once, *in_turn; /* the names of the hosts that restart so; NULL: none */
	bool breaks_quorum;            /* etcd will lack it while a member restarts */
	struct play_repair play;
	struct plan plan;
};

void files_release(struct files *files);
#define files_scoped files_release

/*
 * Finds the cluster, whatever is wrong with it, and makes the new files in memory.  Unless nodes
 * are named, a renewal takes all control planes that answer, and a restore those that need it.  The
 * discovery keeps only these hosts.  -1: as discover() and file_repair_restore(); USAGE (no such
 * node); REMOTE (a named one cannot be read; or nothing is to be done on those that can).
 */
int files_plan(const struct files_settings *settings, struct files *out, struct err *err);

/* For repair address: sets files->moves and the plan's `moves`, and changes the planned files. */
int files_plan_moves(struct files *files, struct err *err);

/* Prints the plan to stderr. */
void files_show(const struct files_settings *settings, const struct files *files, bool wide);

/* For the plan's document: a list of {name, found, files, restarts}, in its arena. */
struct tree *files_document(const struct files *files);

/* After the run: reads the files of its hosts again.  -1 (ALARM): something is still wrong. */
int files_check_again(const struct plan *plan, const struct discovery *view, struct err *err);

/* Hooks of struct operation. */
int files_plan_hosts(struct plan *plan, const struct discovery *discovery, struct err *err);
const char *files_result(const struct plan *plan);
void files_end(const struct plan_settings *settings, struct plan *plan,
	       const struct discovery *discovery);
