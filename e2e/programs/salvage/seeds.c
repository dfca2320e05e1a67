/*
 * seeds MEMBER-DIR RECORD SEEDS SNAPSHOT EARLIER...: salvages a sound database whose pages, as we
 * read them into memory, are blank or as in an earlier copy.  No such file is ever written.
 * RECORD is etcd's own answer of what it had, from `etcdctl get -w json`.
 */
#include "base/base64.h"
#include "base/file.h"
#include "base/json.h"
#include "salvage/salvage.h"

#include <stdio.h>
#include <stdlib.h>

enum { PAGE = 4096, FILE_MAX = 1 << 30 };

static struct arena *arena;
static struct key_table record = { .value_size = sizeof(struct bolt_slice) };
static size_t *in_tree; /* by page: how many pages begin there */
static size_t faults, complete, verdicts[SALVAGE_VERDICTS], lost, returned;

static struct bolt_slice keep(struct buf *buf)
{
	const struct bolt_slice kept = {
		memcpy(arena_alloc(arena, buf->len + 1), buf_str(buf), buf->len), buf->len
	};

	buf_release(buf);
	return kept;
}

static struct bolt_slice read_file(const char *path)
{
	struct buf buf = BUF_INIT(FILE_MAX);

	if (file_read_path(path, 0, &buf))
		abort();
	return keep(&buf);
}

static struct bolt_slice decode(const char *text)
{
	struct buf buf = BUF_INIT(FILE_MAX);

	base64_decode(text, strlen(text), &buf);
	return keep(&buf);
}

static size_t below(size_t limit)
{
	return (size_t)random() % limit;
}

/* A write of a page and its overflow is lost as a whole, but any one block may be unreadable. */
static struct bolt_slice misread(const struct bolt_map *map, struct bolt_slice earlier)
{
	uint8_t *data = memcpy(mem_alloc(map->size), map->data, map->size);
	const size_t pages = map->size / PAGE, one_in = (size_t[]){ 2, 10, 50, 400 }[below(4)];
	const size_t from = below(3) ? 0 : below(pages), to = from ? from + below(40) : pages;
	const bool is_stale = below(2), only_changed = is_stale || below(2);

	for (size_t id = from, count; id < to && id < pages; id += count) {
		count = is_stale && in_tree[id] ? in_tree[id] : 1;
		const size_t at = id * PAGE, len = count * PAGE;
		const bool was_there = at + len <= earlier.len;
		if (below(one_in) || (is_stale && !in_tree[id]) ||
		    (only_changed && was_there && !memcmp(data + at, earlier.data + at, len)))
			continue;
		if (is_stale && was_there)
			memcpy(data + at, earlier.data + at, len);
		else
			memset(data + at, 0, len);
	}
	return (struct bolt_slice){ data, below(20) ? map->size : PAGE * (1 + below(pages)) };
}

static void fault(unsigned seed, const char *what, struct bolt_slice name)
{
	if (faults++ < 30)
		printf("seed %u: %s: %.*s\n", seed, what, (int)name.len, (const char *)name.data);
}

static bool is_readable(const struct etcd_db *db, struct bolt_slice read, struct bolt_slice name)
{
	struct etcd_kv kv;

	if (!etcd_keys_find(db->keys, name, &kv))
		return false;
	const size_t from = kv.at - kv.at % PAGE,
		     to = (size_t)(kv.stored.data + kv.stored.len - db->map->data);
	return to <= read.len && !memcmp(read.data + from, db->map->data + from, to - from);
}

static void judge(unsigned seed, const struct salvage *s, const struct etcd_db *db,
		  struct bolt_slice read)
{
	const struct salvaged_key *key;
	struct bolt_slice name;

	for (size_t i = 0; (key = salvage_next(s, &i));) {
		const struct bolt_slice *value = key_table_find(&record, key->name);
		verdicts[key->verdict]++;
		returned += key->verdict && !value;
		if (key->verdict == SALVAGE_CERTAIN && (!value || bolt_compare(*value, key->value)))
			fault(seed, value ? "certain, but outdated" : "certain, but deleted",
			      key->name);
	}
	for (size_t i = 0; i < record.size; i++) {
		const struct bolt_slice *value = key_table_at(&record, i, &name);
		key = value ? key_table_find(&s->keys, name) : NULL;
		if (!value || (key && key->verdict && !bolt_compare(*value, key->value)))
			continue;
		lost++;
		const bool is_undecidable = key && key->verdict && key->has_rival;
		if (s->is_complete || (is_readable(db, read, name) && !is_undecidable))
			fault(seed, s->is_complete ? "complete, but without" : "readable, but lost",
			      name);
	}
	complete += s->is_complete;
}

/* The WAL may be missing, or begin anywhere. */
static void read_wal(struct salvage *s, const char *member, uint64_t last)
{
	scoped(wal_joined) struct wal_joined *wal = wal_joined_new(1);
	scoped(mem) char *path = mem_printf("%s/wal", member);

	if (below(8))
		wal_joined_add_member(wal, wal_reader_open(NULL, path, NO_ERR), 0, 0);
	wal_joined_choose(wal, 0);
	wal_joined_seek(wal, below(4) ? below(last) : 0);
	salvage_read_wal(s, wal, NO_ERR);
}

