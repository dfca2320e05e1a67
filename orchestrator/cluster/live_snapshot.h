/*
 * live_snapshot: the cluster as it is now: a fresh snapshot of one member, in memory.
 */
#pragma once

#include "cluster/discover.h"
#include "cluster/member_snapshot.h"
#include "store/open_snapshot.h"

/*
 * Streams a snapshot of that member and checks its hash.  The metadata has only the cluster's name
 * and CA fingerprint, the member and the time.  The caller sets `deadline`, `allow_degraded` and
 * `file` of the stream, gets its `members` and `health`, and releases *out even on failure.
 * -1: as member_snapshot_stream().
 */
int live_snapshot_of(const struct discovery *d, size_t member, struct member_snapshot *stream,
		     bool quiet, struct snapshot *out, struct err *err);
