/*
 * test_verify: which checks hold for which metadata, how they are printed, and that a wrong hash is
 * reported before all that follows from it.
 */
#include "base/digest.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "db/test/make_db.h"
#include "plugin/cli/options.h"
#include "plugin/cli/test/captured.h"
#include "plugin/inspect/inspect_print.h"
#include "store/verify.h"

#include <unistd.h>

#define SHA_A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define SHA_B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"

static struct snapshot make_snapshot(void)
{
	return (struct snapshot){
		.shown = "prod.db",
		.file = { .size = 4128, .sha256 = SHA_A, .info.compact_revision = 40 },
		.stored_sha256 = SHA_A,
		.stored_size = 4128,
		.compression = "none",
		.encryption = "none",
		.has_metadata = true,
		.metadata = { .sha256 = SHA_A, .size = 4128, .revision = 77, .hashkv = "0000beef" },
	};
}

static void add_checks(struct verification *v, const struct snapshot *snapshot)
{
	const struct etcd_db_info info = { .revision = 77,
					   .compact_revision = 50,
					   .check = { .pages = 10, .used = 8, .meta = 0 } };
	const struct etcd_hash hashkv = { .hash = 0xbeef, .revision = 77 };

	v->shown = snapshot->shown;
	v->count = 0;
	verify_add_file(v, snapshot);
	verify_add_db(v, snapshot, &info, &hashkv);
}

/* The words of one check; "!" in front when it is not ok; "" when there is none. */
static const char *check_text(const struct verification *v, const char *name)
{
	for (size_t i = 0; i < v->count; i++)
		if (strcmp(v->checks[i].name, name) == 0)
			return arena_printf(v->arena, "%s%s", v->checks[i].ok ? "" : "!",
					    v->checks[i].message);
	return "";
}

static void test_holds(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct verification v = { .arena = arena };
	struct snapshot snapshot = make_snapshot();
	struct err err = ERR_INIT;

	add_checks(&v, &snapshot);
	CHECK_STR(check_text(&v, "stored object"), "4128 bytes, sha256 ok (metadata)");
	CHECK_STR(check_text(&v, "file in it"), "");
	CHECK_STR(check_text(&v, "hash at the end"), "ok");
	CHECK_STR(check_text(&v, "bbolt"), "10 pages, 8 used, both metas ok");
	CHECK_STR(check_text(&v, "revision"), "77 ok (metadata)");
	CHECK_STR(check_text(&v, "compact revision"), "50 (not in the metadata)");
	CHECK_STR(check_text(&v, "HashKV"), "0000beef ok (metadata)");
	CHECK_STR(check_text(&v, "storage version"), "before 3.6");
	CHECK_INT(verify_verdict(&v, &err), 0);

	snapshot.metadata.compact_revision = 40;
	add_checks(&v, &snapshot);
	CHECK_STR(check_text(&v, "compact revision"), "40 ok (metadata)");
	snapshot.metadata.compact_revision = 50;
	add_checks(&v, &snapshot);
	CHECK_STR(check_text(&v, "compact revision"), "50 ok (metadata)");
	CHECK_INT(verify_verdict(&v, &err), 0);
	snapshot.metadata.compact_revision = 77; /* the member compacted before it was asked */
	add_checks(&v, &snapshot);
	CHECK_HAS(check_text(&v, "compact revision"), "50 ok...compacted to 77");
	CHECK_INT(verify_verdict(&v, &err), 0);
	snapshot.metadata.compact_revision = 78; /* and then it could not have told */
	add_checks(&v, &snapshot);
	CHECK_STR(check_text(&v, "compact revision"), "!50, but the metadata says 78");
	CHECK_INT(verify_verdict(&v, &err), -1);
}

static void test_no_metadata(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct verification v = { .arena = arena };
	struct snapshot snapshot = make_snapshot();
	struct err err = ERR_INIT;

	snapshot.has_metadata = false;
	add_checks(&v, &snapshot);
	CHECK_STR(check_text(&v, "stored object"), "4128 bytes, sha256 " SHA_A " (no metadata)");
	CHECK_STR(check_text(&v, "revision"), "77 (no metadata)");
	CHECK_STR(check_text(&v, "HashKV"), "0000beef (no metadata)");
	CHECK_INT(verify_verdict(&v, &err), 0);
}

