#include "db/etcd_db.h"

#include "base/crc32c.h"
#include "db/etcd_db_meta.h"

enum { HASH_BATCH = 64, HASH_BYTES = 1024 * 1024 };

typedef int visit_entry_fn(struct etcd_db_info *info, const struct bolt_entry *entry,
			   struct err *err);

struct reading {
	struct etcd_keys *keys;
	struct etcd_db_info info;
	uint64_t main, sub; /* of the last entry */
	bool key_found, meta_found, prefix_found;
	char prefix[OBJECT_PREFIX_SIZE];
	bool in_keys;                /* the walk is in bucket "key" */
	visit_entry_fn *visit_entry; /* for entries of another bucket; NULL: skip them */
};

static int visit_key(struct reading *r, const struct bolt_entry *entry, struct err *err)
{
	struct etcd_kv kv;
	const char *problem = etcd_kv_check(entry, &kv);

	if (problem)
		return err_set(err, ERR_CORRUPT, "%s", problem);
	if (r->info.history && (kv.main < r->main || (kv.main == r->main && kv.sub <= r->sub)))
		return err_set(err, ERR_CORRUPT, "revision %llu.%llu comes after %llu.%llu",
			       (unsigned long long)kv.main, (unsigned long long)kv.sub,
			       (unsigned long long)r->main, (unsigned long long)r->sub);
	r->main = kv.main;
	r->sub = kv.sub;
	r->info.history++;
	r->prefix_found = r->prefix_found || object_prefix_of(kv.key, r->prefix);
	return etcd_keys_add(r->keys, &kv, err);
}

static int visit_lease(struct etcd_db_info *info, const struct bolt_entry *entry, struct err *err)
{
	if (entry->key.len != sizeof(uint64_t))
		return err_set(err, ERR_CORRUPT, "invalid lease");
	info->leases++;
	return 0;
}

static int visit_bucket(struct reading *r, const struct bolt_entry *bucket, struct err *err)
{
	static const struct {
		const char *name;
		visit_entry_fn *visit_entry;
	} buckets[] = { { "meta", etcd_db_add_meta },
			{ "lease", visit_lease },
			{ "members", etcd_db_add_member },
			{ "alarm", etcd_db_add_alarm },
			{ "auth", etcd_db_add_auth } };

	if (!bucket->is_bucket)
		return err_set(err, ERR_CORRUPT, "found a key where only buckets are allowed");
	r->visit_entry = NULL;
	for (size_t i = 0; i < LENGTH(buckets); i++)
		if (bolt_is(bucket->key, buckets[i].name))
			r->visit_entry = buckets[i].visit_entry;
	r->in_keys = bolt_is(bucket->key, "key");
	r->key_found |= r->in_keys;
	r->meta_found |= r->visit_entry == etcd_db_add_meta;
	return 0;
}

static int visit_entry(void *arg, const struct bolt_entry *entry, struct err *err)
{
	struct reading *r = arg;

	if (!entry->level)
		return visit_bucket(r, entry, err);
	if (entry->level > 1)
		return 0;
	r->info.entries++;
	if (entry->is_bucket && (r->in_keys || r->visit_entry))
		return err_set(err, ERR_CORRUPT, "found a bucket where only keys are allowed");
	if (r->in_keys)
		return visit_key(r, entry, err);
	return r->visit_entry ? r->visit_entry(&r->info, entry, err) : 0;
}

int etcd_db_read(const struct bolt_map *map, struct etcd_db *out, struct etcd_db_info *info,
		 struct err *err)
{
	scoped(etcd_keys) struct etcd_keys *keys = etcd_keys_new(map);
	struct reading r = { .keys = keys, .prefix = OBJECT_PREFIX_DEFAULT };
	const struct bolt_visitor visitor = { .arg = &r, .entry = visit_entry };

	if (bolt_check(map, &visitor, &r.info.check, err) || etcd_keys_end(keys, err))
		return -1;
	if (!r.key_found || !r.meta_found)
		return err_set(err, ERR_CORRUPT, "not an etcd database: it has no bucket \"%s\"",
			       r.key_found ? "meta" : "key");
	r.info.page_size = map->page_size;
	r.info.size = map->size;
	r.info.size_in_use = r.info.check.used * map->page_size;
	r.info.revision = bolt_newest(r.main, r.info.compact_revision);
	r.info.keys = etcd_keys_named(keys);
	*out = (struct etcd_db){ .map = map,
				 .keys = keys,
				 .keys_revision = UINT64_MAX,
				 .revision = r.info.revision,
				 .compact_revision = r.info.compact_revision };
	memcpy(out->prefix, r.prefix, sizeof(r.prefix));
	keys = NULL;
	*info = r.info;
	return 0;
}

static int hash_bucket_entry(void *arg, const struct bolt_entry *entry, struct err *err)
{
	uint32_t *sum = arg;

	(void)err;
	if (entry->level > 1)
		return 0;
	*sum = crc32c(*sum, entry->key.data, entry->key.len);
	if (!entry->is_bucket)
		*sum = crc32c(*sum, entry->value.data, entry->value.len);
	return 0;
}

int etcd_db_hash(const struct etcd_db *db, uint32_t *out, struct err *err)
{
	uint32_t sum = 0;
	const struct bolt_visitor visitor = { .arg = &sum, .entry = hash_bucket_entry };

	if (bolt_walk(db->map, NULL, &visitor, err))
		return -1;
	*out = sum;
	return 0;
}

void etcd_db_release(struct etcd_db *db)
{
	etcd_keys_free(db->keys);
	*db = (struct etcd_db){ 0 };
}

struct keys_at {
	struct etcd_keys *keys;
	uint64_t revision;
};

