/*
 * test_joined: one WAL out of several members' WALs, and whether it belongs to a snapshot.
 */
#include "wal/test/make_wal.h"

static struct wal_joined *joined(size_t members, const struct made_wal wals[], size_t count)
{
	struct wal_joined *wal = wal_joined_new(members);

	for (size_t i = 0; i < count; i++)
		wal_joined_add_member(wal, made_open(&wals[i]), 0, 0);
	wal_joined_choose(wal, 0);
	return wal;
}

/* The first index, the term of each entry, and how it ends: "3: 1122 complete". */
static const char *rest(struct wal_joined *wal)
{
	static const char *const kinds[] = { "complete", "pending", "broken" };
	struct err err = ERR_INIT;
	struct wal_entry entry;
	const char *all = NULL;

	while (wal_joined_next(wal, &entry, &err) == 1)
		all = arena_printf(made(), "%s%d",
				   all ? all : arena_printf(made(), "%d: ", (int)entry.index),
				   (int)entry.term);
	return arena_join_list(made(), all, " ", kinds[wal_joined_end(wal)->kind]);
}

static const char *all_of(size_t members, const struct made_wal wals[], size_t count)
{
	scoped(wal_joined) struct wal_joined *wal = joined(members, wals, count);

	return rest(wal);
}

/* Three members with the entries 1 and 2. */
static void begin(struct made_wal wals[3])
{
	for (size_t i = 0; i < 3; i++) {
		wals[i] = made_new(i + 1, CLUSTER);
		made_committed(&wals[i], 1, 1, 2);
	}
}

static void test_the_deposed_leaders_gap_is_filled(void)
{
	struct made_wal wals[3];

	begin(wals);
	made_entries(&wals[0], 1, 3, 4);
	made_snapshot(&wals[0], 4, 2);
	made_committed(&wals[0], 2, 5, 7);
	made_committed(&wals[1], 2, 3, 5);
	CHECK_STR(all_of(3, wals, 2), "1: 1122222 complete");

	scoped(wal_joined) struct wal_joined *alone = joined(3, wals, 1);
	CHECK_STR(rest(alone), "1: 11 broken");
	CHECK(wal_joined_end(alone)->index == 2 && wal_joined_end(alone)->resumes == 5);
	wal_joined_seek(alone, 5);
	CHECK_STR(rest(alone), "5: 222 pending");
}

static void test_the_oldest_entry_of_any_member(void)
{
	struct made_wal wals[] = { made_new(1, CLUSTER), made_new(2, CLUSTER) };

	made_committed(&wals[0], 1, 8, 9);
	made_committed(&wals[1], 1, 6, 7);
	CHECK_STR(all_of(2, wals, 2), "6: 1111 complete");
}

static void test_damage(void)
{
	struct made_wal wals[3];

	begin(wals);
	const size_t at = wals[0].size + 20;
	for (size_t i = 0; i < 3; i++)
		made_committed(&wals[i], 1, 3, 4);
	flip_bit(wals[0].path, at, 0);
	CHECK_STR(all_of(3, wals, 3), "1: 1111 complete");

	scoped(wal_joined) struct wal_joined *alone = joined(1, wals, 1);
	CHECK_STR(rest(alone), "1: 11 broken");
	CHECK_HAS(wal_joined_end(alone)->why, wals[0].directory);
}

static void test_the_last_write_needs_a_majority(void)
{
	struct made_wal wals[3];

	begin(wals);
	made_entries(&wals[0], 1, 3, 4);
	made_entries(&wals[2], 1, 3, 3);
	CHECK_STR(all_of(3, wals, 3), "1: 111 complete");
	CHECK_STR(all_of(3, wals, 2), "1: 11 pending");
	CHECK_STR(all_of(1, wals, 1), "1: 1111 complete");
	wals[1] = wals[0];
	CHECK_STR(all_of(3, wals, 2), "1: 11 pending");
}

static void test_a_survivor_keeps_its_whole_log(void)
{
	static const struct {
		size_t read;
		struct wal_outage outage;
		const char *want;
	} rows[] = {
		{ 1, { CLUSTER, 0, 0, 1 }, "1: 1111 pending" },
		{ 1, { CLUSTER, 1, 4, 1 }, "1: 1111 complete" },
		{ 1, { CLUSTER, 2, 5, 1 }, "1: 1111 pending" },
		/* a later leader has overruled them */
		{ 1, { CLUSTER, 1, 3, 2 }, "1: 11 pending" },
		{ 3, { CLUSTER, 0, 0, 1 }, "1: 11 complete" }, /* most are known to lack them */
		{ 1, { CLUSTER + 1, 1, 2, 1 }, "1: 11 pending" },
	};
	struct made_wal wals[3];

	begin(wals);
	made_entries(&wals[0], 1, 3, 4);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		scoped(wal_joined) struct wal_joined *wal = joined(3, wals, rows[i].read);
		wal_joined_set_outage(wal, rows[i].outage);
		CHECK_STR(rest(wal), rows[i].want);
	}
}

