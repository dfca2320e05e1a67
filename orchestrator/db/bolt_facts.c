#include "db/bolt_facts.h"

#include "base/mem.h"
#include "db/etcd_keys.h"

enum { DEPTH_MAX = 32 };

/* Descends from `page` to the entry for `key`, or to the last entry if key is NULL. */
static int find_entry(const struct bolt_map *map, struct bolt_page page, const char *key,
		      struct bolt_element *out, bool *found, struct err *err)
{
	const struct bolt_slice wanted = { (const uint8_t *)key, key ? strlen(key) : 0 };

	*found = false;
	for (int depth = 0; depth < DEPTH_MAX; depth++) {
		struct bolt_element e;
		bool chosen = false;
		for (unsigned i = key || !page.count ? 0 : page.count - 1; i < page.count; i++) {
			if (!bolt_element_get(map, &page, i, &e))
				return err_set(err, ERR_CORRUPT,
					       "page %llu: an element lies outside its page",
					       (unsigned long long)page.id);
			int order = key ? bolt_compare(e.key, wanted) : 0;
			/* in a branch: the last child that begins before the key */
			if (order == 0 || (page.branch && (order < 0 || i == 0))) {
				*out = e;
				chosen = true;
			}
			if (order >= 0)
				break;
		}
		*found = chosen && !page.branch;
		if (!chosen || *found)
			return 0;
		if (bolt_page_get(map, out->child, &page, err))
			return -1;
	}
	return err_set(err, ERR_CORRUPT, "the tree of pages is too deep");
}

/* Like find_entry(), in a top-level bucket, which must exist. */
static int find_in_bucket(const struct bolt_map *map, const char *bucket, const char *key,
			  struct bolt_element *out, bool *found, struct err *err)
{
	struct bolt_page page;

	if (bolt_page_get(map, map->meta->root, &page, err) ||
	    find_entry(map, page, bucket, out, found, err))
		return -1;
	if (!*found || out->flags != BOLT_IS_BUCKET || out->value.len < BOLT_BUCKET)
		return err_set(err, ERR_CORRUPT, "not an etcd database: it has no bucket \"%s\"",
			       bucket);
	uint64_t root = bolt_u64(out->value.data);
	if (root ? bolt_page_get(map, root, &page, err)
		 : bolt_page_inline(map, out->value, &page, err))
		return -1;
	return find_entry(map, page, key, out, found, err);
}

/*
 * Reads the revision stored under `key` in bucket "meta" or, if key is NULL, the last revision in
 * bucket "key". *out is 0 if there is no such entry.
 */
static int read_revision(const struct bolt_map *map, const char *key, uint64_t *out,
			 struct err *err)
{
	struct bolt_element e;
	struct etcd_kv kv;
	bool found;

	*out = 0;
	if (find_in_bucket(map, key ? "meta" : "key", key, &e, &found, err))
		return -1;
	if (!found)
		return 0;
	if (etcd_revision_read(key ? e.value : e.key, &kv))
		return err_set(err, ERR_CORRUPT, "invalid revision");
	*out = kv.main;
	return 0;
}

int bolt_facts(int fd, uint64_t db_size, struct bolt_facts *out, struct err *err)
{
	scoped(bolt_map) struct bolt_map map = { 0 };
	struct bolt_facts facts = { 0 };
	uint64_t last, scheduled;
	struct bolt_element version;
	bool found;

	if (bolt_map_open(fd, db_size, &map, err))
		return -1;
	if (map.size != db_size)
		return err_set(
			err, ERR_CORRUPT,
			"the database should have %llu pages of %llu bytes, but has %llu bytes",
			(unsigned long long)map.meta->pages, (unsigned long long)map.page_size,
			(unsigned long long)db_size);
	if (read_revision(&map, NULL, &last, err) ||
	    read_revision(&map, "finishedCompactRev", &facts.compact_revision, err) ||
	    read_revision(&map, "scheduledCompactRev", &scheduled, err) ||
	    find_in_bucket(&map, "meta", "storageVersion", &version, &found, err))
		return -1;
	facts.revision = bolt_newest(
		last, scheduled > facts.compact_revision ? scheduled : facts.compact_revision);
	if (found && version.value.len >= sizeof(facts.storage_version))
		return err_set(err, ERR_CORRUPT, "the storage version is too long (%zu bytes)",
			       version.value.len);
	if (found && version.value.len)
		memcpy(facts.storage_version, version.value.data, version.value.len);
	*out = facts;
	return 0;
}
