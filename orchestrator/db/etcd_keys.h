/*
 * etcd_keys: parses the entries of etcd's bucket "key", and indexes the newest entry of each key.
 * Memory: one 8-byte slot per 24 bytes of the file, at most 48 MiB. That holds 5.5 million keys;
 * more are an error.
 */
#pragma once

#include "db/bolt_walk.h"

#define ETCD_KEYS_MAX ((uint64_t)6 * 1024 * 1024 / 8 * 7)

/*
 * One revision of a key. Its stored key is: main i64, '_', sub i64 (big endian), then 't' for a
 * tombstone.
 */
struct etcd_kv {
	uint64_t main, sub;
	bool tombstone;
	struct bolt_slice key;                /* as etcd's clients see it */
	struct bolt_slice stored_key, stored; /* the key and value in the file */
	uint64_t at;                          /* for bolt_element_at */
};

/* Parses a key of bucket "key" as a revision. Returns NULL, or a static error message. */
const char *etcd_revision_read(struct bolt_slice key, struct etcd_kv *out);

/*
 * Like etcd_revision_read(), but these also set out->key. etcd_kv_check() validates the whole
 * mvccpb.KeyValue; etcd_kv_read() stops at the key.
 */
const char *etcd_kv_read(const struct bolt_entry *entry, struct etcd_kv *out);
const char *etcd_kv_check(const struct bolt_entry *entry, struct etcd_kv *out);

/* Sets *out to the value as etcd's clients see it. False: the entry is malformed. */
bool etcd_kv_value(const struct etcd_kv *kv, struct bolt_slice *out);

/* Whether the key begins with the prefix and is longer. */
static inline bool etcd_key_below(struct bolt_slice key, const char *prefix)
{
	size_t len = strlen(prefix);

	return key.len > len && memcmp(key.data, prefix, len) == 0;
}

struct etcd_keys;

/* The map must live as long as the keys. */
struct etcd_keys *etcd_keys_new(const struct bolt_map *map);
void etcd_keys_free(struct etcd_keys *keys); /* NULL is allowed */
void etcd_keys_scoped(struct etcd_keys **keys);
void etcd_keys_clear(struct etcd_keys *keys);

/*
 * Adds the next entry; they must come in the order of their revisions.  Call etcd_keys_end after
 * the last one, before any function below.  -1: FILE (too many keys), CORRUPT (the file changes).
 */
int etcd_keys_add(struct etcd_keys *keys, const struct etcd_kv *kv, struct err *err);
int etcd_keys_end(struct etcd_keys *keys, struct err *err);

/*
 * The number of keys that are not deleted.  etcd_keys_named does not count the key without a name,
 * which `etcdutl snapshot restore --bump-revision` writes.
 */
uint64_t etcd_keys_live(const struct etcd_keys *keys);
uint64_t etcd_keys_named(const struct etcd_keys *keys);

/*
 * etcd_keys_newest() tells whether `kv` is the newest entry of its key. Get `hash` from
 * etcd_keys_hash() a few entries ahead, because that call also prefetches the slot.
 */
uint64_t etcd_keys_hash(const struct etcd_keys *keys, const struct etcd_kv *kv);
bool etcd_keys_newest(const struct etcd_keys *keys, const struct etcd_kv *kv, uint64_t hash);

/* Finds the newest entry of a key.  False: there is none, or the key was deleted. */
bool etcd_keys_find(const struct etcd_keys *keys, struct bolt_slice key, struct etcd_kv *out);

/*
 * Calls `each` with the newest entry of every live, non-empty key, in one walk. A
 * non-zero result stops the loop and is returned. -1 (CORRUPT) also if the file changes.
 */
int etcd_keys_each(const struct etcd_keys *keys,
		   int (*each)(void *arg, const struct etcd_kv *kv, struct err *err), void *arg,
		   struct err *err);
