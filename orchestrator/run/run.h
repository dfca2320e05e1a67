/*
 * run: the names of a new run, and how the runs of one playbook differ from a restore.  The code
 * that plans, plays, finds and resumes runs asks for their type, and never for the playbook's name.
 */
#pragma once

#include "steps/step.h"

/* False and NULL mean "as in a restore". */
struct run_type {
	const char *playbook;
	const char *steps_of; /* the playbook that it plays, if it has none of its own name */
	bool spares_cluster;  /* the cluster keeps its data and its id */
	bool on_blank_hosts;  /* there is no old data to lose, or to keep */
	bool always_undone;   /* if it stops half-way, it cannot be finished */
	bool never_undone;    /* it can only be finished */

	const char *done;      /* in its result: "restored" */
	const char *done_text; /* the same in its report, as a sentence */
	const char *undone;    /* after "The run was undone: " */
	const char *next;      /* what to do when it is done, as a sentence */

	/*
	 * What to do next, if a resume cannot bring etcd or the API server to serve.  With this, a
	 * failure of etcd also ends the run, so that its lock keeps nobody from another repair.
	 */
	const char *unready;

	/* Changes a copy of the cluster that was found into the one that shall run. */
	int (*place_members)(struct cluster *cluster, const struct play_ctx *ctx, struct err *err);
};

/* The type of the runs of a playbook; that of a restore for a name that is not known. */
const struct run_type *run_type_find(const char *playbook);

/* A fresh run id, token and holder. */
void run_name_new(struct play_ctx *ctx);
/* The same for a part of the run `whole`, see run_is_part(); NULL: it is no part. */
void run_name_new_in(struct play_ctx *ctx, const char *whole);
/* Sets only a random --initial-cluster-token, for a run that needs no name. */
void run_token_new(struct play_ctx *ctx);
/* A fresh name for this process as the holder of a run. */
void run_holder_new(struct play_ctx *ctx);
/* "ops at bastion": who runs this, from where, for lock and journal. */
const char *run_operator(struct arena *arena);

/* A run without a playbook, such as "undelete-7f3a11c0", has only its lock on the nodes. */
static inline bool run_has_only_lock(const char *run)
{
	return *run > '9';
}
