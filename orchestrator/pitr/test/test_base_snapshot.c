/*
 * test_base_snapshot: which timeline and which base snapshot a target gets.  Times are seconds.
 *
 * Timeline A serves until 300, when a restore begins B.  At 500 a rollback returns to A, and no
 * snapshot is taken.  At 700 another restore begins C, whose revisions overlap those of B.
 */
#include "base/test/check.h"
#include "pitr/sources.h"

enum { A = 0xa, B = 0xb, C = 0xc, NO_SNAPSHOT = 0xd, STRANGER = 0xe };

#define LAST                   \
	{                      \
		TARGET_LAST, 0 \
	}
#define TIME(s)                         \
	{                               \
		TARGET_TIME, 1000 * (s) \
	}
#define REVISION(r)                \
	{                          \
		TARGET_REVISION, r \
	}
#define SNAPSHOT(name_, timeline, time, revision_, ...)                                    \
	{                                                                                  \
		.name = name_, .metadata.cluster.id = timeline, .metadata.taken_at = time, \
		.metadata.revision = revision_, __VA_ARGS__                                \
	}
#define SIGNED .metadata.signer.ca = "ca"

static struct catalog_entry entries[] = {
	SNAPSHOT("c", C, 710, 1100, SIGNED),
	SNAPSHOT("b", B, 310, 1000, SIGNED),
	SNAPSHOT("unsigned", A, 260, 26, .state = CATALOG_OK),
	SNAPSHOT("degraded", A, 250, 25, SIGNED, .metadata.degraded = "no leader"),
	SNAPSHOT("incomplete", A, 240, 24, SIGNED, .state = CATALOG_MISSING),
	SNAPSHOT("a2", A, 200, 20, SIGNED),
	SNAPSHOT("a1", A, 100, 10, SIGNED),
};
static const struct catalog catalog = { .entries = entries,
					.count = sizeof(entries) / sizeof(entries[0]) };

static struct wal_segment segments[] = {
	{ .cluster_id = A, .until = 290 },
	{ .cluster_id = A, .since = 505, .until = 690 },
	{ .cluster_id = B, .until = 490 },
	{ .cluster_id = STRANGER, .until = 900 },
};

