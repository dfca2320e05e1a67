/*
 * open_at: SNAPSHOT and --at, for every command that takes them.
 */
#pragma once

#include "pitr/pitr.h"

/*
 * Opens the snapshot `name`.  With settings->at, builds that recovery point instead, and `name` may
 * be NULL: it plans, checks the signer, and only then replays.  At a terminal it offers a result
 * that falls short of the target, or that a member disagrees with.
 *
 * A command that needs the nodes passes its own `cluster`.  With --at it is discovered here unless
 * it has been, because the snapshot's metadata may have to name the nodes.  With NULL, the nodes
 * are used if they can be reached.
 *
 * Always release *out: after a failure it has what is known of the snapshot.  -1: as
 * snapshot_open(), discover() and pitr.h.
 */
int snapshot_open_at(const struct pitr_settings *settings, const char *name,
		     struct discovery *cluster, struct snapshot *out, struct err *err);

/* The lines of a plan: the recovery point, how exact it is, and what is kept and lost. */
void recovery_show(const struct recovery *recovery);
