/*
 * find_run: an earlier run, begun here or on another machine, found again on the nodes.
 */
#pragma once

#include "play/journal.h"
#include "play/playbook.h"
#include "plugin/run/run_playbook.h"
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

	/* of a rollback, by node */
	const char *target_voters[CLUSTER_MEMBERS_MAX]; /* voters of the old data; NULL: unknown */
	uint64_t restored_cluster[CLUSTER_MEMBERS_MAX]; /* see find_run_restored_cluster() */

	struct journal_story journal; /* the local machine's; all 0: it has none of this run */
};

/*
 * Finds the cluster (by discovery->named_nodes, --nodes, the local machine's journal of the run, or the
 * API) and asks every node what it has of the run.  If the run is `alone`, only its host stays.  -1: as discover(); USAGE: `run` cannot be the
 * name of a run; UNSAFE: no node knows it, or the nodes contradict each other.
 */
int find_run(const struct plan_settings *settings, const char *run, struct plan *plan,
	     struct discovery *discovery, struct earlier_run *out, struct err *err);

/*
 * Fills the plan's context with what the run was begun with, and *book with its playbook.  -1:
 * UNSAFE when the members have changed; CONFIG when this program does not know a step of its
 * playbook.
 */
int find_run_context(const struct run_settings *settings, struct plan *plan,
		     struct discovery *discovery, struct earlier_run *earlier,
		     struct playbook *book, struct err *err);

/*
 * Checks that the run still has the members it started with.  --without may drop members in an
 * undo, in a clean, or after the commit.  Refuses nodes that the others have since formed a new
 * cluster without.  Sets earlier->left_out and ctx->quorum_lost; also earlier->committed, if only
 * the local journal records the commit.  -1: UNSAFE.
 */
int find_run_check_members(const struct run_settings *settings, struct play_ctx *ctx,
			   struct discovery *discovery, struct earlier_run *earlier,
			   struct err *err);

/* -1 (UNSAFE): a host of the run that has only an API server is neither here nor in --without. */
int find_run_check_other_hosts(const struct without_settings *without,
			       const struct discovery *discovery, const struct earlier_run *earlier,
			       struct err *err);

/*
 * Call after find_run_check_members().  Adds the members of --without to *left_out, and warns of
 * unknown names.
 */
void find_run_note_without(const struct without_settings *without, struct discovery *discovery,
			   const struct earlier_run *earlier, struct left_out *left_out);

/*
 * Before a rollback.  -1 (UNSAFE): the old data has voters that are on none of the nodes, so it may
 * get no quorum.
 */
int find_run_check_target(const struct cluster *cluster, const struct earlier_run *target,
			  struct err *err);

/*
 * Derives the state of the whole run from earlier->states.  asked[i]: node i has answered; NULL:
 * all have.  -1: UNSAFE, as find_run.
 */
int find_run_merge(const struct discovery *discovery, const bool asked[],
		   struct earlier_run *earlier, struct err *err);

/*
 * The id of the cluster whose data a rollback has brought back on that node; 0: none yet, or not
 * known.
 */
uint64_t find_run_restored_cluster(struct node *node, const struct run_state *state);

/* What `resume` does with the run. */
enum find_run_next {
	NEXT_NOTHING,        /* it has ended */
	NEXT_RESUME,         /* it can only be finished */
	NEXT_UNDO,           /* it can only be undone */
	NEXT_RESUME_OR_UNDO, /* it is finished, or undone with --undo */
};
enum find_run_next find_run_next(const struct earlier_run *earlier);

/*
 * Asks the user whether to take the run over, and then asks the nodes again.  -1: not confirmed; a
 * node's error; or as premises_refuse(), if another process has meanwhile ended the run, begun to
 * undo it, or passed its commit.
 */
int find_run_confirm(const struct run_settings *settings, const struct discovery *discovery,
		     const struct earlier_run *earlier, struct err *err);

/* How it is known that the run is past its commit. */
const char *find_run_why_committed(const struct discovery *discovery,
				   const struct earlier_run *earlier);

/* Prints to stderr how far the run is, a line a node. */
void find_run_show(const struct discovery *discovery, const struct earlier_run *earlier);

/*
 * The old data of a run on one node: "151Mi, replaced 2d4h ago"; "4Ki, no
 * old data".
 */
const char *old_data_text(struct arena *arena, const struct play_node *node, uint64_t now);

/* An undelete has only its lock on the nodes: that does not tell how far it got. */
#define UNDELETE_RUN "undelete-"

static inline bool run_is_undelete(const char *run)
{
	return strncmp(run, UNDELETE_RUN, strlen(UNDELETE_RUN)) == 0;
}
