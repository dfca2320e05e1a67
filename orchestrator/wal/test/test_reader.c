/*
 * test_reader: which entries of one member's files are committed.
 */
#include "node/node_local.h"
#include "wal/test/make_wal.h"

/* "INDEX:TERM" of all that comes, and "!" for an error; the second in a row ends it. */
static const char *rest(struct wal_reader *reader)
{
	struct err err = ERR_INIT;
	struct wal_entry entry;
	const char *all = "";

	for (int got, before = 0;
	     (got = reader->source.next(&reader->source, &entry, &err)) && got + before > -2;
	     before = got)
		all = arena_join_list(
			made(), all, " ",
			got < 0 ? "!"
				: arena_printf(made(), "%d:%d", (int)entry.index, (int)entry.term));
	return all;
}

static const char *all_of(const struct made_wal *wal)
{
	scoped(wal_reader) struct wal_reader *reader = made_open(wal);

	return rest(reader);
}

static void test_only_what_is_committed(void)
{
	struct made_wal wal = made_new(1, CLUSTER);
	struct wal_entry entry;

	made_entries(&wal, 1, 1, 4);
	made_commit(&wal, 2);
	scoped(wal_reader) struct wal_reader *reader = made_open(&wal);
	CHECK(reader->member_id == 1 && reader->cluster_id == CLUSTER);
	CHECK_STR(rest(reader), "1:1 2:1");
	CHECK_INT(wal_reader_last_pending(reader), 4);
	CHECK(!wal_reader_pending(reader, 2, &entry) && !wal_reader_pending(reader, 5, &entry));
	CHECK(!wal_reader_commit(reader, 3, 2));
	CHECK(wal_reader_commit(reader, 3, 1));
	CHECK_STR(rest(reader), "3:1");
	CHECK(wal_reader_pending(reader, 4, &entry) &&
	      !bolt_compare((struct bolt_slice){ entry.data, entry.len }, put("k4", text("v"))));
}

static void test_an_entry_replaces_all_after_it(void)
{
	struct made_wal wal = made_new(1, CLUSTER);

	made_committed(&wal, 1, 1, 1);
	made_entries(&wal, 1, 2, 5);
	made_next_file(&wal);
	made_entries(&wal, 2, 3, 3);
	made_commit(&wal, 5);
	CHECK_STR(all_of(&wal), "1:1 2:1 3:2");
}

/* Its lost entries lie below the later commit index, and the numbers have no gap. */
static void test_deposed_leader(void)
{
	struct made_wal wal = made_new(1, CLUSTER);

	made_committed(&wal, 1, 1, 2);
	made_entries(&wal, 1, 3, 5);
	made_snapshot(&wal, 5, 2);
	made_committed(&wal, 2, 6, 7);
	CHECK_STR(all_of(&wal), "1:1 2:1 6:2 7:2");
}

static void test_its_own_snapshot_drops_nothing(void)
{
	struct made_wal wal = made_new(1, CLUSTER);

	made_committed(&wal, 1, 1, 2);
	made_entries(&wal, 1, 3, 5);
	made_snapshot(&wal, 1, 1);
	made_snapshot(&wal, 4, 1);
	made_commit(&wal, 5);
	CHECK_STR(all_of(&wal), "1:1 2:1 3:1 4:1 5:1");
}

/* What is lost may have overruled entry 2. */
static void test_lost_file_or_end_of_file(void)
{
	for (int complete = 0; complete < 2; complete++) {
		struct made_wal wal = made_new(1, CLUSTER);
		made_committed(&wal, 1, 1, 1);
		made_entries(&wal, 1, 2, 2);
		if (complete)
			made_next_file(&wal);
		const struct made_wal lost = wal;
		made_entries(&wal, 2, 2, 2);
		made_next_file(&wal);
		made_committed(&wal, 2, 3, 3);
		CHECK_INT(complete ? unlink(lost.path) : truncate(lost.path, (off_t)lost.size), 0);
		CHECK_STR(all_of(&wal), "1:1 3:2");
	}
}

