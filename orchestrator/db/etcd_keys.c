/*
 * The table uses open addressing. A slot holds 24 bits of the key's hash and the entry's 40-bit
 * offset in the map, where the full key is compared. A random seed prevents hash flooding.
 * The table and the file exceed any CPU cache, so entries are prefetched in batches.
 */
#include "db/etcd_keys.h"

#include "base/digest.h"
#include "etcd/proto.h"

#include <stdlib.h>
#include <sys/mman.h>

enum { TAG_BITS = 24, BYTES_PER_SLOT = 24, SLOTS_MIN = 64, BATCH = 64 };

#define OFFSET_MAX (UINT64_MAX >> TAG_BITS)

struct pending {
	struct etcd_kv kv;
	uint64_t hash;
};

struct etcd_keys {
	const struct bolt_map *map;
	uint64_t *slots; /* hash bits << 40 | offset; 0: empty */
	uint64_t count;  /* number of slots */
	uint64_t used, live;
	uint64_t seed[2];
	struct pending pending[BATCH];
	size_t waiting; /* entries in `pending` */
};

const char *etcd_revision_read(struct bolt_slice key, struct etcd_kv *out)
{
	bool tombstone = key.len == BOLT_REVISION + 1 && key.data[BOLT_REVISION] == 't';

	if ((key.len != BOLT_REVISION && !tombstone) || key.data[8] != '_' ||
	    (key.data[0] | key.data[9]) & 0x80)
		return "the key is not a revision";
	*out = (struct etcd_kv){ .tombstone = tombstone, .stored_key = key };
	out->main = bolt_big_u64(key.data);
	out->sub = bolt_big_u64(key.data + 9);
	return NULL;
}

static const char *read_kv(const struct bolt_entry *entry, bool all, struct etcd_kv *out)
{
	struct proto message = proto_of(entry->value.data, entry->value.len);
	const char *problem = etcd_revision_read(entry->key, out);
	struct proto_field field;
	bool found = false;

	if (problem)
		return problem;
	out->stored = entry->value;
	out->at = entry->at;
	while ((all || !out->key.len) && proto_next(&message, &field)) {
		if (field.number != 1 || field.type != 2)
			continue;
		if (found) /* etcd would use the last one, and etcd_kv_read the first */
			return "the value has two keys";
		found = true;
		out->key = (struct bolt_slice){ field.data, field.len };
	}
	if (message.bad)
		return "the value is not an etcd key-value record";
	if (!entry->value.len) /* written by `etcdutl snapshot restore --bump-revision` */
		out->key = (struct bolt_slice){ entry->value.data, 0 };
	return out->key.len || !entry->value.len ? NULL : "the value has no key";
}

const char *etcd_kv_read(const struct bolt_entry *entry, struct etcd_kv *out)
{
	return read_kv(entry, false, out);
}

const char *etcd_kv_check(const struct bolt_entry *entry, struct etcd_kv *out)
{
	return read_kv(entry, true, out);
}

bool etcd_kv_value(const struct etcd_kv *kv, struct bolt_slice *out)
{
	struct proto message = proto_of(kv->stored.data, kv->stored.len);
	struct proto_field field;

	*out = (struct bolt_slice){ kv->stored.data, 0 };
	while (proto_next(&message, &field))
		if (field.number == 5 && field.type == 2)
			*out = (struct bolt_slice){ field.data, field.len };
	return !message.bad;
}

struct etcd_keys *etcd_keys_new(const struct bolt_map *map)
{
	struct etcd_keys *keys = mem_zalloc(sizeof(*keys));
	uint64_t max = ETCD_KEYS_MAX / 7 * 8;

	keys->map = map;
	keys->count = map->size / BYTES_PER_SLOT + SLOTS_MIN;
	if (keys->count > max)
		keys->count = max;
	etcd_keys_clear(keys);
	random_bytes(keys->seed, sizeof(keys->seed));
	return keys;
}

