/*
 * test_wal_archive: segments in a directory, read back as entries; and each way to spoil them.
 */
#include "base/file.h"
#include "base/test/check.h"
#include "pitr/prune_wal.h"
#include "pitr/verify_wal.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

enum { ID = 0xabc, CHAIN = 1000000 };

static const struct encoder_settings zstd = { .compress = { COMPRESS_ZSTD, 3 } };
static const struct decoder_settings no_keys = { .max = 0 };

struct bench {
	char dir[32];
	struct store *store, *wal;
	struct certificate own;
	struct metadata base;
	struct arena *arena;
};

static struct bench bench_new(void)
{
	const struct store_settings settings = { .cancel_fd = -1 };
	scoped(buf) struct buf text = BUF_INIT(4096), signature = BUF_INIT(SIGNATURE_MAX),
			       chain = BUF_INIT(SIGNATURE_CHAIN_MAX);
	struct err err = ERR_INIT;

	struct bench b = { .dir = "/tmp/log-archive-XXXXXX",
			   .base = { .cluster.id = ID, .taken_at = CHAIN + 1 },
			   .arena = arena_new() };
	CHECK(mkdtemp(b.dir));
	b.store = store_open(b.dir, &settings, &err);
	b.wal = wal_archive_open(b.store, &err);
	buf_adds(&text, "a metadata file");
	CHECK(!certificate_make("etcd", "127.0.0.1", 1, &b.own, &err) &&
	      !signature_chain(&b.own, &chain, &err) &&
	      !signature_make(&b.own, &text, &signature, &err) &&
	      !signature_check(buf_str(&chain), &text, &signature, b.arena, &b.base.signer));
	return b;
}

static void bench_scoped(struct bench *b)
{
	store_close(b->wal);
	store_close(b->store);
	certificate_release(&b->own);
	arena_free(b->arena);
	CHECK_INT(file_remove_tree(b->dir), 0);
}

/* Entry N is read N minutes after the chain began. */
static struct wal_segment segment_of(uint64_t first, uint64_t last)
{
	return (struct wal_segment){
		ID, CHAIN, first, last, CHAIN + (first - 1) * 60, CHAIN + last * 60, 0
	};
}

static void put_as(struct bench *b, struct wal_segment segment, const char *request,
		   const struct encoder_settings *encoder, const struct certificate *by)
{
	scoped(buf) struct buf entries = BUF_INIT(4096);
	struct err err = ERR_INIT;

	for (uint64_t i = segment.first; i <= segment.last; i++)
		log_entry_add(&entries, &(struct wal_entry){ i,
							     2,
							     0,
							     (const uint8_t *)request,
							     strlen(request),
							     1000 + i,
							     { 0 } });
	CHECK_INT(wal_segment_put(b->wal, &segment, &entries, encoder, by, &err), 0);
}

static void put(struct bench *b, uint64_t first, uint64_t last)
{
	put_as(b, segment_of(first, last), "put", &zstd, &b->own);
}

static const char *path_of(struct bench *b, uint64_t first, uint64_t last)
{
	const struct wal_segment segment = segment_of(first, last);
	char name[WAL_SEGMENT_NAME];

	wal_segment_name(&segment, name);
	return arena_printf(b->arena, "%s/log/%s", b->dir, name);
}

/* Reads on from `from`, which must give first..last (0: nothing).  Returns how it has ended. */
static struct err read_all(struct bench *b, uint64_t from, uint64_t first, uint64_t last)
{
	scoped(wal_archive) struct wal_archive archive = { .count = 0 };
	struct err err = ERR_INIT;
	struct wal_entry entry;
	uint64_t reached = 0;

	CHECK_INT(wal_archive_list(b->store, &archive, &err), 0);
	struct wal_source *source = wal_archive_source(&archive, &b->base, &no_keys);
	source->seek(source, from);
	while (source->next(source, &entry, &err) == 1) {
		CHECK_INT(entry.index, reached ? reached + 1 : first);
		CHECK_INT(entry.seen_ms, 1000 + entry.index);
		CHECK(entry.term == 2 && entry.len == 3 && memcmp(entry.data, "put", 3) == 0);
		reached = entry.index;
	}
	CHECK_INT(reached, last);
	source->free(source);
	return err;
}

