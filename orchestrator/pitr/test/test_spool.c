/*
 * test_spool: entries come back as they were added, and never lie on a disk in plain text.
 */
#include "base/buf.h"
#include "base/file.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "pitr/spool.h"

#include <glob.h>
#include <stdlib.h>
#include <unistd.h>

enum { SIZE = 300 * 1000, SHORT = 3, LONG = 40 };

static uint8_t data[SIZE];

static struct wal_entry entry_at(uint64_t index)
{
	memset(data, 'a' + (int)index % 26, SIZE);
	return (struct wal_entry){ index, .data = data, .len = index % 5 ? SIZE - index : 0,
				   .checkpoint.revision = 7 * index };
}

static struct wal_spool *filled(uint64_t count)
{
	struct wal_spool *spool = wal_spool_new();

	for (uint64_t index = 1; index <= count; index++) {
		const struct wal_entry entry = entry_at(index);
		wal_spool_add(spool, &entry);
	}
	return spool;
}

static void check_entries(struct wal_spool *spool, uint64_t count)
{
	struct wal_entry got;
	struct err err = ERR_INIT;

	CHECK(wal_spool_end(spool));
	for (uint64_t index = 1; index <= count; index++) {
		const struct wal_entry want = entry_at(index);
		CHECK_INT(wal_spool_next(spool, &got, &err), 1);
		CHECK(got.index == index && got.checkpoint.revision == 7 * index);
		CHECK(got.len == want.len && !memcmp(got.data, want.data, want.len));
	}
	CHECK_INT(wal_spool_next(spool, &got, &err), 0);
}

static void test_a_long_one_is_encrypted(void)
{
	unsetenv("TMPDIR");
	scoped(wal_spool) struct wal_spool *spool = filled(LONG);
	size_t files = 0;
	glob_t open;

	CHECK_INT(glob("/proc/self/fd/*", 0, NULL, &open), 0);
	for (size_t i = 0; i < open.gl_pathc; i++) {
		scoped(buf) struct buf content = BUF_INIT(2 * LONG * SIZE);
		char target[256] = "";
		if (readlink(open.gl_pathv[i], target, sizeof(target) - 1) < 0 ||
		    strncmp(target, "/var/tmp/", 9) != 0 || !strstr(target, "(deleted)"))
			continue;
		CHECK_INT(file_read_path(open.gl_pathv[i], 0, &content), 0);
		CHECK(content.len > SIZE && !memmem(content.data, content.len, "bbbbbbbb", 8));
		files++;
	}
	globfree(&open);
	CHECK_INT(files, 1);
	check_entries(spool, LONG);
}

static void test_only_a_long_one_needs_a_disk(void)
{
	setenv("TMPDIR", "/nonexistent", 1);
	scoped(wal_spool) struct wal_spool *fits = filled(SHORT), *too_long = filled(LONG);

	check_entries(fits, SHORT);
	CHECK(!wal_spool_end(too_long));
}

TESTS(TEST(test_a_long_one_is_encrypted), TEST(test_only_a_long_one_needs_a_disk))