static void test_torn_end_is_read_again(void)
{
	struct made_wal wal = made_new(1, CLUSTER);

	made_committed(&wal, 1, 1, 1);
	made_entries(&wal, 1, 2, 2);
	made_commit(&wal, 2);
	flip_bit(wal.path, wal.size - 12, 0);
	scoped(wal_reader) struct wal_reader *reader = made_open(&wal);
	CHECK_STR(rest(reader), "1:1");
	flip_bit(wal.path, wal.size - 12, 0);
	CHECK_STR(rest(reader), "2:1");
	CHECK_STR(rest(reader), "");
	made_entries(&wal, 1, 3, 3);
	made_next_file(&wal);
	made_committed(&wal, 1, 4, 4);
	CHECK_STR(rest(reader), "3:1 4:1");
}

static void test_damage_is_no_end(void)
{
	struct made_wal wal = made_new(1, CLUSTER);

	made_committed(&wal, 1, 1, 1);
	const size_t at = wal.size + 20;
	made_committed(&wal, 1, 2, 3);
	flip_bit(wal.path, at, 0);
	CHECK_STR(all_of(&wal), "1:1 !");
	made_next_file(&wal);
	made_committed(&wal, 1, 4, 4);
	CHECK_STR(all_of(&wal), "1:1 ! 4:1");
}

/* They begin at a record or within one, and are longer than any chunk that is read at once. */
static void test_zeros_are_no_end_if_records_follow(void)
{
	struct err err = ERR_INIT;
	struct node node;

	node_local_init(&node, "cp-1");
	for (int i = 0; i < 4; i++) {
		struct made_wal wal = made_new(1, CLUSTER);
		struct node *where = i % 2 ? &node : NULL;
		made_committed(&wal, 1, 1, 1);
		if (i / 2) {
			made_entries(&wal, 1, 2, 2);
			CHECK_INT(truncate(wal.path, (off_t)wal.size - 12), 0);
		}
		wal.size += 6 * 1024 * 1024;
		CHECK_INT(truncate(wal.path, (off_t)wal.size), 0);
		scoped(wal_reader) struct wal_reader *ends =
			wal_reader_open(where, wal.directory, &err);
		CHECK_STR(rest(ends), "1:1");
		made_committed(&wal, 1, 9, 9);
		scoped(wal_reader) struct wal_reader *goes_on =
			wal_reader_open(where, wal.directory, &err);
		CHECK_STR(rest(goes_on), "1:1 !");
	}
}

/* The checksum covers neither the frames nor the records' types. */
static void test_no_bit_makes_a_wrong_entry(void)
{
	struct made_wal wal = made_new(1, CLUSTER);
	const size_t start = wal.size;

	made_committed(&wal, 1, 1, 1);
	made_entry(&wal, 1, text(""));
	made_entries(&wal, 1, 3, 3);
	made_snapshot(&wal, 3, 2);
	made_entries(&wal, 2, 4, 5);
	made_commit(&wal, 4);
	for (size_t bit = start * 8; bit < wal.size * 8; bit++) {
		flip_bit(wal.path, bit / 8, bit % 8);
		const char *got = all_of(&wal);
		if (!text_among(got, " 1:1 4:2 ! 1:1 ! ") && *got)
			CHECK_STR(got, "1:1 4:2");
		flip_bit(wal.path, bit / 8, bit % 8);
	}
}

static void test_a_committed_entry_never_changes(void)
{
	struct made_wal wal = made_new(1, CLUSTER);

	made_committed(&wal, 1, 1, 2);
	made_committed(&wal, 2, 2, 3);
	CHECK_STR(all_of(&wal), "1:1 2:1 !");
}

static void test_purged_while_paused(void)
{
	struct made_wal wal = made_new(1, CLUSTER);
	const char *first = wal.path;

	made_committed(&wal, 1, 1, 1);
	scoped(wal_reader) struct wal_reader *reader = made_open(&wal);
	CHECK_STR(rest(reader), "1:1");
	made_committed(&wal, 1, 2, 2);
	made_next_file(&wal);
	made_committed(&wal, 1, 3, 3);
	CHECK_INT(unlink(first), 0);
	CHECK_STR(rest(reader), "3:1");
}