/* In minutes, as segment_of(); negative if a segment is missing there. */
static int reach_of(struct bench *b)
{
	scoped(wal_archive) struct wal_archive archive = { .count = 0 };
	struct err err = ERR_INIT;
	struct wal_span span;

	CHECK_INT(wal_archive_list(b->store, &archive, &err), 0);
	if (!wal_archive_span(&archive, &b->base, &span))
		return 0;
	return (int)(span.until - CHAIN) / 60 * (span.broken ? -1 : 1);
}

static void test_no_wal(void)
{
	scoped(bench) struct bench b = bench_new();

	CHECK_INT(read_all(&b, 1, 0, 0).code, ERR_NONE);
	CHECK_INT(reach_of(&b), 0);
}

static void test_overlapping_segments_give_each_entry_once(void)
{
	scoped(bench) struct bench b = bench_new();

	put(&b, 1, 4);
	put(&b, 4, 9);
	put(&b, 4, 6); /* of a second process */
	put(&b, 6, 12);
	CHECK_INT(read_all(&b, 0, 1, 12).code, ERR_NONE);
	CHECK_INT(read_all(&b, 5, 5, 12).code, ERR_NONE);
	CHECK_INT(read_all(&b, 13, 0, 0).code, ERR_NONE);
	CHECK_INT(reach_of(&b), 12);
}

static void test_missing_segment(void)
{
	scoped(bench) struct bench b = bench_new();

	put(&b, 1, 4);
	put(&b, 5, 9); /* without the overlap nothing proves that it belongs there */
	CHECK_INT(read_all(&b, 1, 1, 4).code, ERR_CORRUPT);
	CHECK_INT(read_all(&b, 5, 5, 9).code, ERR_NONE);
	CHECK_INT(reach_of(&b), -4);
	b.base.taken_at = CHAIN + 6 * 60;
	CHECK_INT(reach_of(&b), 9);
}

static void test_changed_segment_and_its_twin(void)
{
	scoped(bench) struct bench b = bench_new();

	put(&b, 1, 4);
	put(&b, 4, 6);
	scoped(fd) int fd = open(path_of(&b, 4, 6), O_WRONLY | O_APPEND | O_CLOEXEC);
	CHECK_INT(file_write(fd, "x", 1), 0);
	struct err err = read_all(&b, 1, 1, 4);
	CHECK_ERR(err, ERR_CORRUPT, "SHA-256");
	put(&b, 4, 7);
	CHECK_INT(read_all(&b, 1, 1, 7).code, ERR_NONE);
}

static void test_segment_under_another_name(void)
{
	scoped(bench) struct bench b = bench_new();

	put(&b, 1, 4);
	CHECK_INT(link(path_of(&b, 1, 4), path_of(&b, 4, 7)), 0);
	struct err err = read_all(&b, 1, 1, 4);
	CHECK_ERR(err, ERR_CORRUPT, "another name");
}

static void test_segment_of_another_timeline(void)
{
	scoped(bench) struct bench b = bench_new();

	put(&b, 1, 4);
	put_as(&b, segment_of(4, 7), "del", &zstd, &b.own);
	struct err err = read_all(&b, 1, 1, 4);
	CHECK_ERR(err, ERR_CORRUPT, "timeline");
}

static void test_forged_segments(void)
{
	scoped(bench) struct bench b = bench_new();
	struct certificate other;
	struct err err = ERR_INIT;

	CHECK_INT(certificate_make("etcd", "127.0.0.1", 1, &other, &err), 0);
	put(&b, 1, 4);
	put_as(&b, segment_of(4, 6), "put", &zstd, NULL);
	put_as(&b, segment_of(4, 7), "put", &zstd, &other);
	certificate_release(&other);
	err = read_all(&b, 1, 1, 4);
	CHECK_ERR(err, ERR_CORRUPT, "signed");
	b.base.signer.ca = NULL;
	CHECK_INT(read_all(&b, 1, 1, 7).code, ERR_NONE);
}

