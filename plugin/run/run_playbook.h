/*
 * run_playbook: plays a playbook for a plan, with journal and progress, and says at the end how it
 * went.
 */
#pragma once

#include "play/play.h"
#include "plugin/rebuild/rebuild.h"
#include "plugin/restore/plan.h"

struct run_settings {
	const struct plan_settings *plan;
	const struct rebuild_settings *rebuild;
	const struct print_settings *print;
	const char *title;   /* for messages: "restore" */
	const char *report;  /* a file; NULL: none */
	uint64_t timeout_ms; /* 0: none */
	bool yes, undo;
};

enum run_kind {
	RUN_PLAYBOOK, /* from the beginning; only run_playbook_begin() passes this */
	RUN_RESUME,   /* finish one that another process began */
	RUN_FINISH,   /* the same, past its commit */
	RUN_UNDO,     /* undo one that another process began */
};

/* run_types.c: the type of the runs of a playbook; that of a restore for a name that is not known. */
const struct run_type *run_type_find(const char *playbook);

/* Reads a built-in playbook, and notes it and its type in the plan.  -1: CONFIG. */
int run_playbook_read(struct plan *plan, const char *name, struct playbook *book, struct err *err);

/*
 * Makes the checks of the playbook on every node; when more than one fails all are printed.  -1:
 * the first of them.
 */
int run_playbook_checks(struct play_ctx *ctx, const struct discovery *discovery,
			const struct playbook *book, struct err *err);

/*
 * Plays it, says how it ended, and writes the report of --report.  Returns the exit status, or -1
 * when that is err's.
 */
int run_playbook(const struct run_settings *settings, struct plan *plan,
		 const struct discovery *discovery, const struct playbook *book, enum run_kind how,
		 struct err *err);

/*
 * Begins a new run, whose plan has been shown: asks the user, locks the nodes, and plays the rest
 * only if what the plan relies on still holds (cluster/premises.h).  Returns as run_playbook().
 */
int run_playbook_begin(const struct run_settings *settings, struct plan *plan,
		       const struct discovery *discovery, const struct playbook *book,
		       struct err *err);

/*
 * Finishes a committed run without waiting for anything: puts the manifests back and releases the
 * locks.  This allows a rollback when no API server starts on the restored data.  -1: a node
 * failed.
 */
int run_playbook_end(struct plan *plan, const struct discovery *discovery,
		     const struct playbook *book, struct err *err);

/* Asks the user to type the cluster's name, unless --yes is given.  -1: not confirmed. */
int run_playbook_ask(const struct run_settings *settings, const char *cluster_name,
		     struct err *err);

/* If the remaining nodes have no quorum, says so and prints the restore command. */
void run_playbook_say_quorum(const struct plan *plan, const struct discovery *discovery);

/*
 * To be called before anything that takes time.  -1: there is neither --yes nor a terminal to ask
 * on (UNSAFE), -o asks for a document (USAGE), or the file of --report cannot be written.
 */
int run_playbook_may_ask(const struct run_settings *settings, struct err *err);
