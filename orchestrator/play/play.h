/*
 * play: plays a playbook.  Every step runs on all nodes at once, and the next begins when all have
 * ended.  On a failure or Ctrl-C before the commit the steps are undone, last first.  After the
 * commit nothing is undone: a failure is retried.
 */
#pragma once

#include "base/err.h"
#include "node/fleet.h"
#include "play/journal.h"
#include "play/playbook.h"
#include "steps/step.h"

/* How the cluster is at the end.  play_status() gives the exit status. */
enum play_outcome {
	PLAY_DONE,
	PLAY_UNTOUCHED, /* failed before anything was changed */
	PLAY_UNDONE,    /* failed; changes were undone; the cluster is as it was */
	/* failed after the commit, or in an undo, or another process took the run */
	PLAY_NEEDS_YOU,
};

int play_status(enum play_outcome outcome, const struct err *err);

/* Called on the main thread. */
struct play_events {
	void *arg;
	void (*step_begins)(void *arg, size_t number, size_t of, const struct playbook_step *step,
			    bool undo);
	void (*node_ended)(void *arg, const struct playbook_step *step, const struct node *node,
			   uint64_t ms, const struct err *err);
	void (*step_ended)(void *arg, const struct playbook_step *step, uint64_t ms, bool failed,
			   bool undo);
	void (*committed)(void *arg, const char *text);
};

struct play {
	const struct playbook *playbook;
	struct fleet *fleet;
	struct play_ctx *ctx;
	struct journal *journal; /* borrowed */
	struct play_events events;
	/*
	 * Called on the main thread when play_run() has locked every node.  If it returns -1, the
	 * nodes are unlocked again, and the outcome is PLAY_UNTOUCHED.  NULL: nothing is called.
	 */
	int (*check_locked)(void *arg, struct err *err);
	void *check_locked_arg;
	/*
 * Does the work of a step that `is_delegated`, after the commit.  It is called on the main thread,
 * while the nodes are locked and signals are not caught.  A resume calls it again.  If it returns
 * -1, the run stops there, and keeps its locks.  NULL: such steps do nothing.
 */
	int (*delegate)(void *arg, const struct step_type *step, struct err *err);
	void *delegate_arg;
	uint64_t deadline; /* of the whole run up to the commit; 0: none */
	bool no_waiting;   /* only end the run: skip the steps that need a cluster that serves */
	bool done;         /* all steps succeeded: a later play_undo() is cleanup, not failure */
};

/*
 * Plays the whole playbook.  Unless PLAY_DONE, err names the node and the step that failed; and the
 * undo, if that failed, too.
 */
enum play_outcome play_run(struct play *play, struct err *err);

/*
 * Finishes a run that an earlier process began.  committed: it had passed its commit, and goes on
 * from there.  Else it begins with the first step, and steps skip what is done already; a failure
 * then undoes every step, also those of the earlier process.
 */
enum play_outcome play_resume(struct play *play, bool committed, struct err *err);

/*
 * Undoes a run that stopped before its commit: every step's undo, backwards.  PLAY_UNDONE or
 * PLAY_NEEDS_YOU.
 */
enum play_outcome play_undo(struct play *play, struct err *err);

/*
 * Plays the read-only steps at the start of the playbook.  Failures do not stop it, so that
 * play_node.checks shows all problems at once.  Nodes with left_out[i] are skipped; a node that
 * stops answering is added to them.  -1: the first error.
 */
int play_checks(struct play *play, bool left_out[], struct err *err);
