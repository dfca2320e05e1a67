/*
 * swap_data: puts the old data aside and the new data in its place, and back.  Only by renames
 * inside the data dir, so that it works where the data dir is a mount point.  Each function looks
 * first what is done already.
 */
#pragma once

#include "base/err.h"
#include "node/node.h"
#include "steps/step.h"

#include <stdbool.h>
#include <stdint.h>

/*
 * A file in a WAL dir's .before-RUN: all old WAL files have arrived.  Remove it with the directory.
 */
#define SWAP_MARK "old-is-away"

/*
 * Whether the new data is in place: the member's directory, and the WAL's if it has one of its own.
 */
int swap_data_is_done(struct node *node, const struct play_ctx *ctx, uint64_t deadline, bool *done,
		      struct err *err);

/* Whether nothing of the old data has been put aside. */
int swap_data_is_undone(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			bool *undone, struct err *err);

/*
 * Whether old and new data are both aside, and something else is in their place: kubelet was slow
 * and started etcd once more during the swap.  The next swap, in or out, moves that aside, too.
 */
int swap_data_has_stray(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			bool *stray, struct err *err);

/* Swap in and out.  The caller has made sure that no etcd runs.  -1: REMOTE, SSH, TIMEOUT. */
step_fn swap_data_in, swap_data_out;