/* A restore by hand: the same file name, and the same ids. */
static void test_replaced_while_followed(void)
{
	struct made_wal wal = made_new(1, CLUSTER), other = made_new(1, CLUSTER);
	struct err err = ERR_INIT;
	struct wal_entry entry;

	made_committed(&wal, 1, 1, 3);
	made_committed(&other, 2, 1, 3);
	made_committed(&other, 2, 4, 4);
	scoped(wal_reader) struct wal_reader *reader = made_open(&wal);
	rest(reader);
	CHECK_INT(rename(other.path, wal.path), 0);
	CHECK_INT(reader->source.next(&reader->source, &entry, &err), -1);
	CHECK_INT(err.code, ERR_UNSAFE);
}

static void test_seek_with_large_entries_on_a_node(void)
{
	enum { LARGE = 1500 * 1000 };
	struct made_wal wal = made_new(1, CLUSTER);
	struct err err = ERR_INIT;
	struct node node;

	made_committed(&wal, 1, 1, 2);
	made_next_file(&wal);
	made_entry(&wal, 1, put("large", (struct bolt_slice){ arena_alloc(made(), LARGE), LARGE }));
	made_committed(&wal, 1, 4, 4);
	node_local_init(&node, "cp-1");
	scoped(wal_reader) struct wal_reader *reader = wal_reader_open(&node, wal.directory, &err);
	reader->source.seek(&reader->source, 4);
	CHECK_STR(rest(reader), "4:1");
	reader->source.seek(&reader->source, 2);
	CHECK_STR(rest(reader), "2:1 3:1 4:1");
	CHECK(!wal_reader_open(&node, "/nowhere", &err) && err.cause == CAUSE_MISSING);
}

/* Damage near the start shows whether that part was read. */
static void test_the_end_is_found_without_the_start(void)
{
	struct made_wal wal = made_new(1, CLUSTER);
	struct wal_entry entry;

	for (int i = 0; i < 600; i++)
		made_entry(&wal, 1, put("k", text(arena_printf(made(), "%0*d", 2000 + i, i))));
	made_commit(&wal, 590);
	made_entries(&wal, 2, 598, 599);
	made_commit(&wal, 598);
	flip_bit(wal.path, 5000, 1);
	for (uint64_t index = 598; index > 300; index -= 33) {
		scoped(wal_reader) struct wal_reader *reader = made_open(&wal);
		reader->source.seek(&reader->source, index);
		CHECK_INT(wal_reader_skip_to(reader, index, NO_ERR), 0);
		const char *got = rest(reader);
		CHECK_INT(strtoull(got, NULL, 10), index);
		CHECK(text_ends(got, "598:2") && wal_reader_pending(reader, 599, &entry));
		CHECK_INT(wal_reader_last_pending(reader), 599);
	}
	scoped(wal_reader) struct wal_reader *reader = made_open(&wal);
	CHECK_INT(wal_reader_skip_to(reader, 2, NO_ERR), 0);
	CHECK_HAS(rest(reader), "!");
}

TESTS(TEST(test_the_end_is_found_without_the_start), TEST(test_only_what_is_committed),
      TEST(test_an_entry_replaces_all_after_it), TEST(test_deposed_leader),
      TEST(test_its_own_snapshot_drops_nothing), TEST(test_lost_file_or_end_of_file),
      TEST(test_torn_end_is_read_again), TEST(test_damage_is_no_end),
      TEST(test_zeros_are_no_end_if_records_follow), TEST(test_no_bit_makes_a_wrong_entry),
      TEST(test_a_committed_entry_never_changes), TEST(test_purged_while_paused),
      TEST(test_replaced_while_followed), TEST(test_seek_with_large_entries_on_a_node))
