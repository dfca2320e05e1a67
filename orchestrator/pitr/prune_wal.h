/*
 * prune_log: prunes etcd's log in a store together with the snapshots, so that what is left of the
 * log always has a snapshot to start from.
 */
#pragma once

#include "pitr/wal_archive.h"
#include "store/retention.h"

/*
 * Also keeps the snapshots that are needed to restore any moment that is at most `keep` older than
 * the newest snapshot.  `catalog` and `verdicts` are those of prune_decide().
 */
void prune_log_keep_bases(const struct log_archive *archive, const struct catalog *catalog,
			  const struct retention_span *keep, struct retention_verdict *verdicts);

/*
 * Returns how many pieces are to go, and sets goes[] for each: those from before the oldest snapshot
 * of their series that stays, and those that `keep` (NULL: no limit) does not need.  A series that has
 * no snapshot in the catalog may be another cluster's, and stays.
 */
size_t prune_log_decide(const struct log_archive *archive, const struct catalog *catalog,
			const struct retention_span *keep, const struct retention_verdict *verdicts,
			bool goes[]);

/* Removes them, the oldest first.  -1: the store's error. */
int prune_log_remove(const struct log_archive *archive, const bool goes[], struct err *err);