void etcd_keys_free(struct etcd_keys *keys)
{
	if (!keys)
		return;
	mem_unmap(keys->slots, (size_t)(keys->count * sizeof(*keys->slots)));
	free(keys);
}

void etcd_keys_scoped(struct etcd_keys **keys)
{
	etcd_keys_free(*keys);
}

void etcd_keys_clear(struct etcd_keys *keys)
{
	size_t size = (size_t)(keys->count * sizeof(*keys->slots));

	mem_unmap(keys->slots, size); /* new zeroed pages cost less than clearing the old ones */
	keys->slots = mem_map(size);
#ifdef MADV_HUGEPAGE
	madvise(keys->slots, size, MADV_HUGEPAGE); /* speeds up the random accesses */
#endif
	keys->used = keys->live = 0;
	keys->waiting = 0;
}

/* Returns the upper half of the product. */
static uint64_t multiply_128(uint64_t a, uint64_t b, uint64_t *low)
{
	__extension__ unsigned __int128 product = (unsigned __int128)a * b;

	*low = (uint64_t)product;
	return (uint64_t)(product >> 64);
}

static uint64_t hash_key(const struct etcd_keys *keys, struct bolt_slice key)
{
	uint64_t hash = keys->seed[0] ^ key.len, word, low;

	for (size_t i = 0; i < key.len; i += sizeof(word)) {
		size_t n = key.len - i < sizeof(word) ? key.len - i : sizeof(word);
		word = 0;
		memcpy(&word, key.data + i, n);
		hash = multiply_128(word ^ keys->seed[1], hash ^ 0x9e3779b97f4a7c15ull, &low);
		hash ^= low;
	}
	hash = multiply_128(hash ^ keys->seed[0], keys->seed[1] | 1, &low);
	return hash ^ low;
}

static bool kv_at(const struct etcd_keys *keys, uint64_t at, struct etcd_kv *out)
{
	struct bolt_element e;

	return bolt_element_at(keys->map, at, &e) &&
	       !etcd_kv_read(
		       &(struct bolt_entry){ .level = 1, .key = e.key, .value = e.value, .at = at },
		       out);
}

static uint64_t first_slot(const struct etcd_keys *keys, uint64_t hash)
{
	uint64_t low;

	return multiply_128(hash, keys->count, &low);
}

/* The key's slot, or the empty one where it belongs.  The table is never full, so this ends. */
static uint64_t *find_slot(const struct etcd_keys *keys, const struct etcd_kv *kv, uint64_t hash)
{
	uint64_t i = first_slot(keys, hash), tag = hash << (64 - TAG_BITS);
	struct etcd_kv other;

	for (; keys->slots[i]; i = i + 1 == keys->count ? 0 : i + 1) {
		uint64_t offset = keys->slots[i] & OFFSET_MAX;
		if ((keys->slots[i] & ~OFFSET_MAX) == tag &&
		    (offset == kv->at ||
		     (kv_at(keys, offset, &other) && !bolt_compare(other.key, kv->key))))
			break;
	}
	return &keys->slots[i];
}

static int add_entry(struct etcd_keys *keys, const struct etcd_kv *kv, uint64_t hash,
		     struct err *err)
{
	uint64_t *slot = find_slot(keys, kv, hash);
	struct etcd_kv before;

	if (kv->at > OFFSET_MAX)
		return err_set(err, ERR_FILE, "the database is too large: over %llu bytes",
			       (unsigned long long)OFFSET_MAX);
	if (!*slot && keys->used >= keys->count / 8 * 7)
		return err_set(err, ERR_FILE, "the database has more than %llu keys",
			       (unsigned long long)keys->used);
	if (!*slot)
		keys->used++;
	else if (!kv_at(keys, *slot & OFFSET_MAX, &before))
		return err_set(err, ERR_CORRUPT, "the database changed while being read");
	else
		keys->live -= !before.tombstone;
	keys->live += !kv->tombstone;
	*slot = hash << (64 - TAG_BITS) | kv->at;
	return 0;
}