/* The pages of the tree, without anything that leads to them. */
static uint8_t *orphans_of(const struct bolt_map *map)
{
	uint8_t *data = arena_alloc(arena, map->size);

	for (size_t id = 2; id < map->size / PAGE; id++)
		memcpy(data + id * PAGE, map->data + id * PAGE, in_tree[id] * PAGE);
	return data;
}

/* Freed records whose overflow pages now have parts of other values.  Few seeds draw that. */
static void try_torn_copies(const struct etcd_db *db, const char *member, uint64_t last)
{
	const struct bolt_map *map = db->map;
	uint8_t *torn = orphans_of(map);
	const struct bolt_slice whole = { map->data, map->size },
				orphans = { orphans_of(map), map->size };
	struct bolt_slice name;
	struct etcd_kv kv;
	size_t count = 0;

	for (size_t i = 0; i < record.size; i++)
		if (key_table_at(&record, i, &name) && etcd_keys_find(db->keys, name, &kv) &&
		    kv.stored.len > (size_t)2 * PAGE &&
		    memmem(name.data, name.len, "/secrets/", 9)) {
			torn[kv.stored.data + PAGE - map->data] ^= 1;
			count++;
		}
	/* 0: with a snapshot;  1: with other old pages;  then with these and a part of the WAL. */
	for (unsigned round = 0; round < 12; round++) {
		const struct bolt_slice files[] = { { torn, map->size }, round ? orphans : whole };
		scoped(salvage) struct salvage s = salvage_new();
		size_t warnings = 0;
		salvage_read_files(&s, files, round ? 2 : 1, 2);
		if (round > 1)
			read_wal(&s, member, last);
		salvage_judge(&s);
		judge(0, &s, db, whole);
		for (const struct tree *at = s.doubtful->first; at; at = at->next)
			warnings += strstr(at->text, "may be damaged") != NULL;
		if (!count || (round <= 1 && warnings != round * count))
			faults += printf("%zu warnings for %zu torn values\n", warnings, count) > 0;
	}
	lost = complete = 0; /* The seeds must reach both by themselves. */
}

static int note_page(void *arg, const struct bolt_page *page, struct err *err)
{
	(void)arg, (void)err;
	in_tree[page->id] = page->pages;
	return 0;
}

int main(int argc, char *argv[])
{
	arena = arena_new();
	const struct bolt_slice file = read_file(arena_printf(arena, "%s/snap/db", argv[1])),
				json = read_file(argv[2]);
	const struct tree *all =
		json_parse(arena, (const char *)json.data, json.len, FILE_MAX, NO_ERR);
	const unsigned seeds = (unsigned)strtoul(argv[3], NULL, 10);
	struct bolt_slice *earlier = arena_alloc(arena, (size_t)argc * sizeof(*earlier));
	scoped(etcd_db) struct etcd_db db = { .map = NULL };
	struct etcd_db_info info;
	struct bolt_map map;

	in_tree = arena_alloc(arena, (file.len / PAGE + 2) * sizeof(*in_tree));
	in_tree[0] = in_tree[1] = 1;
	if (argc < 6 || bolt_map_of(file.data, file.len, &map, NO_ERR) ||
	    etcd_db_read(&map, &db, &info, NO_ERR) ||
	    bolt_walk(&map, NULL, &(struct bolt_visitor){ .page = note_page }, NO_ERR))
		return 2;
	for (int i = 4; i < argc; i++)
		earlier[i] = read_file(argv[i]);
	for (const struct tree *at = tree_first(all, "kvs"); at; at = at->next)
		*(struct bolt_slice *)key_table_add(&record, decode(tree_string(at, "key"))) =
			decode(tree_string(at, "value"));
	try_torn_copies(&db, argv[1], info.consistent_index);
	for (unsigned seed = 1; seed <= seeds; seed++) {
		srandom(seed);
		struct salvage s = salvage_new();
		const size_t members = below(4) ? 1 : 2;
		struct bolt_slice files[3];
		for (size_t i = 0; i < members; i++)
			files[i] = misread(&map, earlier[5 + below((size_t)argc - 5)]);
		files[members] = earlier[4];
		salvage_read_files(&s, files, members, members + !below(3));
		read_wal(&s, argv[1], info.consistent_index);
		salvage_judge(&s);
		judge(seed, &s, &db, files[0]);
		salvage_scoped(&s);
		for (size_t i = 0; i < members; i++)
			free((void *)(uintptr_t)files[i].data);
	}
	printf("%u seeds with %zu keys: %zu faults, %zu complete; in all %zu certain, %zu not "
	       "certain, %zu doubtful, %zu lost or outdated, %zu returned\n",
	       seeds, record.count, faults, complete, verdicts[SALVAGE_CERTAIN],
	       verdicts[SALVAGE_EARLIER], verdicts[SALVAGE_DOUBTFUL], lost, returned);
	return faults || !complete || !lost;
}
