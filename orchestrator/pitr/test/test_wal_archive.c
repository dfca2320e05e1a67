/*
 * test_log_archive: pieces in a directory, read back as entries; and each way to spoil them.
 */
#include "base/file.h"
#include "base/test/check.h"
#include "pitr/wal_archive.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

enum { ID = 0xabc, SERIES = 1000000 };

static const struct seal_settings zstd = { .compress = { COMPRESS_ZSTD, 3 } };
static const struct unseal_settings no_keys = { .max = 0 };

struct bench {
	char dir[32];
	struct store *store, *log;
	struct certificate own;
	struct recipe base;
	struct arena *arena;
};

static struct bench bench_new(void)
{
	const struct store_settings settings = { .cancel_fd = -1 };
	scoped(buf) struct buf text = BUF_INIT(4096), signature = BUF_INIT(SIGNATURE_MAX),
			       chain = BUF_INIT(SIGNATURE_CHAIN_MAX);
	struct err err = ERR_INIT;

	struct bench b = { .dir = "/tmp/log-archive-XXXXXX",
			   .base = { .cluster.id = ID, .taken_at = SERIES + 1 },
			   .arena = arena_new() };
	CHECK(mkdtemp(b.dir));
	b.store = store_open(b.dir, &settings, &err);
	b.log = log_archive_open(b.store, &err);
	buf_adds(&text, "a recipe");
	CHECK(!certificate_make("etcd", "127.0.0.1", 1, &b.own, &err) &&
	      !signature_chain(&b.own, &chain, &err) &&
	      !signature_make(&b.own, &text, &signature, &err) &&
	      !signature_check(buf_str(&chain), &text, &signature, b.arena, &b.base.signer));
	return b;
}

static void bench_scoped(struct bench *b)
{
	store_close(b->log);
	store_close(b->store);
	certificate_release(&b->own);
	arena_free(b->arena);
	CHECK_INT(file_remove_tree(b->dir), 0);
}

/* Entry N is read N minutes after the series began. */
static struct log_piece piece_of(uint64_t first, uint64_t last)
{
	return (struct log_piece){
		ID, SERIES, first, last, SERIES + (first - 1) * 60, SERIES + last * 60, 0
	};
}

static void put_as(struct bench *b, struct log_piece piece, const char *request,
		   const struct seal_settings *seal, const struct certificate *by)
{
	scoped(buf) struct buf entries = BUF_INIT(4096);
	struct err err = ERR_INIT;

	for (uint64_t i = piece.first; i <= piece.last; i++)
		log_entry_add(&entries, &(struct wal_entry){ i, 2, 0, (const uint8_t *)request,
							     strlen(request), 1000 + i });
	CHECK_INT(log_piece_put(b->log, &piece, &entries, seal, by, &err), 0);
}

static void put(struct bench *b, uint64_t first, uint64_t last)
{
	put_as(b, piece_of(first, last), "put", &zstd, &b->own);
}

static const char *path_of(struct bench *b, uint64_t first, uint64_t last)
{
	const struct log_piece piece = piece_of(first, last);
	char name[LOG_PIECE_NAME];

	log_piece_name(&piece, name);
	return arena_printf(b->arena, "%s/log/%s", b->dir, name);
}

/* Reads on from `from`, which must give first..last (0: nothing).  Returns how it has ended. */
static struct err read_all(struct bench *b, uint64_t from, uint64_t first, uint64_t last)
{
	scoped(log_archive) struct log_archive archive = { .count = 0 };
	struct err err = ERR_INIT;
	struct wal_entry entry;
	uint64_t reached = 0;