static void test_the_end_needs_a_majority(void)
{
	struct made_wal wals[3];

	begin(wals);
	CHECK_STR(all_of(3, wals, 2), "1: 11 complete");
	CHECK_STR(all_of(3, wals, 1), "1: 11 pending");
}

/* kubeadm's first member has the same ids again when it starts empty. */
static void test_an_emptied_member_hides_no_damage(void)
{
	struct made_wal wals[] = { made_new(1, CLUSTER), made_new(1, CLUSTER) };

	made_committed(&wals[0], 1, 1, 5);
	const size_t at = wals[0].size + 20;
	made_committed(&wals[0], 1, 6, 7);
	flip_bit(wals[0].path, at, 0);
	made_committed(&wals[1], 1, 1, 2);
	CHECK_STR(all_of(1, wals, 2), "1: 11111 broken");
}

static void test_members_that_joined_count(void)
{
	struct made_wal wal = made_new(1, CLUSTER);

	for (uint64_t id = 1; id <= 2; id++)
		made_record(
			&wal, WAL_ENTRY,
			JOIN(number(1, 1), number(2, 1), number(3, id), bytes(4, number(3, id))));
	made_commit(&wal, 2);
	made_entries(&wal, 1, 3, 3);
	CHECK_STR(all_of(1, &wal, 1), "1: 11 pending");
}

/*
 * Figure 8 of the Raft paper: the rival may still be elected, unless the others have a newer entry.
 */
static void test_a_majority_with_a_newer_rival(void)
{
	struct made_wal wals[3];

	begin(wals);
	made_entries(&wals[0], 2, 3, 3);
	made_entries(&wals[1], 2, 3, 3);
	made_entries(&wals[2], 3, 3, 3);
	CHECK_STR(all_of(3, wals, 3), "1: 11 complete");
	made_entries(&wals[0], 4, 4, 4);
	made_entries(&wals[1], 4, 4, 4);
	CHECK_STR(all_of(3, wals, 3), "1: 1124 complete");
}

static void test_a_database_proves_the_last_write(void)
{
	static const struct {
		uint64_t index, term;
		const char *want;
	} cases[] = { { 3, 1, "1: 111 pending" },
		      { 3, 2, "1: 11 broken" },
		      { 9, 1, "1: 11 broken" } };
	struct made_wal wals[3];

	begin(wals);
	made_entries(&wals[0], 1, 3, 4);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(wal_joined) struct wal_joined *wal = wal_joined_new(3);
		wal_joined_add_member(wal, made_open(&wals[0]), cases[i].index, cases[i].term);
		wal_joined_choose(wal, 0);
		CHECK_STR(rest(wal), cases[i].want);
	}
}

static void test_timelines_are_not_mixed(void)
{
	struct made_wal wals[] = { made_new(1, CLUSTER), made_new(2, CLUSTER + 1),
				   made_new(1, CLUSTER) };

	made_committed(&wals[0], 1, 1, 2);
	made_committed(&wals[1], 1, 1, 4);
	made_entries(&wals[2], 1, 1, 1);
	made_entry(&wals[2], 1, put("other", text("v")));
	made_committed(&wals[2], 1, 3, 4);
	CHECK_STR(all_of(1, wals, 3), "1: 11 complete");
}

/* What follows the snapshot, or "foreign", or "missing". */
static const char *follow(const struct made_wal wals[], size_t count, uint64_t cluster_id,
			  uint64_t index, uint64_t term, const char *newest_key)
{
	scoped(wal_joined) struct wal_joined *wal = joined(3, wals, count);
	scoped(made_base) struct made_base base;
	struct err err = ERR_INIT;

	base_make(&base, index, term, newest_key);
	if (!wal_joined_follow(wal, &base.db, &base.info, cluster_id, &err))
		return rest(wal);
	CHECK_INT(err.code, ERR_UNSAFE);
	return err.cause == CAUSE_MISSING ? "missing" : "foreign";
}

static void test_a_snapshot_needs_its_own_wal(void)
{
	struct made_wal wal = made_new(1, CLUSTER);

	made_committed(&wal, 1, 1, 4);
	made_entries(&wal, 1, 5, 5);
	CHECK_STR(follow(&wal, 1, CLUSTER, 3, 1, "k2"), "4: 1 pending");
	CHECK_STR(follow(&wal, 1, 0, 3, 1, "k3"), "4: 1 pending");
	CHECK_STR(follow(&wal, 1, CLUSTER, 5, 1, "k5"), "pending");
	CHECK_STR(follow(&wal, 1, CLUSTER + 1, 3, 1, "k3"), "foreign");
	CHECK_STR(follow(&wal, 1, CLUSTER, 3, 2, "k3"), "foreign");
	CHECK_STR(follow(&wal, 1, CLUSTER, 3, 1, "k4"), "foreign");
	CHECK_STR(follow(&wal, 1, CLUSTER, 6, 1, "k6"), "missing");
}

