/*
 * test_bolt_info: reads small databases, and refuses damaged ones.
 */
#include "base/test/check.h"
#include "db/bolt_info.h"
#include "db/test/make_db.h"

static int read_made(void *arg, uint64_t offset, size_t len, uint8_t *to, struct err *err)
{
	const struct bolt_file *file = arg;

	(void)err;
	memcpy(to, file->data + offset, len < file->size - offset ? len : file->size - offset);
	return 0;
}

static int info_of(const struct bolt_file *file, struct bolt_info *info, struct err *err)
{
	scoped(fd) int fd = bolt_fd(file);

	*err = ERR_INIT;
	*info = (struct bolt_info){ 0 };
	return bolt_info(fd, file->size, info, err);
}

static void test_good(void)
{
	static const size_t page_sizes[] = { 1024, 4096, 16384, 65536 };
	struct bolt_info info;
	struct err err;

	for (size_t i = 0; i < 4; i++) {
		struct bolt_want want = { .page_size = page_sizes[i],
					  .revision = 8812093,
					  .compacted = 8800000,
					  .version = "3.6.0" };
		struct bolt_file file = make_bolt(&want);
		CHECK_INT(info_of(&file, &info, &err), 0);
		CHECK_INT(info.revision, 8812093);
		CHECK_INT(info.compact_revision, 8800000);
		CHECK_STR(info.storage_version, "3.6.0");
		info.revision = 0;
		CHECK_INT(bolt_info_fetch(read_made, &file, file.size, &info, &err), 0);
		CHECK_INT(info.revision, 8812093);
		free(file.data);
	}
}

static void test_absent(void)
{
	struct bolt_want want = { .revision = 5 };
	struct bolt_file file = make_bolt(&want);
	struct bolt_info info;
	struct err err;

	CHECK_INT(info_of(&file, &info, &err), 0);
	CHECK_INT(info.revision, 5);
	CHECK_INT(info.compact_revision, 0);
	CHECK_STR(info.storage_version, "");
	free(file.data);

	want.empty = true;
	file = make_bolt(&want);
	CHECK_INT(info_of(&file, &info, &err), 0);
	CHECK_INT(info.revision, 1); /* a new etcd has revision 1 */
	free(file.data);
}

/* The newest revision was a delete, which a compaction has removed. */
static void test_compacted_later(void)
{
	struct bolt_want wants[] = {
		{ .revision = 77, .compacted = 80 },
		{ .revision = 77, .compacted = 60, .scheduled = 80 },
	};
	struct bolt_info info;
	struct err err;

	for (size_t i = 0; i < 2; i++) {
		struct bolt_file file = make_bolt(&wants[i]);
		CHECK_INT(info_of(&file, &info, &err), 0);
		CHECK_INT(info.revision, 80);
		CHECK_INT(info.compact_revision, wants[i].compacted);
		free(file.data);
	}
}

/* A leaf of several MiB; its last key is after the large value. */
static void test_large_value(void)
{
	struct bolt_want want = { .revision = 77, .large = 9 * 1024 * 1024 };
	struct bolt_file file = make_bolt(&want);
	struct bolt_info info;
	struct err err;

	CHECK_INT(info_of(&file, &info, &err), 0);
	CHECK_INT(info.revision, 77);
	free(file.data);
}

static void test_metas(void)
{
	struct bolt_want want = { .revision = 5 };
	struct bolt_file file = make_bolt(&want);
	struct bolt_info info;
	struct err err;

	file.data[16] ^= 1; /* the first meta's magic: the second one is used */
	CHECK_INT(info_of(&file, &info, &err), 0);
	CHECK_INT(info.revision, 5);
	file.data[4096 + 16 + 50] ^= 1; /* the second one's txid: its checksum is wrong now */
	CHECK_INT(info_of(&file, &info, &err), -1);
	CHECK_ERR(err, ERR_CORRUPT, "no valid meta");
	free(file.data);

	file = make_bolt(&want);
	struct bolt_file other = make_bolt(&want);
	other.pages = 99;
	bolt_meta(&other, 1, 11); /* newer: it counts, and its size is wrong */
	CHECK_INT(info_of(&other, &info, &err), -1);
	CHECK_HAS(err.text, "99 pages");
	bolt_meta(&other, 1, 9); /* older: it does not count */
	CHECK_INT(info_of(&other, &info, &err), 0);
	free(file.data);
	free(other.data);
}

/* A user's value looks like the second meta of a file with larger pages. */
static void test_value_like_meta(void)
{
	struct bolt_want want = { .page_size = 1024, .revision = 5, .large = 100 * 1024 };
	struct bolt_info info;
	struct err err;

	for (size_t at = 8192; at <= 65536; at *= 2) {
		struct bolt_file file = make_bolt(&want);
		struct bolt_file other = { .page_size = at, .pages = 99, .data = file.data };
		bolt_meta(&other, 1, 1000);
		CHECK_INT(info_of(&file, &info, &err), 0);
		CHECK_INT(info.revision, 5);
		file.data[16] ^= 1; /* the first meta's magic: the real second one is nearer */
		CHECK_INT(info_of(&file, &info, &err), 0);
		free(file.data);
	}
}

