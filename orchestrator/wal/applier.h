/*
 * applier: tells what each entry changed, and at which revision, by doing to a table of keys what
 * etcd does to its database (server/etcdserver/txn, apply, and server/lease in etcd 3.5 to 3.7).
 * It serves to list and to find; what is restored is always built by etcd itself.
 *
 * Memory: about 100 bytes and the name for each key.  It keeps no values.
 */
#pragma once

#include "db/etcd_db.h"
#include "wal/entry.h"
#include "wal/object_marks.h"

enum wal_effect {
	WAL_CREATED,
	WAL_CHANGED,
	WAL_DELETED,
};

struct wal_change {
	enum wal_effect effect;
	struct bolt_slice key;
	uint64_t revision; /* 0: not known */
	uint64_t written;  /* revision of the key's change before this one; 0: not known */
	bool estimated;    /* the applier has no base */
	struct object_marks before, after; /* all 0 where there is no object, or it is not known */
	struct bolt_slice value;           /* that was put; empty for a deletion */
	uint64_t old_hash; /* wal_value_hash() of the value before a put; 0: not known */
};

uint64_t wal_value_hash(struct bolt_slice value);

typedef void wal_change_fn(void *arg, const struct wal_change *change);

struct wal_applier;

/*
 * Starts with a database's keys, leases and alarms.  It is not needed afterwards.  NULL: CORRUPT.
 */
struct wal_applier *wal_applier_new(struct etcd_db *base, const struct etcd_db_info *info,
				    struct err *err);

/*
 * Starts anywhere in a WAL of Kubernetes, without a base.  It takes the first write to each key for
 * successful, and learns the revision from the ones that later transactions compare with.  So a
 * revision may be off by a few, and is 0 for the first seconds.
 */
struct wal_applier *wal_applier_estimating(void);

void wal_applier_free(struct wal_applier *applier); /* NULL is allowed */
void wal_applier_scoped(struct wal_applier **applier);

/*
 * Applies the next entry; none may be left out.  Calls `each` (may be NULL) for each changed key.
 */
void wal_applier_apply(struct wal_applier *applier, const struct wal_entry *entry,
		       wal_change_fn *each, void *arg);

uint64_t wal_applier_revision(const struct wal_applier *applier);

/* The revision of the last compaction; 0: there was none. */
uint64_t wal_applier_compacted(const struct wal_applier *applier);

/* Whether a request has depended on a stored value: by comparing it, or by putting it again. */
bool wal_applier_reads_values(const struct wal_applier *applier);

/* Why etcd may have decided otherwise, such as "etcd's own authentication is on"; or NULL. */
const char *wal_applier_doubt(const struct wal_applier *applier);

/*
 * The highest revision that a client has shown to be right, by comparing a key with the revision
 * that we gave it; at first the base's.  No write is missing up to there.  0 without a base.
 */
uint64_t wal_applier_confirmed(const struct wal_applier *applier);

/*
 * Whether etcd has applied a write that the entries lack, as a comparison or a checkpoint shows.  A
 * disk's cache can lose it in a power cut, while the database keeps it.  Every state after the
 * confirmed revision may then be wrong, in a replay by etcd as well.
 */
bool wal_applier_lacks_write(const struct wal_applier *applier);