static void test_wal_of_other_snapshots(void)
{
	scoped(bench) struct bench b = bench_new();
	struct wal_segment later = segment_of(4, 7);

	put(&b, 1, 4);
	later.chain += 2;
	put_as(&b, later, "put", &zstd, &b.own);
	CHECK_INT(read_all(&b, 1, 1, 4).code, ERR_NONE);
	b.base.taken_at = CHAIN - 1;
	CHECK_INT(read_all(&b, 1, 0, 0).code, ERR_NONE);
	b.base.taken_at =
		CHAIN + 3600; /* long after the last segment: there may have been a restore */
	CHECK_INT(read_all(&b, 1, 0, 0).code, ERR_NONE);
	b.base = (struct metadata){ .cluster.id = ID + 1, .taken_at = CHAIN + 1 };
	CHECK_INT(read_all(&b, 1, 0, 0).code, ERR_NONE);
}

static void put_small_and_large(struct bench *b)
{
	for (uint64_t first = 1; first < 13; first += 3)
		put(b, first, first + 3);
	put(b, 4, 10);
}

static void test_large_segment_or_the_small_ones(void)
{
	scoped(bench) struct bench b = bench_new();

	put_small_and_large(&b);
	CHECK_INT(truncate(path_of(&b, 4, 10), 100), 0);
	CHECK_INT(read_all(&b, 1, 1, 13).code, ERR_NONE);
	CHECK_INT(unlink(path_of(&b, 4, 10)), 0);
	put(&b, 4, 10);
	CHECK_INT(unlink(path_of(&b, 4, 7)), 0); /* a removal was cut short */
	CHECK_INT(read_all(&b, 1, 1, 13).code, ERR_NONE);
	CHECK_INT(read_all(&b, 8, 8, 13).code, ERR_NONE);
	CHECK_INT(reach_of(&b), 13);
}

static void test_damaged_large_segment_at_the_start(void)
{
	scoped(bench) struct bench b = bench_new();

	put(&b, 1, 4);
	put(&b, 4, 7);
	put(&b, 1, 7);
	CHECK_INT(truncate(path_of(&b, 1, 7), 100), 0);
	CHECK_INT(read_all(&b, 0, 1, 7).code, ERR_NONE);
	CHECK_INT(read_all(&b, 1, 1, 7).code, ERR_NONE);

	/* It is no replacement for a small one that cannot be read, even by root. */
	CHECK_INT(unlink(path_of(&b, 4, 7)), 0);
	CHECK_INT(symlink("/proc/self/mem", path_of(&b, 4, 7)), 0);
	CHECK_INT(read_all(&b, 2, 2, 4).code, ERR_STORE);
}

static void test_segments_are_merged_after_the_listing(void)
{
	for (int is_merged = 0; is_merged < 2; is_merged++) {
		scoped(bench) struct bench b = bench_new();
		scoped(wal_archive) struct wal_archive archive = { .count = 0 };
		struct err err = ERR_INIT;
		struct wal_entry entry = { 0 };

		put(&b, 1, 4);
		put(&b, 4, 7);
		CHECK_INT(wal_archive_list(b.store, &archive, &err), 0);
		if (is_merged)
			put(&b, 1, 7);
		CHECK_INT(unlink(path_of(&b, 4, 7)), 0);
		struct wal_source *source = wal_archive_source(&archive, &b.base, &no_keys);
		while (source->next(source, &entry, &err) == 1)
			;
		CHECK_INT(entry.index, is_merged ? 7 : 4);
		CHECK_INT(err.code, is_merged ? ERR_NONE : ERR_STORE);
		source->free(source);
	}
}

static void test_segment_is_repaired_after_the_listing(void)
{
	scoped(bench) struct bench b = bench_new();
	scoped(wal_archive) struct wal_archive archive = { .count = 0 };
	struct wal_segment twin = segment_of(1, 4);
	struct err err = ERR_INIT;
	struct wal_entry entry;

	put(&b, 1, 4);
	CHECK_INT(wal_archive_list(b.store, &archive, &err), 0);
	twin.until++;
	put_as(&b, twin, "put", &zstd, &b.own);
	CHECK_INT(unlink(path_of(&b, 1, 4)), 0);
	struct wal_source *source = wal_archive_source(&archive, &b.base, &no_keys);
	CHECK_INT(source->next(source, &entry, &err), 1);
	source->free(source);
}