static void test_size(void)
{
	struct bolt_want want = { .revision = 5 };
	struct bolt_file file = make_bolt(&want);
	struct bolt_info info;
	struct err err;
	scoped(fd) int fd = bolt_fd(&file);

	err = ERR_INIT;
	CHECK_INT(bolt_info(fd, file.size - 4096, &info, &err), -1);
	CHECK_INT(err.code, ERR_CORRUPT);
	CHECK_INT(bolt_info(fd, file.size + 4096, &info, &err), -1);
	CHECK_INT(bolt_info(fd, 0, &info, &err), -1);
	CHECK_INT(ftruncate(fd, (off_t)file.size - 4096), 0); /* shorter than db_size */
	CHECK_INT(bolt_info(fd, file.size, &info, &err), -1);
	CHECK_INT(err.code, ERR_CORRUPT);
	free(file.data);
}

static void test_damage(void)
{
	static const struct bolt_damage damages[] = {
		{ BOLT_ROOT, 0, 8, 4, "says it is page 4" },
		{ BOLT_ROOT, 8, 2, 0x10, "neither branch nor leaf" },
		{ BOLT_ROOT, 10, 2, 65535, "too many elements" },
		{ BOLT_ROOT, 12, 4, 1000, "past the end" },
		{ BOLT_ROOT, 16 + 16 + 4, 4, 60000, "outside its page" },
		{ BOLT_ROOT, 16 + 16 + 8, 4, UINT32_MAX, "outside its page" },
		{ BOLT_ROOT, 16 + 16, 4, 0, "no bucket \"key\"" }, /* a key, not a bucket */
		{ BOLT_BRANCH, 16 + 16 + 8, 8, BOLT_BRANCH, "too deep" },
		{ BOLT_BRANCH, 16 + 16 + 8, 8, 1, "does not exist" },
		{ BOLT_BRANCH, 16 + 16 + 8, 8, 99, "does not exist" },
		{ BOLT_LAST_LEAF, 16 + 16 + 8, 4, 16, "invalid revision" }, /* key too short */
		{ BOLT_LAST_LEAF, 16 + 32 + 25, 1, 'x',
		  "invalid revision" }, /* '_' of the last key */
	};

	for (size_t i = 0; i < sizeof(damages) / sizeof(damages[0]); i++) {
		const struct bolt_damage *d = &damages[i];
		struct bolt_want want = { .revision = 5 };
		struct bolt_file file = make_bolt(&want);
		struct bolt_info info;
		struct err err;
		bolt_do_damage(&file, d);
		CHECK_INT(info_of(&file, &info, &err), -1);
		CHECK_ERR(err, ERR_CORRUPT, d->message);
		CHECK_INT(info.revision, 0); /* untouched */
		free(file.data);
	}
}

static void test_buckets_missing(void)
{
	static const char *const names[] = { "key", "meta" };

	for (size_t i = 0; i < 2; i++) {
		struct bolt_want want = { .revision = 5, .no_bucket = names[i] };
		struct bolt_file file = make_bolt(&want);
		struct bolt_info info;
		struct err err;
		CHECK_INT(info_of(&file, &info, &err), -1);
		CHECK_HAS(err.text, names[i]);
		free(file.data);
	}
}

/* Any changed byte gives a result: no crash, no read outside the file. */
static void test_every_byte(void)
{
	struct bolt_want want = {
		.page_size = 1024, .revision = 5, .compacted = 4, .version = "3.6.0"
	};
	struct bolt_file file = make_bolt(&want);
	scoped(fd) int fd = bolt_fd(&file);
	struct bolt_info info;
	size_t refused = 0;

	for (size_t i = 0; i < file.size; i++) {
		struct err err = ERR_INIT;
		uint8_t byte = (uint8_t)~file.data[i];
		CHECK_INT(pwrite(fd, &byte, 1, (off_t)i), 1);
		int failed = bolt_info(fd, file.size, &info, &err);
		CHECK(!failed == !err.code);
		refused += failed != 0;
		CHECK_INT(pwrite(fd, file.data + i, 1, (off_t)i), 1);
	}
	CHECK(refused > 100);
	free(file.data);
}

static void test_alarm(void)
{
	for (size_t alarms = 0; alarms < 2; alarms++) {
		const struct db_bucket buckets[] = {
			{ "alarm", { { "\x08\7\x10\1", 4, "", 0, 0 } }, alarms }, { .name = "meta" }
		};
		struct bolt_file file =
			make_db(&(struct db_want){ .buckets = buckets, .bucket_count = 2 });
		scoped(fd) int fd = memfd_create("db", MFD_CLOEXEC);
		struct bolt_info info = { .has_alarm = !alarms };
		CHECK_INT(write(fd, file.data, file.size), file.size);
		CHECK_INT(bolt_info(fd, file.size, &info, NO_ERR), 0);
		CHECK_INT(info.has_alarm, alarms);
		free(file.data);
	}
}

TESTS(TEST(test_alarm), TEST(test_good), TEST(test_absent), TEST(test_compacted_later),
      TEST(test_large_value), TEST(test_metas), TEST(test_value_like_meta), TEST(test_size),
      TEST(test_damage), TEST(test_buckets_missing), TEST(test_every_byte))