static void test_a_wal_that_begins_after_the_snapshot(void)
{
	struct made_wal wal = made_new(1, CLUSTER);

	made_committed(&wal, 1, 5, 6);
	CHECK_STR(follow(&wal, 1, CLUSTER, 3, 1, "k3"), "missing");
	CHECK_STR(follow(&wal, 1, CLUSTER, 4, 1, "k4"), "5: 11 pending");
	CHECK_STR(follow(&wal, 1, 0, 4, 1, "k4"), "foreign");
}

static void test_the_wal_before_a_restore_is_found(void)
{
	for (uint64_t new_id = CLUSTER; new_id <= CLUSTER + 1; new_id++) {
		struct made_wal wals[] = { made_new(1, new_id), made_new(1, CLUSTER) };
		while (wals[0].last < 9)
			made_entry(&wals[0], 1, put("new", text("v")));
		made_commit(&wals[0], 9);
		made_committed(&wals[1], 1, 1, 4);
		CHECK_STR(follow(wals, 2, 0, 3, 1, "k3"), "4: 1 pending");
	}
}

/* A store with the entries 1 to 9, which it marks by a time. */
struct marking_store {
	struct wal_source source, *inner;
};

static void marking_seek(struct wal_source *source, uint64_t index)
{
	struct wal_source *inner = ((struct marking_store *)source)->inner;

	inner->seek(inner, index);
}

static int marking_next(struct wal_source *source, struct wal_entry *out, struct err *err)
{
	struct wal_source *inner = ((struct marking_store *)source)->inner;
	const int got = inner->next(inner, out, err);

	out->seen_ms = 1;
	return got;
}

static void marking_free(struct wal_source *source)
{
	struct wal_source *inner = ((struct marking_store *)source)->inner;

	inner->free(inner);
}

/* For each entry, whether the member or the store has given it; then "!" if the two differ. */
static const char *origins(struct wal_range member, uint64_t term, struct wal_range store_first)
{
	struct made_wal wals[] = { made_new(1, CLUSTER), made_new(2, CLUSTER) };
	struct marking_store store = { { "store", marking_seek, marking_next, marking_free },
				       NULL };
	struct err err = ERR_INIT;
	struct wal_entry entry;
	const char *all = "";

	made_committed(&wals[0], term, member.first, member.last);
	made_committed(&wals[1], 1, 1, 9);
	store.inner = &made_open(&wals[1])->source;
	scoped(wal_joined) struct wal_joined *wal = joined(1, wals, 1);
	wal_joined_add(wal, &store.source, CLUSTER);
	wal_joined_prefer_store(wal, store_first);
	wal_joined_seek(wal, 1);
	while (wal_joined_next(wal, &entry, &err) == 1)
		all = arena_printf(made(), "%s%c", all, entry.seen_ms ? 's' : 'm');
	return arena_printf(made(), "%s%s", all, wal_joined_store_differs(wal) ? "!" : "");
}

static void test_members_come_before_the_store(void)
{
	static const struct {
		struct wal_range member;
		uint64_t term;
		struct wal_range store_first;
		const char *origins;
	} cases[] = {
		{ { 1, 10 }, 1, { 0, 0 }, "mmmmmmmmmm" },  { { 1, 5 }, 1, { 0, 0 }, "mmmmmssss" },
		{ { 4, 10 }, 1, { 0, 0 }, "ssssmmmmmm" },  { { 1, 10 }, 1, { 4, 6 }, "mmmsssmmmm" },
		{ { 1, 10 }, 1, { 8, 20 }, "mmmmmmmssm" }, { { 1, 5 }, 2, { 4, 6 }, "mmmmm!" },
		{ { 1, 5 }, 2, { 1, 20 }, "sssssssss" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CHECK_STR(origins(cases[i].member, cases[i].term, cases[i].store_first),
			  cases[i].origins);
}

TESTS(TEST(test_members_come_before_the_store), TEST(test_the_deposed_leaders_gap_is_filled),
      TEST(test_the_oldest_entry_of_any_member), TEST(test_damage),
      TEST(test_a_survivor_keeps_its_whole_log), TEST(test_the_last_write_needs_a_majority),
      TEST(test_the_end_needs_a_majority), TEST(test_an_emptied_member_hides_no_damage),
      TEST(test_members_that_joined_count), TEST(test_a_majority_with_a_newer_rival),
      TEST(test_a_database_proves_the_last_write), TEST(test_timelines_are_not_mixed),
      TEST(test_a_snapshot_needs_its_own_wal), TEST(test_a_wal_that_begins_after_the_snapshot),
      TEST(test_the_wal_before_a_restore_is_found))