static void test_verify_reads_the_entries_that_prove_the_base(void)
{
	scoped(bench) struct bench b = bench_new();
	static const struct snapshot_keys keys;
	struct verification v = { .arena = b.arena, .shown = "base" };
	struct err err = ERR_INIT;

	put(&b, 1, 4);
	put(&b, 4, 9);
	b.base.raft_applied = 6;
	b.base.taken_at = CHAIN + 6 * 60;
	CHECK_INT(verify_wal(&v, b.store, &b.base, &keys, &err), 0);
	b.base.raft_applied = 10;
	CHECK_INT(verify_wal(&v, b.store, &b.base, &keys, &err), -1);
	CHECK_ERR(err, ERR_STORE, "no WAL");

	err = ERR_INIT;
	b.base.raft_applied = 6;
	CHECK_INT(truncate(path_of(&b, 1, 4), 100), 0);
	CHECK_INT(verify_wal(&v, b.store, &b.base, &keys, &err), -1);
	CHECK_INT(err.code, ERR_CORRUPT);
}

/* Returns how many segments are removed so many seconds after the entry 10 was read. */
static ssize_t remove_merged(struct bench *b, uint64_t seconds)
{
	scoped(wal_archive) struct wal_archive archive = { .count = 0 };
	struct err err = ERR_INIT;
	bool goes[8] = { false };

	CHECK_INT(wal_archive_list(b->store, &archive, &err), 0);
	prune_wal_find_merged(&archive, ID, b->base.signer.ca, segment_of(4, 10).until + seconds,
			      goes);
	return prune_wal_remove(&archive, goes, SIZE_MAX, &err);
}

static void test_small_segments_go_only_for_a_good_large_one(void)
{
	scoped(bench) struct bench b = bench_new();

	put_small_and_large(&b);
	CHECK_INT(remove_merged(&b, PRUNE_WAL_GRACE_S - 1), 0);
	CHECK_INT(truncate(path_of(&b, 4, 10), 100), 0);
	CHECK_INT(remove_merged(&b, PRUNE_WAL_GRACE_S), 0);
	CHECK_INT(unlink(path_of(&b, 4, 10)), 0);
	put_as(&b, segment_of(4, 10), "put", &zstd, NULL); /* anybody could write this one */
	CHECK_INT(remove_merged(&b, PRUNE_WAL_GRACE_S), 0);
	CHECK_INT(unlink(path_of(&b, 4, 10)), 0);
	put(&b, 4, 10);
	CHECK_INT(remove_merged(&b, PRUNE_WAL_GRACE_S), 2);
	CHECK_INT(read_all(&b, 1, 1, 13).code, ERR_NONE);
}

static void test_names(void)
{
	static const char *const others[] = {
		"", "prod-20260821T104107Z.json",
		"0000000000000abc_1_000000000001_000000000004_1_2",
		"0000000000000abc_1_000000000005_000000000004_1_2.log",
		"0000000000000abc_+1_000000000001_000000000004_1_2.log"
	};
	struct wal_segment segment;

	CHECK(wal_segment_parse_name("0000000000000abc_1_000000000001_000000000004_1_2.log",
				     &segment));
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		CHECK(!wal_segment_parse_name(others[i], &segment));
}

TESTS(TEST(test_no_wal), TEST(test_overlapping_segments_give_each_entry_once),
      TEST(test_missing_segment), TEST(test_changed_segment_and_its_twin),
      TEST(test_segment_under_another_name), TEST(test_segment_of_another_timeline),
      TEST(test_forged_segments), TEST(test_wal_of_other_snapshots),
      TEST(test_large_segment_or_the_small_ones), TEST(test_segments_are_merged_after_the_listing),
      TEST(test_damaged_large_segment_at_the_start),
      TEST(test_segment_is_repaired_after_the_listing),
      TEST(test_verify_reads_the_entries_that_prove_the_base),
      TEST(test_small_segments_go_only_for_a_good_large_one), TEST(test_names))
