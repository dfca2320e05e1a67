#include "db/bolt_info.h"

#include "base/mem.h"
#include "db/etcd_db_meta.h"
#include "db/etcd_keys.h"

enum { DEPTH_MAX = 32 };

/* With `read`, the map is `memory`, which has only the pages that were read so far. */
struct source {
	struct bolt_map map;
	bolt_read_fn *read;
	void *arg;
	uint8_t *memory;
};

static int get_page(const struct source *from, uint64_t id, struct bolt_page *out, struct err *err)
{
	const struct bolt_map *map = &from->map;
	const uint64_t size = map->page_size, at = id * size;
	const bool missing = from->read && id < map->meta->pages && bolt_u64(map->data + at) != id;

	if ((missing && from->read(from->arg, at, size, from->memory + at, err)) ||
	    bolt_page_get(map, id, out, err))
		return -1;
	return missing && out->pages > 1 ? from->read(from->arg, at + size, out->len - size,
						      from->memory + at + size, err)
					 : 0;
}

/* Descends from `page` to the entry for `key`, or to the last entry if key is NULL. */
static int find_entry(const struct source *from, struct bolt_page page, const char *key,
		      struct bolt_element *out, bool *found, struct err *err)
{
	const struct bolt_slice wanted = { (const uint8_t *)key, key ? strlen(key) : 0 };

	*found = false;
	for (int depth = 0; depth < DEPTH_MAX; depth++) {
		struct bolt_element e;
		bool chosen = false;
		for (unsigned i = key || !page.count ? 0 : page.count - 1; i < page.count; i++) {
			if (!bolt_element_get(&from->map, &page, i, &e))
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
		if (get_page(from, out->child, &page, err))
			return -1;
	}
	return err_set(err, ERR_CORRUPT, "the tree of pages is too deep");
}

/* Like find_entry(), in a top-level bucket, which must exist. */
static int find_in_bucket(const struct source *from, const char *bucket, const char *key,
			  struct bolt_element *out, bool *found, struct err *err)
{
	struct bolt_page page;