static void test_base_and_timeline(void)
{
	static const struct {
		const char *latest; /* the store has no later snapshot yet */
		struct recovery_target target;
		bool has_archive;
		uint64_t present;
		struct sighting on_nodes;
		uint64_t timeline;
		const char *base; /* "": that timeline has none */
	} cases[] = {
		{ "c", LAST, .timeline = C, "c" },
		{ "c", LAST, true, .timeline = C, "c" },
		{ "c", TIME(100), .timeline = 0, "" }, /* a1 may have all of that second */
		{ "c", TIME(101), .timeline = A, "a1" },
		{ "c", TIME(280), .timeline = A, "a2" },
		{ "c", TIME(400), true, .timeline = B, "b" },
		{ "c", TIME(800), true, .timeline = C, "c" },
		{ "c", REVISION(9), .timeline = 0, "" },
		{ "c", REVISION(19), .timeline = A, "a1" },
		{ "c", REVISION(20), .timeline = A, "a2" },
		{ "c", REVISION(999), true, C, .timeline = A, "a2" },
		{ "c", REVISION(1050), true, C, .timeline = B, "b" },
		/* after the rollback */
		{ "b", LAST, false, A, .timeline = A, "a2" },
		{ "b", LAST, true, .timeline = A, "a2" },
		{ "b", LAST, .timeline = B, "b" },
		{ "c", TIME(600), true, C, .timeline = A, "a2" },
		{ "c", TIME(600), false, C, { A, 599000 }, A, "a2" },
		{ "c", TIME(400), false, C, { A, 299000 }, B, "b" },
		/* a restore has saved no snapshot, or not yet at that time */
		{ "c", LAST, true, NO_SNAPSHOT, .timeline = NO_SNAPSHOT, "" },
		{ "c", TIME(800), true, 0, { NO_SNAPSHOT, 799000 }, NO_SNAPSHOT, "" },
		{ "c", TIME(305), false, 0, { B, 304000 }, B, "" },
		/* if the latest is not signed, no other has to be */
		{ "unsigned", LAST, .timeline = A, "unsigned" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct wal_archive archive = {
			.segments = segments,
			.count = cases[i].has_archive ? sizeof(segments) / sizeof(segments[0]) : 0
		};
		const struct timeline_evidence evidence = { &archive, cases[i].present,
							    cases[i].on_nodes };
		const struct catalog_entry *latest = entries;
		while (strcmp(latest->name, cases[i].latest) != 0)
			latest++;
		const struct base_candidates candidates = base_candidates_from(&catalog, latest);
		const uint64_t timeline = timeline_choose(candidates, &evidence, cases[i].target);
		const struct catalog_entry *base =
			base_snapshot_choose(candidates, cases[i].target, timeline);
		scoped(mem) char *got =
			mem_printf("%zu: %x %s", i, (unsigned)timeline, base ? base->name : "");
		scoped(mem) char *want =
			mem_printf("%zu: %x %s", i, (unsigned)cases[i].timeline, cases[i].base);
		CHECK_STR(got, want);
	}
}

/* In `want`, "!" follows a snapshot whose timeline is known to have had the revision. */
static void check_revision(struct catalog store, uint64_t revision, const char *want)
{
	scoped(buf) struct buf got = BUF_INIT(100);
	struct revision_base bases[REVISION_BASES_MAX];
	const size_t count = base_snapshots_for_revision(
		base_candidates_from(&store, store.entries), revision, bases);

	for (size_t i = 0; i < count; i++)
		buf_addf(&got, "%s%s%s", i ? " " : "", bases[i].entry->name,
			 bases[i].had_it ? "!" : "");
	CHECK_STR(buf_str(&got), want);
}

static void test_revision_in_several_timelines(void)
{
	static struct catalog_entry reverted[] = { SNAPSHOT("after", A, 300, 70, SIGNED),
						   SNAPSHOT("before", A, 200, 100, SIGNED),
						   SNAPSHOT("first", A, 100, 10, SIGNED) };
	static struct catalog_entry one_save[] = {
		SNAPSHOT("slow", A, 101, 19, .metadata.set = "s"),
		SNAPSHOT("fast", A, 100, 20, .metadata.set = "s")
	};
	const struct catalog vm = { .entries = reverted, .count = 3 };

	check_revision(catalog, 9, "");
	check_revision(catalog, 15, "a1!");
	check_revision(catalog, 20, "a2!");
	check_revision(catalog, 999, "a2");
	check_revision(catalog, 1000, "b! a2");
	check_revision(catalog, 1200, "c b a2");
	check_revision(vm, 50, "first!");
	check_revision(vm, 90, "after first!");
	check_revision(vm, 110, "after before");
	check_revision((struct catalog){ .entries = one_save, .count = 2 }, 30, "slow");
}

static void test_oldest(void)
{
	const struct base_candidates all = base_candidates_from(&catalog, entries);

	CHECK_STR(base_snapshot_oldest(all, 0)->name, "a1");
	CHECK_STR(base_snapshot_oldest(all, B)->name, "b");
	CHECK(!base_snapshot_oldest(all, NO_SNAPSHOT));
}

/* Segment N has the entries 100 N to 100 (N + 1), of ten minutes.  The base is at entry 150. */
static void test_entries_near_the_target(void)
{
	static const struct {
		struct recovery_target target;
		bool is_live;
		struct wal_range want;
	} cases[] = {
		{ LAST, true, { 900, 1000 } },          { LAST, false, { 800, 1000 } },
		{ TIME(3100), true, { 400, 700 } },     { TIME(9000), true, { 800, 1000 } },
		{ REVISION(550), true, { 400, 1000 } }, { REVISION(5000), true, { 800, 1000 } },
	};
	const struct etcd_db_info base = { .consistent_index = 150, .revision = 50 };
	struct wal_segment list[10];
	const struct wal_archive archive = { .segments = list, .count = 10 };

	for (uint64_t i = 0; i < 10; i++)
		list[i] =
			(struct wal_segment){ A, 0, 100 * i, 100 * (i + 1), 600 * i, 600 * (i + 1),
					      0 };
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct wal_range got =
			sources_near_target(&archive, A, &base, cases[i].target, cases[i].is_live);
		CHECK_INT(got.first, cases[i].want.first);
		CHECK_INT(got.last, cases[i].want.last);
	}
	CHECK_INT(sources_near_target(&archive, B, &base, cases[0].target, false).last, 0);
}

TESTS(TEST(test_entries_near_the_target), TEST(test_base_and_timeline),
      TEST(test_revision_in_several_timelines), TEST(test_oldest))