int etcd_keys_end(struct etcd_keys *keys, struct err *err)
{
	int failed = 0;

	for (size_t i = 0; i < keys->waiting && !failed; i++)
		failed = add_entry(keys, &keys->pending[i].kv, keys->pending[i].hash, err);
	keys->waiting = 0;
	return failed;
}

uint64_t etcd_keys_hash(const struct etcd_keys *keys, const struct etcd_kv *kv)
{
	uint64_t hash = hash_key(keys, kv->key);

	__builtin_prefetch(&keys->slots[first_slot(keys, hash)]);
	return hash;
}

int etcd_keys_add(struct etcd_keys *keys, const struct etcd_kv *kv, struct err *err)
{
	struct pending *p = &keys->pending[keys->waiting++];

	*p = (struct pending){ *kv, etcd_keys_hash(keys, kv) };
	return keys->waiting == BATCH ? etcd_keys_end(keys, err) : 0;
}

uint64_t etcd_keys_live(const struct etcd_keys *keys)
{
	return keys->live;
}

uint64_t etcd_keys_named(const struct etcd_keys *keys)
{
	struct etcd_kv mark;

	return keys->live - etcd_keys_find(keys, bolt_text(""), &mark);
}

/* Compares offsets and no keys: the other entry may be far away on a disk. */
bool etcd_keys_newest(const struct etcd_keys *keys, const struct etcd_kv *kv, uint64_t hash)
{
	uint64_t i = first_slot(keys, hash);

	while (keys->slots[i] && (keys->slots[i] & OFFSET_MAX) != kv->at)
		i = i + 1 == keys->count ? 0 : i + 1;
	return keys->slots[i] != 0;
}

bool etcd_keys_find(const struct etcd_keys *keys, struct bolt_slice key, struct etcd_kv *out)
{
	struct etcd_kv wanted = { .key = key }; /* .at is 0, which matches no entry */
	uint64_t slot = *find_slot(keys, &wanted, hash_key(keys, key));

	return slot && kv_at(keys, slot & OFFSET_MAX, out) && !out->tombstone;
}

struct listing {
	const struct etcd_keys *keys;
	int (*each)(void *arg, const struct etcd_kv *kv, struct err *err);
	void *arg;
	struct err *err;
	int result; /* of `each` */
	struct pending pending[BATCH];
	size_t waiting;
};

static int list_waiting(struct listing *l)
{
	for (size_t i = 0; i < l->waiting && !l->result; i++)
		if (etcd_keys_newest(l->keys, &l->pending[i].kv, l->pending[i].hash))
			l->result = l->each(l->arg, &l->pending[i].kv, l->err);
	l->waiting = 0;
	return l->result;
}

static int list_entry(void *arg, const struct bolt_entry *entry, struct err *err)
{
	struct listing *l = arg;
	struct etcd_kv kv;

	if (entry->level != 1)
		return 0;
	if (etcd_kv_read(entry, &kv))
		return err_set(err, ERR_CORRUPT, "the database changed while being read");
	if (kv.tombstone || !kv.key.len)
		return 0;
	l->pending[l->waiting++] = (struct pending){ kv, etcd_keys_hash(l->keys, &kv) };
	return l->waiting == BATCH && list_waiting(l) ? -1 : 0;
}

/* Walks the file.  The order of the table would cost a read from the disk for each key. */
int etcd_keys_each(const struct etcd_keys *keys,
		   int (*each)(void *arg, const struct etcd_kv *kv, struct err *err), void *arg,
		   struct err *err)
{
	struct listing l = { .keys = keys, .each = each, .arg = arg, .err = err };
	const struct bolt_visitor visitor = { .arg = &l, .entry = list_entry };
	struct err damage = ERR_INIT;

	if (!bolt_walk(keys->map, "key", &visitor, &damage) || l.result)
		return list_waiting(&l);
	*err = damage;
	return -1;
}
