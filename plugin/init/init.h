/*
 * init: the parts of setting up a cluster's backups.  init_command.c calls them in order.  Each
 * part first finds out what differs from the plan, so a second run goes on where the first has
 * stopped.
 */
#pragma once

#include "plugin/drill/drill.h"
#include "plugin/schedule/manifest.h"

/* --- init_store.c */

/* An object of this name is written, read and removed, to see that the store allows it. */
#define INIT_PROBE "init-probe.txt"

/* What a store has of one cluster.  The pointers borrow the catalog. */
struct init_store {
	struct catalog catalog;
	size_t count;                       /* of this cluster's snapshots */
	const struct catalog_entry *newest; /* of the complete ones; NULL: there is none */
	uint64_t oldest_at;                 /* seconds since 1970; 0: there is none */
	bool is_encrypted;                  /* any of them is */
};

/*
 * Lists the store; one that does not exist yet is empty.  `own` describes the live cluster.  Always
 * release out->catalog.  -1: the store's error; UNSAFE, it has none of this cluster's snapshots,
 * but another cluster's, or objects that are not ours.
 */
int init_store_read(const struct store_options *options, const struct metadata *own,
		    struct init_store *out, struct err *err);

/* Fills the rest of *store from its catalog.  Returns a snapshot of another cluster, or NULL. */
const struct catalog_entry *init_store_survey(struct init_store *store, const struct metadata *own);

/*
 * Whether the newest snapshot makes another one needless: it is recent, of this timeline and for
 * these recipients (see age_recipients_hash()), and the store has the control plane's current files
 * for it.
 */
bool init_store_is_current(const struct init_store *store, const struct metadata *own,
			   const char *recipients, uint64_t now);

/*
 * Writes, reads and removes INIT_PROBE.  A failed removal is only a warning.  -1: the store's
 * error.
 */
int init_store_probe(const struct store_options *options, struct err *err);

/* --- init_jobs.c: the CronJob, the Deployment that ships the WAL, and their Secret. */

struct init_jobs {
	struct kube *kube;
	struct arena *arena; /* its owner wipes it, because it holds the Secret */
	const struct schedule *schedule;
	const struct tree *objects; /* of the manifest */

	/* Set by init_jobs_plan(). */
	struct tree *changed;          /* the objects to apply */
	const char *created, *updated; /* their names, with commas; NULL: none */
	bool keeps_secret;             /* somebody else has made it */
	bool updates_secret;
	/* When the CronJobs, the Deployment or the Secret last changed, in seconds since 1970. */
	uint64_t changed_at;
};

/*
 * Compares the objects with the cluster's, and changes nothing.  With `credentials` it adds the
 * Secret that has those of the store.  -1: KUBE; UNSAFE (another CronJob saves there); CONFIG (the
 * credentials expire).
 */
int init_jobs_plan(struct init_jobs *jobs, bool credentials, struct err *err);

/* Applies what differs.  -1: KUBE; earlier objects stay applied. */
int init_jobs_apply(struct init_jobs *jobs, struct err *err);

/* --- init_watch.c */

/*
 * Waits until a job of the CronJob has stored a snapshot since the last change, and starts one for
 * that if need be.  If the schedule ships the WAL, it also waits for a segment after that snapshot.
 * Each wait takes timeout_ms at most.  -1: KUBE (a pod has failed or cannot start), TIMEOUT, or the
 * store's error.
 */
int init_watch(const struct init_jobs *jobs, const struct metadata *own, uint64_t timeout_ms,
	       struct err *err);

/* Why this pod will not run without help, in the arena; NULL: it may. */
const char *init_pod_problem(struct arena *arena, const struct tree *pod);

/* --- init_units.c */

/* Writes the files of units_make() below `directory`, each under its own path.  -1: FILE. */
int init_units_write(const struct schedule *schedule, const char *directory, struct err *err);

/* Says how to install them. */
void init_units_advise(const struct schedule *schedule, const char *directory);
