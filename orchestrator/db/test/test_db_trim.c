/*
 * test_db_trim: only current keys stay, with the revision and the other buckets.  e2e/etcd.bats
 * compares the result with that of a real etcd.
 */
#include "db/db_trim.h"

#include "base/test/check.h"
#include "db/test/make_db.h"

enum { LEFT_MAX = 8 };

static const struct db_change changes[] = {
	{ 2, 0, "/registry/a", "one" },   { 3, 0, "/registry/b", "two" },
	{ 4, 0, "/registry/a", "three" }, { 5, 0, "/other/c", "four" },
	{ 6, 0, "/registry/d", "five" },  { 7, 0, "/registry/d", NULL },
	{ 8, 0, "/registry/e", "six" },   { 9, 0, "/other/f", "seven" },
	{ 10, 0, "/registry/b", NULL },
};

struct left {
	uint64_t newest;
	uint64_t revisions[LEFT_MAX];
	size_t count;
	unsigned marks; /* compaction marks at the newest revision */
	unsigned others;
};

static int see_entry(void *arg, const struct bolt_entry *entry, struct err *err)
{
	struct left *left = arg;
	struct etcd_kv kv;

	(void)err;
	if (bolt_is(entry->bucket, "key") && left->count < LEFT_MAX) {
		CHECK(!etcd_kv_check(entry, &kv));
		left->revisions[left->count++] = kv.main;
	} else if (bolt_is(entry->key, "finishedCompactRev") ||
		   bolt_is(entry->key, "scheduledCompactRev")) {
		uint8_t want[17];
		bolt_revision(want, left->newest, 0);
		CHECK(entry->value.len == 17 && !memcmp(entry->value.data, want, 17));
		left->marks++;
	} else if (entry->level) {
		left->others++;
	}
	return 0;
}

/* `marks`: the database has the first so many compaction marks. */
static void check_trimmed(size_t change_count, size_t marks, const char *prefix,
			  const uint64_t *revisions, size_t count)
{
	uint8_t compacted[17];
	struct db_bucket buckets[] = {
		{ "lease", { { "12345678", 8, "x", 1, 0 } }, 1 },
		{ "meta",
		  { { "consistent_index", 16, "12345678", 8, 0 },
		    { "finishedCompactRev", 18, compacted, 17, 0 },
		    { "scheduledCompactRev", 19, compacted, 17, 0 } },
		  1 + marks },
	};
	const struct db_want want = { .changes = changes,
				      .change_count = change_count,
				      .buckets = buckets,
				      .bucket_count = 2 };
	scoped(fd) int fd = memfd_create("db", MFD_CLOEXEC);
	scoped(bolt_map) struct bolt_map map = { 0 }, present = { 0 };
	scoped(etcd_db) struct etcd_db db = { 0 }, read = { 0 };
	struct left left = { .count = 0 };
	const struct bolt_visitor visitor = { .arg = &left, .entry = see_entry };
	struct etcd_db_info info, earlier;
	struct err err = ERR_INIT;
	uint64_t size = 0, about = 0;

	bolt_revision(compacted, 2, 0);
	struct bolt_file file = make_db(&want);
	CHECK_INT(bolt_map_of(file.data, file.size, &map, &err), 0);
	CHECK_INT(etcd_db_read(&map, &db, &info, &err), 0);
	CHECK_INT(db_trim_size(&db, prefix, &about, &err), 0);
	CHECK_INT(db_trim_write(&db, prefix, fd, &size, &err), 0);
	CHECK(about < size);
	CHECK_INT(bolt_map_open(fd, size, &present, &err), 0);
	CHECK_INT(etcd_db_read(&present, &read, &earlier, &err), 0);
	CHECK_STR(err.text, "");
	left.newest = info.revision;
	CHECK_INT(bolt_walk(&present, NULL, &visitor, &err), 0);
	CHECK_INT(left.count, count);
	for (size_t i = 0; i < count && i < left.count; i++)
		CHECK_INT(left.revisions[i], revisions[i]);
	CHECK_INT(left.marks, 2);
	CHECK_INT(left.others, 2);
	CHECK_INT(earlier.revision, info.revision);
	CHECK_INT(earlier.compact_revision, info.revision);
	CHECK_INT(earlier.leases, info.leases);
	free(file.data);
}

static void test_left(void)
{
	static const uint64_t below[] = { 4, 8, 10 }, all[] = { 4, 5, 8, 9, 10 };
	static const uint64_t before[] = { 3, 4, 8, 9 };

	for (size_t marks = 0; marks <= 2; marks++) {
		/* the last one is a delete: it has the newest revision, so it stays */
		check_trimmed(9, marks, "/registry", below, 3);
		check_trimmed(9, marks, "", all, 5);
		/* the last key is not below the prefix */
		check_trimmed(8, marks, "/registry", before, 4);
		check_trimmed(0, marks, "", NULL, 0);
	}
}

TESTS(TEST(test_left))