	if (get_page(from, from->map.meta->root, &page, err) ||
	    find_entry(from, page, bucket, out, found, err))
		return -1;
	if (!*found || out->flags != BOLT_IS_BUCKET || out->value.len < BOLT_BUCKET)
		return err_set(err, ERR_CORRUPT, "not an etcd database: it has no bucket \"%s\"",
			       bucket);
	uint64_t root = bolt_u64(out->value.data);
	if (root ? get_page(from, root, &page, err)
		 : bolt_page_inline(&from->map, out->value, &page, err))
		return -1;
	return find_entry(from, page, key, out, found, err);
}

/*
 * Reads the revision stored under `key` in bucket "meta" or, if key is NULL, the last revision in
 * bucket "key". *out is 0 if there is no such entry.
 */
static int read_revision(const struct source *from, const char *key, uint64_t *out, struct err *err)
{
	struct bolt_element e;
	struct etcd_kv kv;
	bool found;

	*out = 0;
	if (find_in_bucket(from, key ? "meta" : "key", key, &e, &found, err))
		return -1;
	if (!found)
		return 0;
	if (etcd_revision_read(key ? e.value : e.key, &kv))
		return err_set(err, ERR_CORRUPT, "invalid revision");
	*out = kv.main;
	return 0;
}

static int read_number(const struct source *from, const char *key, uint64_t *out, struct err *err)
{
	struct bolt_element e;
	bool found;

	if (find_in_bucket(from, "meta", key, &e, &found, err))
		return -1;
	*out = found && e.value.len == sizeof(*out) ? bolt_big_u64(e.value.data) : 0;
	return 0;
}

/* Damage in this bucket does not hide the revision: it is for bolt_check() to find. */
static int find_alarm(const struct source *from, bool *has_alarm, struct err *err)
{
	struct bolt_element alarm;

	if (!find_in_bucket(from, "alarm", NULL, &alarm, has_alarm, err))
		return 0;
	*has_alarm = false;
	if (err->code != ERR_CORRUPT)
		return -1;
	*err = ERR_INIT;
	return 0;
}

/* They fit on one page, which find_in_bucket() fetches.  A part of the list would mislead. */
static void read_members(const struct source *from, struct bolt_info *out)
{
	scoped(buf) struct buf text = BUF_INIT(sizeof(out->members) - 1);
	struct etcd_db_info info = { .members_all = 0 };
	struct bolt_element last;

	if (find_in_bucket(from, "members", NULL, &last, &(bool){ false }, NO_ERR) ||
	    etcd_db_read_members(&from->map, &info, NO_ERR))
		return;
	for (const struct etcd_member *m = info.members.list;
	     m < info.members.list + info.members.count; m++)
		if (*m->name && buf_addf(&text, "%s%s=%.*s", text.len ? "," : "", m->name,
					 (int)strcspn(m->peer_urls, ","), m->peer_urls))
			return;
	memcpy(out->members, buf_str(&text), text.len + 1);
}

static int read_info(const struct source *from, struct bolt_info *out, struct err *err)
{
	struct bolt_info info = { .db_size = from->map.size };
	uint64_t last, scheduled;
	struct bolt_element version;
	bool found;

	read_members(from, &info);
	memcpy(out->members, info.members, sizeof(info.members)); /* also if the keys are damaged */
	if (read_revision(from, NULL, &last, err) ||
	    read_revision(from, "finishedCompactRev", &info.compact_revision, err) ||
	    read_revision(from, "scheduledCompactRev", &scheduled, err) ||
	    read_number(from, "consistent_index", &info.consistent_index, err) ||
	    read_number(from, "term", &info.term, err) || find_alarm(from, &info.has_alarm, err) ||
	    find_in_bucket(from, "meta", "storageVersion", &version, &found, err))
		return -1;
	info.revision = bolt_newest(
		last, scheduled > info.compact_revision ? scheduled : info.compact_revision);
	if (found && version.value.len >= sizeof(info.storage_version))
		return err_set(err, ERR_CORRUPT, "the storage version is too long (%zu bytes)",
			       version.value.len);
	if (found && version.value.len)
		memcpy(info.storage_version, version.value.data, version.value.len);
	*out = info;
	return 0;
}

int bolt_info(int fd, uint64_t db_size, struct bolt_info *out, struct err *err)
{
	struct source from = { .read = NULL };
	int failed = bolt_map_open(fd, db_size, &from.map, err);

	if (!failed && from.map.size != db_size)
		failed = err_set(
			err, ERR_CORRUPT,
			"the database should have %llu pages of %llu bytes, but has %llu bytes",
			(unsigned long long)from.map.meta->pages,
			(unsigned long long)from.map.page_size, (unsigned long long)db_size);
	failed = failed || read_info(&from, out, err);
	bolt_map_release(&from.map);
	return failed ? -1 : 0;
}

int bolt_info_fetch(bolt_read_fn *read, void *arg, uint64_t file_size, struct bolt_info *out,
		    struct err *err)
{
	const uint64_t head = 2 * BOLT_PAGE_MAX; /* whole pages, with both metas */

	if (!file_size || file_size > (uint64_t)64 << 30)
		return err_set(err, ERR_CORRUPT, "a file of %llu bytes is no database",
			       (unsigned long long)file_size);
	struct source from = { .read = read, .arg = arg, .memory = mem_map(file_size + head) };
	int failed = read(arg, 0, head, from.memory, err) ||
		     bolt_map_of(from.memory, file_size, &from.map, err);

	/* the last of these pages may lack its overflow */
	if (!failed)
		memset(from.memory + 2 * from.map.page_size, 0, head - 2 * from.map.page_size);
	failed = failed || read_info(&from, out, err);
	mem_unmap(from.memory, file_size + head);
	return failed ? -1 : 0;
}