static int visit_key_until(void *arg, const struct bolt_entry *entry, struct err *err)
{
	struct keys_at *at = arg;
	struct etcd_kv kv;

	if (entry->level != 1)
		return 0;
	const char *problem = etcd_kv_read(entry, &kv);
	if (problem)
		return err_set(err, ERR_CORRUPT, "%s", problem);
	return kv.main <= at->revision ? etcd_keys_add(at->keys, &kv, err) : 0;
}

int etcd_db_keys_at(struct etcd_db *db, uint64_t revision, struct err *err)
{
	uint64_t want = revision >= db->revision ? UINT64_MAX : revision;
	struct keys_at at = { .keys = db->keys, .revision = want };
	const struct bolt_visitor visitor = { .arg = &at, .entry = visit_key_until };

	if (db->keys_revision == want)
		return 0;
	etcd_keys_clear(db->keys);
	db->keys_revision = 0; /* invalid until the walk succeeds */
	if (bolt_walk(db->map, "key", &visitor, err) || etcd_keys_end(db->keys, err))
		return -1;
	db->keys_revision = want;
	return 0;
}

/* Entries are hashed in batches, as etcd_keys_hash explains. */
struct hashing {
	const struct etcd_db *db;
	uint64_t revision;
	bool bumped; /* as after a restore that bumps the revision */
	uint32_t sum;
	struct {
		struct etcd_kv kv;
		uint64_t hash;
		bool only_newest;
	} waiting[HASH_BATCH];
	size_t count;
	uint64_t bytes; /* in the batch; capped, because the walk drops the pages behind it */
};

static void hash_waiting(struct hashing *h)
{
	for (size_t i = 0; i < h->count; i++) {
		const struct etcd_kv *kv = &h->waiting[i].kv;
		if (h->waiting[i].only_newest &&
		    !etcd_keys_newest(h->db->keys, kv, h->waiting[i].hash))
			continue;
		h->sum = crc32c(h->sum, kv->stored_key.data, kv->stored_key.len);
		h->sum = crc32c(h->sum, kv->stored.data, kv->stored.len);
	}
	h->count = 0;
	h->bytes = 0;
}

/*
 * Up to the compact revision, only entries that survive compaction are hashed: the newest of each
 * key, unless it is a tombstone (server/storage/mvcc/hash.go).
 */
static int hash_key_entry(void *arg, const struct bolt_entry *entry, struct err *err)
{
	struct hashing *h = arg;
	const struct etcd_db *db = h->db;
	bool compacted, live = h->bumped || etcd_keys_live(db->keys) > 0;
	const char *problem;
	struct etcd_kv kv;

	if (entry->level != 1)
		return 0;
	problem = etcd_revision_read(entry->key, &kv);
	compacted = !problem && (h->bumped || kv.main <= db->compact_revision);
	if (compacted)
		problem = etcd_kv_read(entry, &kv);
	if (problem)
		return err_set(err, ERR_CORRUPT, "%s", problem);
	if (kv.main > h->revision || (h->bumped && !kv.key.len) ||
	    (compacted && kv.tombstone && (live || kv.main == db->compact_revision)))
		return 0;
	kv.stored = entry->value;
	h->waiting[h->count].kv = kv;
	h->waiting[h->count].only_newest = compacted && live;
	if (compacted && live)
		h->waiting[h->count].hash = etcd_keys_hash(db->keys, &kv);
	h->bytes += kv.stored.len;
	if (++h->count == HASH_BATCH || h->bytes > HASH_BYTES)
		hash_waiting(h);
	return 0;
}

static int hash_keys(struct hashing *h, struct err *err)
{
	const struct bolt_visitor visitor = { .arg = h, .entry = hash_key_entry };

	h->sum = crc32c(0, "key", 3);
	if (bolt_walk(h->db->map, "key", &visitor, err))
		return -1;
	hash_waiting(h);
	return 0;
}

int etcd_db_hashkv(struct etcd_db *db, uint64_t revision, struct etcd_hash *out, struct err *err)
{
	struct hashing h = { .db = db, .revision = revision ? revision : db->revision };

	if (h.revision < db->compact_revision || h.revision > db->revision)
		return err_set(
			err, ERR_USAGE,
			"revision %llu is not in the database, which has revisions %llu to %llu",
			(unsigned long long)h.revision, (unsigned long long)db->compact_revision,
			(unsigned long long)db->revision);
	if ((db->compact_revision && etcd_db_keys_at(db, h.revision, err)) || hash_keys(&h, err))
		return -1;
	*out = (struct etcd_hash){ .hash = h.sum,
				   .compact_revision = db->compact_revision,
				   .revision = h.revision };
	return 0;
}

int etcd_db_restored_hash(struct etcd_db *db, struct etcd_restored_hash *out, struct err *err)
{
	struct hashing bumped = { .db = db, .revision = db->revision, .bumped = true };
	struct etcd_hash plain;

	if (etcd_db_hashkv(db, 0, &plain, err) || etcd_db_keys_at(db, db->revision, err) ||
	    hash_keys(&bumped, err))
		return -1;
	*out = (struct etcd_restored_hash){ true, plain, bumped.sum };
	return 0;
}

bool etcd_restored_hash_at(const struct etcd_restored_hash *restored,
			   const struct etcd_hash *answer, uint32_t *want)
{
	const struct etcd_hash *plain = &restored->plain;
	uint8_t added[17] = { [8] = '_' }; /* its key in the file, see struct etcd_kv */

	if (!restored->known)
		return false;
	if (answer->revision == plain->revision) {
		*want = plain->hash;
		return answer->compact_revision == plain->compact_revision;
	}
	bolt_set_u64(added, __builtin_bswap64(answer->revision));
	*want = crc32c(restored->compacted, added, sizeof(added));
	return answer->revision > plain->revision && answer->compact_revision == answer->revision;
}
