/*
 * etcd_db: reads etcd's database file (server/storage/schema and server/storage/mvcc in etcd 3.5 to
 * 3.7): revisions, keys, members, and two hashes to compare databases.  Values of keys are never
 * returned.
 *
 * Memory: that of etcd_keys.h, and one bit a page.
 */
#pragma once

#include "db/bolt_check.h"
#include "db/etcd_keys.h"
#include "db/object_name.h"
#include "etcd/etcd_api.h"

/* Our own key in the bucket "meta", which etcd keeps and ignores. */
#define ETCD_DB_SALVAGED "salvagedAt"

struct etcd_db_info {
	struct bolt_check check;
	uint64_t page_size;
	uint64_t size;             /* bytes, without a snapshot's trailing hash */
	uint64_t size_in_use;      /* bytes of pages that are not free */
	uint64_t revision;         /* the newest, see bolt_newest */
	uint64_t compact_revision; /* of the last compaction, finished or not; 0: none */
	uint64_t entries;          /* in all buckets: "total keys" in etcd 3.5 */
	uint64_t keys;             /* current keys, see etcd_keys_named */
	uint64_t history;          /* entries of bucket "key": all kept revisions of all keys */
	uint64_t leases;
	uint64_t consistent_index; /* 0: missing */
	uint64_t term;             /* 0: missing */
	bool auth;                 /* authentication is enabled */
	char salvaged_at[21];      /* when a salvage that may be incomplete made the data; or "" */
	size_t alarms;
	unsigned alarm_kinds;        /* ETCD_ALARM_ flags of etcd_alarm.h */
	char alarm_names[256];       /* "NOSPACE on 1a2b; ..." */
	char storage_version[32];    /* 3.6 and later; "" before */
	struct etcd_members members; /* the first CLUSTER_MEMBERS_MAX; cluster_id is 0 */
	size_t members_all;          /* number of members in the database */
};

/* An open database that was checked. */
struct etcd_db {
	const struct bolt_map *map;
	struct etcd_keys *keys; /* as they were at keys_revision */
	uint64_t keys_revision;
	uint64_t revision;               /* the newest */
	uint64_t compact_revision;       /* bump it to hash as if compacted later */
	char prefix[OBJECT_PREFIX_SIZE]; /* of Kubernetes' keys, see object_prefix_of() */
};

/*
 * Checks the whole database (bolt_check) and fills `info`, in one walk.  In bucket "key" the
 * revisions must ascend, and each value must be an mvccpb.KeyValue.  -1: CORRUPT, FILE (too many
 * keys for etcd_keys).  The map must live as long as `out`.
 */
int etcd_db_read(const struct bolt_map *map, struct etcd_db *out, struct etcd_db_info *info,
		 struct err *err);
void etcd_db_release(struct etcd_db *db);
#define etcd_db_scoped etcd_db_release

/*
 * The hash of `etcdutl snapshot status`: over all buckets, so it differs between members.  One
 * walk.  -1: CORRUPT.
 */
int etcd_db_hash(const struct etcd_db *db, uint32_t *out, struct err *err);

/*
 * The HashKV of a member with this database, at a revision (0: the newest).  It is the same on all
 * members and in all snapshots.  One walk over bucket "key", or two for an older revision of a
 * compacted database.  -1: USAGE (the revision is compacted, or in the future), CORRUPT.
 *
 * Do not compare at the compact revision itself: from 3.5.6 on etcd may answer with a hash from
 * before the compaction.
 */
int etcd_db_hashkv(struct etcd_db *db, uint64_t revision, struct etcd_hash *out, struct err *err);

/*
 * What members must answer to HashKV after a restore of a database.  A restore with --bump-revision
 * and --mark-compacted adds an entry without a key at the bumped revision, and compacts all before
 * it (etcdutl/snapshot/v3_snapshot.go).
 */
struct etcd_restored_hash {
	bool known;
	struct etcd_hash plain; /* without --bump-revision */
	uint32_t compacted;     /* the sum up to that added entry */
};

/* Computes both, in two walks over bucket "key".  -1: as etcd_db_hashkv. */
int etcd_db_restored_hash(struct etcd_db *db, struct etcd_restored_hash *out, struct err *err);

/*
 * Sets *want to the hash that belongs to the revision and compact revision of a member's answer.
 * False: it cannot be derived, because the member has written or compacted since the restore.
 */
bool etcd_restored_hash_at(const struct etcd_restored_hash *restored,
			   const struct etcd_hash *answer, uint32_t *want);

/* Loads db->keys as of a revision. Costs one walk unless already loaded. -1: CORRUPT, FILE. */
int etcd_db_keys_at(struct etcd_db *db, uint64_t revision, struct err *err);
