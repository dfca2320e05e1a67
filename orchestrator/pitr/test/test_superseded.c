/*
 * test_superseded: which values a replay leaves out.  The base is at entry 1 and revision 10.
 */
#include "pitr/recovery_target.h"
#include "wal/test/make_wal.h"

#define VALUE "a value that is longer than the mark"

static struct bolt_slice set(const char *key)
{
	return put(key, text(VALUE));
}

static struct bolt_slice compaction(uint64_t revision)
{
	return bytes(WAL_COMPACTION, number(1, revision));
}

static struct bolt_slice set_both(const char *one, const char *other)
{
	return bytes(WAL_TXN,
		     JOIN(bytes(2, bytes(2, JOIN(bytes(1, text(one)), bytes(2, text(VALUE))))),
			  bytes(2, bytes(2, JOIN(bytes(1, text(other)), bytes(2, text(VALUE)))))));
}

static bool keep_value(void *value, const struct wal_write *write)
{
	*(struct bolt_slice *)value = write->value;
	return !write->is_delete;
}

static struct recovery_point find(const struct bolt_slice requests[], uint64_t revision)
{
	scoped(wal_joined) struct wal_joined *wal = wal_joined_new(1);
	scoped(made_base) struct made_base base;
	struct made_wal file = made_new(1, CLUSTER);
	const struct recovery_target target = { revision ? TARGET_REVISION : TARGET_LAST,
						revision };
	struct recovery_point found = { 0 };
	struct err err = ERR_INIT;

	made_committed(&file, 1, 1, 1);
	for (; requests->len; requests++)
		made_entry(&file, 1, *requests);
	made_commit(&file, file.last);
	base_make(&base, 1, 1, "k1");
	wal_joined_add_member(wal, made_open(&file), 0, 0);
	CHECK_INT(wal_joined_follow(wal, &base.db, &base.info, CLUSTER, &err), 0);
	CHECK_INT(recovery_point_find(wal, &base.db, &base.info, 0, target, NULL, made(), &found,
				      &err),
		  0);
	return found;
}

static void test_what_is_left_out(void)
{
	const struct bolt_slice by_value = bytes(
		WAL_TXN, bytes(1, JOIN(number(2, 3), bytes(3, text("a")), bytes(7, text(VALUE)))));
	const struct bolt_slice again = bytes(WAL_PUT, JOIN(bytes(1, text("a")), number(5, 1)));
	const struct {
		const char *want; /* for each request: x, it loses its value; or . */
		uint64_t target;  /* a revision; 0: the last */
		struct bolt_slice requests[7];
	} rows[] = {
		{ "..", 0, { set("a"), set("a") } },
		{ "x...", 0, { set("a"), set("a"), set("a"), compaction(12) } },
		{ "x...", 0, { set("a"), set("b"), del("a"), compaction(13) } },
		{ "x..", 0, { if_at("a", 0, set("a")), if_at("a", 11, set("a")), compaction(12) } },
		/* a write that fails supersedes nothing */
		{ "....", 0, { set("a"), if_at("a", 5, set("a")), set("b"), compaction(12) } },
		/* a compaction that comes after the recovery point, and one that etcd refuses */
		{ "....", 12, { set("a"), set("a"), compaction(12), set("b") } },
		{ "...", 0, { set("a"), set("a"), compaction(13) } },
		{ "...", 0, { set_both("a", "b"), set("a"), compaction(12) } },
		{ "....", 0, { set("a"), by_value, set("a"), compaction(12) } },
		{ "...", 0, { set("a"), again, compaction(12) } },
	};
	scoped(buf) struct buf room = BUF_INIT(WAL_RECORD_MAX);

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct recovery_point found = find(rows[i].requests, rows[i].target);
		char got[8] = "";
		for (size_t n = 0; rows[i].requests[n].len; n++) {
			const struct bolt_slice request = rows[i].requests[n];
			struct wal_entry entry = { n + 2, .data = request.data,
						   .len = request.len };
			superseded_strip(found.superseded, &entry, &room);
			got[n] = entry.len < request.len ? 'x' : '.';
		}
		CHECK_STR(got, rows[i].want);
	}
}

/* Only the value changes, and a result that still has the mark is refused. */
static void test_mark(void)
{
	const struct bolt_slice requests[] = {
		if_at("a", 0, set("a")), set("a"), compaction(12), { 0 }
	};
	const struct recovery_point found = find(requests, 0);
	struct wal_entry entry = { 2, .data = requests[0].data, .len = requests[0].len };
	scoped(buf) struct buf room = BUF_INIT(WAL_RECORD_MAX);
	struct bolt_slice mark = { 0 };

	superseded_strip(found.superseded, &entry, &room);
	CHECK(wal_entry_writes(&entry, keep_value, &mark));
	CHECK_INT(bolt_compare((struct bolt_slice){ entry.data, entry.len },
			       if_at("a", 0, put("a", mark))),
		  0);
	for (int marked = 0; marked < 2; marked++) {
		const char *value = marked ? bolt_strdup(made(), mark) : VALUE;
		const struct bolt_file file = make_db(&(struct db_want){
			.changes = &(struct db_change){ 11, 0, "a", value }, .change_count = 1 });
		scoped(bolt_map) struct bolt_map map = { 0 };
		struct err err = ERR_INIT;
		CHECK_INT(bolt_map_of(JOIN({ file.data, file.size }).data, file.size, &map, &err),
			  0);
		CHECK_INT(superseded_check(found.superseded, &map, &err), -marked);
		free(file.data);
	}
}

TESTS(TEST(test_what_is_left_out), TEST(test_mark))