	CHECK_INT(log_archive_list(b->store, &archive, &err), 0);
	struct wal_source *source = log_archive_source(&archive, &b->base, &no_keys);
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

/* In minutes, as piece_of(); negative if a piece is missing there. */
static int reach_of(struct bench *b)
{
	scoped(log_archive) struct log_archive archive = { .count = 0 };
	struct err err = ERR_INIT;
	struct log_span span;

	CHECK_INT(log_archive_list(b->store, &archive, &err), 0);
	if (!log_archive_span(&archive, &b->base, &span))
		return 0;
	return (int)(span.until - SERIES) / 60 * (span.broken ? -1 : 1);
}

static void test_no_log(void)
{
	scoped(bench) struct bench b = bench_new();

	CHECK_INT(read_all(&b, 1, 0, 0).code, ERR_NONE);
	CHECK_INT(reach_of(&b), 0);
}

static void test_overlapping_pieces_give_each_entry_once(void)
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

static void test_missing_piece(void)
{
	scoped(bench) struct bench b = bench_new();

	put(&b, 1, 4);
	put(&b, 5, 9); /* without the overlap nothing proves that it belongs there */
	CHECK_INT(read_all(&b, 1, 1, 4).code, ERR_CORRUPT);
	CHECK_INT(read_all(&b, 5, 5, 9).code, ERR_NONE);
	CHECK_INT(reach_of(&b), -4);
	b.base.taken_at = SERIES + 6 * 60;
	CHECK_INT(reach_of(&b), 9);
}

static void test_changed_piece_and_its_twin(void)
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

static void test_piece_under_another_name(void)
{
	scoped(bench) struct bench b = bench_new();

	put(&b, 1, 4);
	CHECK_INT(link(path_of(&b, 1, 4), path_of(&b, 4, 7)), 0);
	struct err err = read_all(&b, 1, 1, 4);
	CHECK_ERR(err, ERR_CORRUPT, "another name");
}

static void test_piece_of_another_timeline(void)
{
	scoped(bench) struct bench b = bench_new();

	put(&b, 1, 4);
	put_as(&b, piece_of(4, 7), "del", &zstd, &b.own);
	struct err err = read_all(&b, 1, 1, 4);
	CHECK_ERR(err, ERR_CORRUPT, "timeline");
}

static void test_forged_pieces(void)
{
	scoped(bench) struct bench b = bench_new();
	struct certificate other;
	struct err err = ERR_INIT;

	CHECK_INT(certificate_make("etcd", "127.0.0.1", 1, &other, &err), 0);
	put(&b, 1, 4);
	put_as(&b, piece_of(4, 6), "put", &zstd, NULL);
	put_as(&b, piece_of(4, 7), "put", &zstd, &other);
	certificate_release(&other);
	err = read_all(&b, 1, 1, 4);
	CHECK_ERR(err, ERR_CORRUPT, "signed");
	b.base.signer.ca = NULL;
	CHECK_INT(read_all(&b, 1, 1, 7).code, ERR_NONE);
}

static void test_log_of_other_snapshots(void)
{
	scoped(bench) struct bench b = bench_new();
	struct log_piece later = piece_of(4, 7);

	put(&b, 1, 4);
	later.series += 2;
	put_as(&b, later, "put", &zstd, &b.own);
	CHECK_INT(read_all(&b, 1, 1, 4).code, ERR_NONE);
	b.base.taken_at = SERIES - 1;
	CHECK_INT(read_all(&b, 1, 0, 0).code, ERR_NONE);
	b.base.taken_at =
		SERIES + 3600; /* long after the last piece: there may have been a restore */
	CHECK_INT(read_all(&b, 1, 0, 0).code, ERR_NONE);
	b.base = (struct recipe){ .cluster.id = ID + 1, .taken_at = SERIES + 1 };
	CHECK_INT(read_all(&b, 1, 0, 0).code, ERR_NONE);
}

static void test_names(void)
{
	static const char *const others[] = {
		"", "prod-20260821T104107Z.json",
		"0000000000000abc_1_000000000001_000000000004_1_2",
		"0000000000000abc_1_000000000005_000000000004_1_2.log",
		"0000000000000abc_+1_000000000001_000000000004_1_2.log"
	};
	struct log_piece piece;

	CHECK(log_piece_parse_name("0000000000000abc_1_000000000001_000000000004_1_2.log", &piece));
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		CHECK(!log_piece_parse_name(others[i], &piece));
}

TESTS(TEST(test_no_log), TEST(test_overlapping_pieces_give_each_entry_once),
      TEST(test_missing_piece), TEST(test_changed_piece_and_its_twin),
      TEST(test_piece_under_another_name), TEST(test_piece_of_another_timeline),
      TEST(test_forged_pieces), TEST(test_log_of_other_snapshots), TEST(test_names))
