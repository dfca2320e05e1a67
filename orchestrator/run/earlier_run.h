/*
 * earlier_run: a run that another process has begun, as the nodes show it, and how it goes on.
 * `resume` and the fault matrices both decide with these functions.
 */
#pragma once

#include "cluster/discover.h"
#include "play/journal.h"
#include "run/run.h"
#include "steps/run_state.h"

/* Names of nodes and members are lists for people: "cp-2, cp-3". */
struct earlier_run {
	const char *run;
	struct run_state states[CLUSTER_MEMBERS_MAX]; /* by node */
	const struct run_state *record; /* one of them that has a state.json; NULL: none has */
	enum run_phase phase;           /* the furthest on any node */
	bool locked;                    /* on some node */
	bool undoing;
	bool committed;       /* past the point of no return */
	bool all_nodes_asked; /* every node answered */
	/* if no node has a state.json: the nodes that have the lock or directory; NULL: none */
	const char *leftovers;
	/* nodes that do not show whether they finished the run or undid it; NULL: none */
	const char *undecided;
	const char *left_out; /* members of the run that --without leaves out; NULL: none */

	struct journal_story journal; /* the local machine's; all 0: it has none of this run */
};

/* Asks every host for out->run.  -1: the error of a node, or as earlier_run_merge(). */
int earlier_run_read(const struct discovery *view, struct earlier_run *out, struct err *err);

/*
 * Derives the state of the whole run from earlier->states.  asked[i]: node i has answered; NULL:
 * all have.  -1: UNSAFE, no node knows the run, or the nodes contradict each other.
 */
int earlier_run_merge(const struct discovery *discovery, const bool asked[],
		      struct earlier_run *earlier, struct err *err);

/* What `resume` does with the run. */
enum run_next {
	NEXT_NOTHING,        /* it has ended */
	NEXT_RESUME,         /* it can only be finished */
	NEXT_UNDO,           /* it can only be undone */
	NEXT_RESUME_OR_UNDO, /* it is finished, or undone with --undo */
};
enum run_next earlier_run_next(const struct earlier_run *earlier);

/* How it is known that the run is past its commit. */
const char *earlier_run_why_committed(const struct discovery *discovery,
				      const struct earlier_run *earlier);

enum run_kind {
	RUN_PLAYBOOK, /* from the beginning; only operation_run() passes this */
	RUN_RESUME,   /* finish one that another process began */
	RUN_FINISH,   /* the same, past its commit */
	RUN_UNDO,     /* undo one that another process began */
};

/* How an unfinished run goes on.  `wants_undo` counts only where both ways are open. */
enum run_kind earlier_run_way(const struct earlier_run *earlier, bool wants_undo);

/* -1 (UNSAFE): the nodes' record differs from the local journal, or is impossible. */
int earlier_run_check(const struct discovery *discovery, const struct earlier_run *earlier,
		      struct err *err);

/*
 * The first replaces *ctx by the run's record, with a new holder; its strings are borrowed.  Once
 * ctx has its cluster and its nodes again, the second adds what each host has recorded for itself.
 */
void earlier_run_load(const struct earlier_run *earlier, struct play_ctx *ctx);
void earlier_run_load_hosts(const struct earlier_run *earlier, const struct play_ctx *ctx);

/*
 * Asks the nodes again.  -1: a node's error; or as premises_refuse(), if another process has
 * meanwhile ended the run, begun to undo it, or passed its commit.
 */
int earlier_run_check_unchanged(const struct discovery *discovery,
				const struct earlier_run *earlier, struct err *err);

/*
 * Takes a run over from the process that began it.  If that process is still alive, it stops at its
 * next command.  So all nodes must answer before the first is taken.  -1: *begun is true when some
 * nodes may have been taken.
 */
int earlier_run_take_over(const struct play_ctx *ctx, struct fleet *fleet, bool undo, bool *begun,
			  struct err *err);
