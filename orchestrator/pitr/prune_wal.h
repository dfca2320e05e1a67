/*
 * prune_wal: prunes etcd's WAL in a store together with the snapshots, so that what is left of the
 * WAL always has a snapshot to start from.
 */
#pragma once

#include "pitr/wal_archive.h"
#include "store/retention.h"

/*
 * Also keeps the snapshots that are needed to restore any point in time that is at most `keep` older than
 * the newest snapshot.  `catalog` and `verdicts` are those of prune_decide().
 */
void prune_wal_keep_bases(const struct wal_archive *archive, const struct catalog *catalog,
			  const struct retention_span *keep, struct retention_verdict *verdicts);

/*
 * Returns how many segments are to go, and sets goes[] for each: those from before the oldest snapshot
 * of their chain that stays, and those that `keep` (NULL: no limit) does not need.  A chain that has
 * no snapshot in the catalog may be another cluster's, and stays.
 */
size_t prune_wal_decide(const struct wal_archive *archive, const struct catalog *catalog,
			const struct retention_span *keep, const struct retention_verdict *verdicts,
			bool goes[]);

/* Removes them, the oldest first.  -1: the store's error. */
int prune_wal_remove(const struct wal_archive *archive, const bool goes[], struct err *err);
