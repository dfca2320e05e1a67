/*
 * status: derives member health, the newest snapshot and the alarms from the results of discover()
 * and a store's catalog, and from these the facts for the diagnosis.  Only status_look.c,
 * status_ask.c, status_api.c and status_objects.c do I/O.
 */
#pragma once

#include "cluster/database_files.h"
#include "cluster/discover.h"
#include "etcd/etcd_metrics.h"
#include "kube/write_trial.h"
#include "pitr/wal_state.h"
#include "plugin/status/diagnosis.h"
#include "service/disks.h"
#include "snapshot/database_copy.h"
#include "steps/run_state.h"
#include "store/catalog.h"

enum { STATUS_ALARMS_MAX = 64, STATUS_ADVICE_MAX = 32, CERTIFICATE_DAYS = 7 };

/* What a node says beside etcd's status.  All 0: it was not asked. */
struct node_status {
	struct play_node checked; /* the checks of a restore, and certificate_end */
	bool has_api_role;        /* it is a control plane, whether it has the manifest or not */
	struct err api_err;       /* why its API server is not ready */
	/*
	 * The first entry of its WAL, and the index at which its oldest file begins.  Only with a
	 * store.
	 */
	uint64_t wal_first, wal_purged;
	uint64_t archived; /* without a quorum: the last index that the store has of its timeline */
	struct lock lock;
	struct err lock_err;    /* why it could not be read */
	bool run_replaces_data; /* the run of that lock is a restore or a rollback */
	bool run_rebuilds;      /* it is a rebuild */
	bool run_catches_up;    /* it keeps what is written until etcd stops */
	struct defrag_remains remains;
	bool run_has_swapped;        /* so a member that serves here has the new data */
	bool run_is_decided;         /* it has passed its commit, or is being undone */
	struct etcd_metrics metrics; /* all 0: not known */
	struct host_layers layers;
	struct err layers_err; /* why they could not be read */
	/* the fatal line of one that has ended; or NULL */
	const char *controller_ends[CONTROLLERS];
	/* set by status_ask_api(), if its API server is ready */
	struct write_trial trial;
	/* ALARM: it does not serve what etcd has; else why it was not tried */
	struct err trial_err;
	const char *node_state; /* "Ready", "NotReady" or "missing"; NULL: not known */

	/* filled by status_find_alarms() */
	const char *role; /* "leader", "follower", "learner"; "": it does not answer */
	char health[64];  /* "ok", "down", "NOSPACE,CORRUPT" etc., see docs/status.md */
	uint64_t quota;   /* bytes, from its status, manifest or etcd's default; 0: unknown */
	bool lag_known;   /* the leader answers, too */
	uint64_t lag;     /* raft entries that the leader has applied and it has not */
	int64_t certificate_days; /* until its first certificate expires; -1: it has expired */
};

/* The snapshots of this cluster in the store of --from; all NULL without --from. */
struct backup_status {
	const struct catalog_entry *with_mounts; /* the newest that says what the data lay on */
	const char *url;
	const char *error; /* why the store could not be read */
	bool replaced; /* the cluster has a new identity: the entries below are of its old one */
	size_t unreadable; /* metadata files that could not be read: they may be of this cluster */
	/* the newest good one; without one, the newest degraded one; else the newest damaged one */
	const struct catalog_entry *newest;
	const struct catalog_entry *degraded;      /* newer than every good one */
	const struct catalog_entry *newer_damaged; /* newer than `newest` */
	const struct catalog_entry *before; /* the oldest of the 30 days before `newest`; or NULL */
	const struct catalog_entry
		*furthest; /* the highest revision under etcd's present cluster id */
	const struct catalog_entry *drilled; /* the one with the latest successful drill */
	const struct catalog_entry
		*report_unreadable;       /* the newest with an unreadable drill report */
	const struct catalog_entry *keys; /* has the control plane's files for `newest`; or NULL */
	/* the newest that etcd's WAL goes on from, and the newest of the stretch of WAL before */
	const struct catalog_entry *wal, *earlier_wal;
	const char *wal_error; /* why the WAL could not be listed, or its state not be read */
	struct wal_state wal_state;
	/* set by status_find_span(): */
	const struct catalog_entry *base; /* the oldest that the nodes' WAL goes on from; or NULL */
	const char *no_base; /* why there is none; NULL: there is, or no snapshot at all */
	bool out_of_reach;   /* that is certain, and not merely unknown */
	/* set by status_look(): the data needs this encryption key, and an API server lacks it */
	const char *lost_key;
	/* a snapshot with writes that the cluster has lost by going back in time; or NULL */
	const struct catalog_entry *abandoned;
	/* set by status_find_rebuild(): */
	bool lacks_files;        /* there is a snapshot, but no control plane's files that fit it */
	bool could_save_files;   /* a control plane was read, so that can be changed */
	const char *no_rebuild;  /* why the store could not rebuild the cluster; NULL: it could */
	const char *for_rebuild; /* what to do about that */
	const char *outdated;    /* which key or version no snapshot has yet; NULL: none */
};

