/*
 * prune_wal: prunes etcd's WAL in a store together with the snapshots, so that what is left of the
 * WAL always has a snapshot to start from.
 */
#pragma once

#include "pitr/wal_archive.h"
#include "store/retention.h"

/*
 * Also keeps the snapshots that are needed to restore any point in time that is at most `keep`
 * older than the newest snapshot.  `catalog` and `verdicts` are those of prune_decide().
 */
void prune_wal_keep_bases(const struct wal_archive *archive, const struct catalog *catalog,
			  const struct retention_span *keep, struct retention_verdict *verdicts);

/*
 * Returns how many segments are to go, and sets goes[] for each: those from before the oldest
 * snapshot of their chain that stays, and those that `keep` (NULL: no limit) does not need.  A
 * chain that has no snapshot in the catalog may be another cluster's, and stays.
 */
size_t prune_wal_decide(const struct wal_archive *archive, const struct catalog *catalog,
			const struct retention_span *keep, const struct retention_verdict *verdicts,
			bool goes[]);

/*
 * Clears goes[] for the segments since `taken_at`, the time of a snapshot whose metadata cannot be
 * read, unless a later one in the catalog is the base of all that `keep` needs.  Returns for how
 * many.
 */
size_t prune_wal_keep_unread(const struct wal_archive *archive, const struct catalog *catalog,
			     const struct retention_span *keep, uint64_t taken_at, bool goes[]);

/*
 * A listing is not atomic.  One that takes less than this sees the small segments or the large one.
 */
enum { PRUNE_WAL_GRACE_S = 10 * 60 };

/*
 * Also sets goes[] for the segments of a timeline that a larger one has covered for
 * PRUNE_WAL_GRACE_S by `now`, and returns for how many.  It first reads that one, which must be
 * intact and, unless `ca` is NULL, signed under that CA.  If it is not, that is a warning.
 */
size_t prune_wal_find_merged(const struct wal_archive *archive, uint64_t timeline, const char *ca,
			     uint64_t now, bool goes[]);

/* The same for each timeline in the catalog, with the CA of its newest snapshot. */
size_t prune_wal_find_all_merged(const struct wal_archive *archive, const struct catalog *catalog,
				 bool goes[]);

/*
 * Removes at most `max` of the segments that go, the oldest first and in batches, and clears their
 * goes[].  Returns how many; -1: the store's error.
 */
ssize_t prune_wal_remove(const struct wal_archive *archive, bool goes[], size_t max,
			 struct err *err);