static void test_stored(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct verification v = { .arena = arena };
	struct snapshot snapshot = make_snapshot();

	snapshot.compression = "zstd";
	snapshot.encryption = "age";
	snapshot.metadata.stored = (struct metadata_stored){ .name = "x.zst.age", .sha256 = SHA_B };
	snapshot.stored_size = 99;
	memcpy(snapshot.stored_sha256, SHA_B, sizeof(SHA_B));
	add_checks(&v, &snapshot);
	CHECK_STR(check_text(&v, "stored object"),
		  "compression zstd, encryption age, 99 bytes, sha256 ok (metadata)");
	CHECK_STR(check_text(&v, "file in it"), "4128 bytes, sha256 ok (metadata)");

	/* the same, decompressed beside the metadata */
	snapshot.compression = snapshot.encryption = "none";
	snapshot.stored_size = 4128;
	memcpy(snapshot.stored_sha256, SHA_A, sizeof(SHA_A));
	add_checks(&v, &snapshot);
	CHECK_STR(check_text(&v, "stored object"), "4128 bytes, sha256 ok (metadata)");
	CHECK_STR(check_text(&v, "file in it"), "");
}

static void test_lies(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct verification v = { .arena = arena };
	struct snapshot snapshot = make_snapshot();
	struct err err = ERR_INIT;

	snapshot.metadata.revision = 78;
	snapshot.metadata.hashkv = "0000dead";
	snapshot.metadata.sha256 = SHA_B;
	snapshot.metadata.size = 4640;
	snapshot.metadata.compact_revision = 45;
	snapshot.metadata.storage_version = "3.5.0"; /* this one does not */
	add_checks(&v, &snapshot);
	CHECK_STR(check_text(&v, "revision"), "!77, but the metadata says 78");
	CHECK_STR(check_text(&v, "HashKV"), "!0000beef, but the metadata says 0000dead");
	CHECK_STR(check_text(&v, "stored object"),
		  "!4128 bytes, sha256 " SHA_A ", but the metadata says " SHA_B);
	CHECK_STR(check_text(&v, "size"), "!4128, but the metadata says 4640");
	CHECK_STR(check_text(&v, "compact revision"), "!50, but the metadata says 45");
	CHECK_STR(check_text(&v, "storage version"), "before 3.6");
	CHECK_INT(verify_verdict(&v, &err), -1);
	CHECK_ERR(err, ERR_CORRUPT, "prod.db ...metadata... 4128 bytes, sha256 ");
	CHECK_HAS(err.text, "revision is 77...78");
	CHECK_HAS(err.text, "HashKV is 0000beef...0000dead");
	const struct tree *tree = verify_document(arena, &v);
	CHECK_STR(tree_string(tree, "kind"), "SnapshotVerification");
	CHECK_STR(tree_string(tree, "ok"), "false");
	CHECK_INT(tree_count(tree_get(tree, "checks")), v.count);
}

static void test_meta(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct verification v = { .arena = arena };
	struct snapshot snapshot = make_snapshot();
	struct etcd_db_info info = { .check = { .pages = 10, .used = 8, .meta = 1 } };
	const struct etcd_hash hashkv = { 0 };

	info.check.meta_bad[0] = "its checksum is wrong";
	verify_add_db(&v, &snapshot, &info, &hashkv);
	CHECK_HAS(check_text(&v, "bbolt"),
		  "10 pages, 8 used, meta 0 ...bad: its checksum is wrong");
}

static void test_print(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct verification v = { .arena = arena, .shown = "prod.db" };
	struct options opts = { .print.output = OUTPUT_TABLE };
	struct err err = ERR_INIT;

	verify_add(&v, true, "bbolt", "%s", "fine\x1b[2J");
	verify_add(&v, false, "revision", "%s", "7\nHashKV ok");
	take_begin(stdout);
	CHECK_INT(verify_print(&v, &opts.print, &err), 0);
	CHECK_STR(take_end(stdout),
		  "bbolt             fine^[[2J\nrevision          DAMAGED: 7?HashKV ok\n"
		  "prod.db is DAMAGED\n");
	for (int i = 0; i < 2 * VERIFY_CHECKS_MAX; i++)
		verify_add(&v, true, "more", "than fit");
	CHECK_INT(v.count, VERIFY_CHECKS_MAX);
}