struct status {
	struct arena *arena;
	const struct discovery *found;         /* nodes were allowed to fail */
	uint64_t now;                          /* seconds since 1970 */
	uint64_t max_age_ms, max_drill_age_ms; /* 0: no limit */
	bool allow_no_files; /* the user keeps the control plane's files elsewhere */
	struct backup_status backup;
	/* a map per CronJob: `cronjob` ("namespace/name") and the keys from save_cronjob.c */
	const struct tree *cronjobs;
	const struct tree *job_pods; /* their pods, as the API lists them; both may be NULL */
	const struct tree *archives; /* the Deployments that ship the WAL, likewise */

	struct node_status nodes[CLUSTER_MEMBERS_MAX];
	struct host_files files[CLUSTER_MEMBERS_MAX];
	struct write_trial trial;  /* the first that was refused, or else any */
	struct err endpoint_err;   /* why the user's kubeconfig does not reach the API */
	bool is_denied;            /* it does, but has lost an administrator's rights */
	const char *endpoint_note; /* it does not reach the API, but that is no fault; or NULL */
	struct texts unchecked; /* what "the cluster works" needs and was not looked at, and why */
	/* set by status_ask_api() */
	/* why it counts as not renewed; NULL: it is, or none */
	const char *idle_leases[CONTROLLERS];
	size_t leases_renewed, workers, workers_ready;
	/* set by status_look(); see struct facts */
	const char *dispute;
	struct aside_files aside[CLUSTER_MEMBERS_MAX];
	struct err aside_errs[CLUSTER_MEMBERS_MAX];
	/* set by status_ask_objects(); see struct facts */
	struct lost_object lost;
	const char *full, *full_advice;
	struct diagnosis diagnosis;
	bool has_unseen_members; /* diagnosis.nodes has hosts that were not looked at */
	/* filled by status_find_alarms() */
	const char *alarms[STATUS_ALARMS_MAX];
	size_t alarm_count;               /* may be more than STATUS_ALARMS_MAX */
	size_t member_alarms, own_alarms; /* where those of the members end, and findings begin */
	const char *advice[STATUS_ADVICE_MAX]; /* less urgent than alarms */
	size_t advice_count;
};

/* All is borrowed. */
struct status_settings {
	const struct discover_settings *discover;
	const struct store_options *store;
	const char *nodes;      /* replaces --nodes; NULL: it does not */
	const char *successors; /* "NAME=ADDRESS,...": blank hosts for the nodes of --without */
	const char *file;       /* a snapshot that stands in for the store; NULL: none */
	bool needs_store;       /* a store that cannot even be opened is an error */
	bool spares_cluster;    /* leave out the checks that read all of a large database */
};

/* A status, with the memory and the SSH sessions that it refers to. */
struct status_look {
	struct status status;
	struct discovery found;
	struct catalog catalog;
};

/*
 * Looks at the cluster and the store, changes nothing, and fills out->status up to its diagnosis.
 * *out must be zeroed, but for the limits in out->status.  Always release it.  -1: as discover(),
 * if no host could be read and none is blank; as store_options_open().  In status_look.c.
 */
int status_look(const struct status_settings *settings, struct status_look *out, struct err *err);
bool status_has_ready_apiserver(const struct status *status);
void status_look_release(struct status_look *look);
#define status_look_scoped status_look_release

/*
 * Finds the snapshots of the cluster that `own` describes, as clusters_differ() compares them.
 * If the cluster is `emptied`, or has only snapshots of an earlier identity, it finds those.
 */
void status_find_backup(const struct metadata *own, bool emptied, const struct catalog *catalog,
			struct backup_status *out);

/*
 * Finds out whether out->newest could rebuild the cluster that `own` describes, with the keys and
 * the version that it has now.  In status_rebuild.c.
 */
void status_find_rebuild(struct arena *arena, const struct metadata *own,
			 const struct catalog *catalog, struct backup_status *out);

/*
 * Finds the span that the snapshots and the nodes' WAL can restore without an archive.  Call it
 * after status_ask() and status_find_backup().
 */
void status_find_span(struct status *status, const struct catalog *catalog);

/* Fills `nodes`.  Changes no node; failures are logged.  status_ask.c */
void status_ask(struct status *status);

/* Then tries the API servers, and asks for the Leases and the Nodes.  status_api.c */
void status_ask_api(struct status *status);

/* Adds a sentence to status->unchecked. */
void status_note_unchecked(struct status *status, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

/*
 * What was found to work, as a clause in the arena; for a status with nothing wrong or unchecked.
 */
const char *status_describe_checks(const struct status *status);

void status_find_alarms(struct status *status);

/* The last part of status_find_alarms: in status_advice.c. */
void status_advise(struct status *status);

/* Sets lost, full and full_advice, after is_denied.  Failures are logged.  status_objects.c */
void status_ask_objects(struct status *status);

/* Strings of *out are those of the status, or in its arena.  status_facts.c */
void status_facts(const struct status *status, const struct status_settings *settings,
		  struct facts *out);

/* Adds an alarm for each finding that status_find_alarms() does not know of. */
void status_alarm_findings(struct status *status);
