/*
 * cluster_wal: gathers all that is left of a cluster's log: the segments in the store, each member's
 * files, and the files that restores have set aside.  Needs neither the API nor a running etcd.
 */
#pragma once

#include "cluster/discover.h"
#include "wal/joined.h"

/*
 * `d` (NULL: no nodes) must outlive the WAL; its nodes are used by the calling thread.  `archive`
 * (NULL: none) has the store's segments of the timeline `archive_id`, and is taken.  A node whose WAL
 * cannot be read gets a warning.  Go on with wal_joined_follow() or wal_joined_choose().
 */
struct wal_joined *cluster_wal_open(struct discovery *d, struct wal_source *archive,
				    uint64_t archive_id);
