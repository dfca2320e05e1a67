/*
 * live_snapshot: the cluster as it is now: a fresh snapshot of one member, in memory.
 */
#pragma once

#include "cluster/discover.h"
#include "cluster/member_snapshot.h"
#include "db/etcd_db.h"
#include "store/open_snapshot.h"

/*
 * Streams a snapshot of that member and checks its hash.  The metadata has only the cluster's name
 * and CA fingerprint, the member and the time.  The caller sets `deadline`, `allow_degraded` and
 * `file` of the stream, gets its `members` and `health`, and releases *out even on failure.
 * -1: as member_snapshot_stream().
 */
int live_snapshot_of(const struct discovery *d, size_t member, struct member_snapshot *stream,
		     bool quiet, struct snapshot *out, struct err *err);

/* Such a snapshot, whose pages have all been checked.  It must not move. */
struct live_database {
	struct snapshot snapshot;
	struct bolt_map map;
	struct etcd_db db;
	struct etcd_db_info info;
};
#define LIVE_DATABASE_INIT             \
	{                              \
		.snapshot.file.fd = -1 \
	}

/* Sets all but out->snapshot from a file, which is borrowed.  -1: as etcd_db_read(). */
int live_database_read(const struct snapshot_file *file, struct live_database *out,
		       struct err *err);

/* As live_snapshot_of(), quietly, and then as etcd_db_read().  Always release *out. */
int live_database_of(const struct discovery *d, size_t member, struct member_snapshot *stream,
		     struct live_database *out, struct err *err);
void live_database_scoped(struct live_database *database);
