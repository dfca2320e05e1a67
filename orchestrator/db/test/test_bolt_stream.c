/*
 * test_bolt_stream: a database in pieces of any size gives the same revision as the file.
 */
#include "base/test/check.h"
#include "db/bolt_stream.h"
#include "db/test/make_bolt.h"

static uint64_t compacted, finished; /* of the last good database */

static int revision_of(const uint8_t *data, size_t size, size_t piece, uint64_t least,
		       uint64_t *revision, struct err *err)
{
	scoped(bolt_stream) struct bolt_stream *stream = bolt_stream_new(least);
	struct bolt_age age;

	*err = ERR_INIT;
	for (size_t at = 0; at < size; at += piece)
		bolt_stream_add(stream, data + at, size - at < piece ? size - at : piece);
	if (bolt_stream_age(stream, size, &age, err))
		return -1;
	*revision = age.revision;
	compacted = age.compacted;
	finished = age.finished;
	return 0;
}

static void test_same(void)
{
	static const size_t page_sizes[] = { 1024, 4096, 16384, 65536 };
	static const size_t pieces[] = { 1, 977, 4096, 32768, 1 << 20 };
	uint64_t revision;
	struct err err;

	for (size_t i = 0; i < 4; i++)
		for (size_t k = 0; k < 5; k++) {
			struct bolt_want want = { .page_size = page_sizes[i],
						  .revision = 8812093,
						  .compacted = 8800000 };
			struct bolt_file file = make_bolt(&want);
			revision = 0;
			CHECK_INT(revision_of(file.data, file.size, pieces[k], 8812000, &revision,
					      &err),
				  0);
			CHECK_STR(err.text, "");
			CHECK_INT(revision, 8812093);
			CHECK_INT(compacted, 8800000);
			free(file.data);
		}
}

/* The last key is in a later page than its leaf begins. */
static void test_large_value(void)
{
	struct bolt_want want = { .revision = 77, .large = 3 * 1024 * 1024 };
	struct bolt_file file = make_bolt(&want);
	uint64_t revision = 0;
	struct err err;

	CHECK_INT(revision_of(file.data, file.size, 32768, 77, &revision, &err), 0);
	CHECK_INT(revision, 77);
	CHECK_INT(revision_of(file.data, file.size, 4095, 0, &revision, &err), 0);
	CHECK_INT(revision, 77);
	free(file.data);
}

/* A user's value looks like the second meta of a file with larger pages. */
static void test_value_like_meta(void)
{
	struct bolt_want want = { .page_size = 1024, .revision = 77, .large = 100 * 1024 };
	struct err err;

	for (size_t at = 8192; at <= 65536; at *= 2) {
		struct bolt_file file = make_bolt(&want);
		struct bolt_file other = { .page_size = at, .pages = 99, .data = file.data };
		uint64_t revision = 0;
		bolt_meta(&other, 1, 1000);
		CHECK_INT(revision_of(file.data, file.size, 32768, 77, &revision, &err), 0);
		CHECK_STR(err.text, "");
		CHECK_INT(revision, 77);
		free(file.data);
	}
}

/*
 * The newest revision was a delete, which a compaction has removed: then the compaction has the
 * newest revision.
 */
static void test_compacted_later(void)
{
	struct bolt_want wants[] = {
		{ .revision = 77, .compacted = 80 },
		{ .revision = 77, .compacted = 60, .scheduled = 80 },
		{ .revision = 77, .compacted = 80, .large_meta = true },
	};
	struct err err;

	for (size_t i = 0; i < 3; i++) {
		struct bolt_file file = make_bolt(&wants[i]);
		uint64_t revision = 0;
		CHECK_INT(revision_of(file.data, file.size, 4096, 80, &revision, &err), 0);
		CHECK_STR(err.text, "");
		CHECK_INT(revision, 80);
		CHECK_INT(compacted, 80);
		CHECK_INT(finished, i == 1 ? 60 : 80);
		CHECK_INT(revision_of(file.data, file.size, 4096, 70, &revision, &err), 0);
		CHECK_INT(revision, 80);
		CHECK_INT(revision_of(file.data, file.size, 4096, 81, &revision, &err), -1);
		CHECK_ERR(err, ERR_CORRUPT, "older than revision 81");
		free(file.data);
	}
}

static void test_refused(void)
{
	struct bolt_want want = { .revision = 100 };
	struct bolt_file file = make_bolt(&want);
	uint64_t revision = 4;
	struct err err;

	CHECK_INT(revision_of(file.data, file.size, 4096, 101, &revision, &err), -1);
	CHECK_ERR(err, ERR_CORRUPT, "older than revision 101");
	CHECK_INT(revision_of(file.data, file.size - 4096, 4096, 1, &revision, &err), -1);
	CHECK_HAS(err.text, "but should have");
	CHECK_INT(revision_of(file.data, 70, 4096, 1, &revision, &err), -1);
	CHECK_HAS(err.text, "no valid meta page");
	CHECK_INT(revision_of(file.data, 0, 4096, 1, &revision, &err), -1);
	CHECK_INT(revision, 4);
	free(file.data);
}

/* Any changed byte gives a result; a database that is accepted has a revision. */
static void test_every_byte(void)
{
	struct bolt_want want = { .page_size = 1024, .revision = 100 };
	struct bolt_file file = make_bolt(&want);
	uint64_t revision;
	struct err err;

	for (size_t i = 0; i < file.size; i++) {
		file.data[i] ^= 0xff;
		revision = 0;
		if (!revision_of(file.data, file.size, 5000, 90, &revision, &err))
			CHECK(revision >= 90);
		else
			CHECK_INT(err.code, ERR_CORRUPT);
		file.data[i] ^= 0xff;
	}
	free(file.data);
}

TESTS(TEST(test_same), TEST(test_large_value), TEST(test_value_like_meta),
      TEST(test_compacted_later), TEST(test_refused), TEST(test_every_byte))