static const struct db_change changes[] = {
	{ 2, 0, "/registry/pods/default/a", "one" },
	{ 3, 0, "/registry/pods/default/b", "two" },
	{ 4, 0, "/registry/pods/default/a", "three" },
	{ 10, 0, "/registry/pods/default/c", "four" },
};

/* Nothing of the database is in it; so only the sum can tell that it was changed. */
static uint8_t *free_page(const struct bolt_file *file)
{
	return file->data + DB_FREE * file->page_size;
}

static struct bolt_file make_file(void)
{
	static const uint8_t number[8] = { [7] = 17 };
	const struct db_bucket meta = {
		"meta", { { "consistent_index", 16, number, 8, 0 }, { "term", 4, number, 8, 0 } }, 2
	};
	const struct db_want want = { .changes = changes,
				      .change_count = sizeof(changes) / sizeof(changes[0]),
				      .buckets = &meta,
				      .bucket_count = 1 };
	struct bolt_file file = make_db(&want);

	file.data = mem_grow(file.data, file.size + 32);
	digest_sha256(file.data, file.size, file.data + file.size);
	return file;
}

/* What proving the file ends with; its checks are in v. */
static int verify_file(const struct bolt_file *file, struct verification *v, struct err *err)
{
	char path[] = "/tmp/test_verify.XXXXXX";
	scoped(fd) int fd = mkstemp(path);
	struct options opts = { .command = "verify" };
	struct snapshot snapshot;

	CHECK_INT(write(fd, file->data, file->size + 32), file->size + 32);
	*err = ERR_INIT;
	if (snapshot_open_unhashed(&options_link(&opts)->snapshot, path, &snapshot, err)) {
		snapshot_release(&snapshot);
		unlink(path);
		return -1;
	}
	v->shown = snapshot.shown;
	int failed = verify_snapshot(v, &snapshot, NULL, NULL, err);
	snapshot_release(&snapshot);
	unlink(path);
	return failed;
}

static void test_whole(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct verification v = { .arena = arena };
	struct bolt_file file = make_file();
	struct err err;

	CHECK_INT(verify_file(&file, &v, &err), 0);
	CHECK_STR(err.text, "");
	CHECK(v.count > 2);
	for (size_t i = 0; i < v.count; i++)
		CHECK(v.checks[i].ok);
	free(file.data);
}

static void test_damaged(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct verification v = { .arena = arena };
	struct bolt_file file = make_file();
	struct err err;

	free_page(&file)[100] ^= 1;
	CHECK_INT(verify_file(&file, &v, &err), -1);
	CHECK_ERR(err, ERR_CORRUPT, "SHA-256");
	CHECK_INT(v.count, 1);
	CHECK(!v.checks[0].ok);
	/* that a page of the tree is damaged, too, follows from it */
	memset(file.data + DB_FIRST_LEAF * file.page_size, 0xff, file.page_size);
	v.count = 0;
	CHECK_INT(verify_file(&file, &v, &err), -1);
	CHECK_HAS(err.text, "SHA-256");
	CHECK_INT(v.count, 1);
	free(file.data);
}

/* The sum is right, and the tree is not: that is what is said. */
static void test_no_tree(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct verification v = { .arena = arena };
	struct bolt_file file = make_file();
	struct err err;

	memset(file.data + DB_FIRST_LEAF * file.page_size, 0xff, file.page_size);
	digest_sha256(file.data, file.size, file.data + file.size);
	CHECK_INT(verify_file(&file, &v, &err), -1);
	CHECK_INT(err.code, ERR_CORRUPT);
	CHECK_STR(v.checks[v.count - 1].name, "bbolt");
	CHECK(!v.checks[v.count - 1].ok);
	free(file.data);
}

TESTS(TEST(test_holds), TEST(test_no_metadata), TEST(test_stored), TEST(test_lies), TEST(test_meta),
      TEST(test_print), TEST(test_whole), TEST(test_damaged), TEST(test_no_tree))
