/*
 * cluster_wal: gathers all that is left of a cluster's WAL on its nodes: each member's files, and
 * the files that restores have set aside.  It needs neither the API nor a running etcd.
 */
#pragma once

#include "cluster/discover.h"
#include "wal/joined.h"

/*
 * `d` (NULL: no nodes) must outlive the WAL; its nodes are used by the calling thread.  A node
 * whose WAL cannot be read gets a warning.  Go on with wal_joined_follow() or wal_joined_choose().
 */
struct wal_joined *cluster_wal_open(const struct discovery *d);
