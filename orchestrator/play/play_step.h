/*
 * play_step: runs one step of a playbook on all its nodes, and returns when all have ended.  Used
 * by play.c and play_commit.c only.
 */
#pragma once

#include "play/play.h"

/*
 * Runs a step, or its undo, with journal and events.  done: nodes to skip; may be NULL.
 *
 * -1 with the first failure in err and each node's in errs (FLEET_MAX entries).  If errs has no
 * failure, the nodes disagree (see step_type.evaluate), or the journal could not be written.
 */
int play_step(struct play *play, size_t index, bool undo, const bool done[], struct err errs[],
	      struct err *err);

/* Whether the cluster is in no state for that step, so that play_step() passes over it. */
bool play_skips(const struct play *play, const struct step_type *type);

/*
 * Calls fn on every node with only[index] (NULL: on all) at once, as fleet_each does.  Every
 * command that it sends to a node first checks there that this process still holds the run; if not,
 * the node fails with TAKEN.
 */
int play_each(struct play *play, step_fn *fn, uint64_t deadline, const bool only[],
	      struct err errs[], fleet_ended *ended, void *ended_arg);

/* As fleet_first_error, but TAKEN of any node goes first: this process must stop then. */
int play_first_error(const struct play *play, const struct err errs[], struct err *err);
