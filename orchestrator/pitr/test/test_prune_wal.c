/*
 * test_prune_wal: which segments and bases stay.  Times are hours; there is a segment for each
 * hour.
 */
#include "base/test/check.h"
#include "pitr/prune_wal.h"

enum { HOUR = 3600, HOURS = 10, SNAPSHOTS = 4 };

/* The snapshots are of the hours 9, 6, 3 and 0.  In the texts, K is kept and . goes. */
static void check_prune(const char *by_rules, unsigned keep_hours, uint64_t second_chain,
			const char *snapshots, const char *wal)
{
	scoped(catalog) struct catalog catalog = { .arena = arena_new(), .count = SNAPSHOTS };
	const struct retention_span keep = { .hours = keep_hours };
	struct retention_verdict verdicts[SNAPSHOTS] = { { false, "" } };
	struct wal_segment segments[HOURS + 1];
	const struct wal_archive archive = { .segments = segments, .count = HOURS + 1 };
	char kept[SNAPSHOTS + 1] = "", stays[HOURS + 1] = "";
	bool goes[HOURS + 1] = { false };

	for (uint64_t h = 0; h < HOURS; h++)
		segments[h] =
			(struct wal_segment){ .cluster_id = 1,
					      .chain = h >= second_chain ? second_chain * HOUR : 0,
					      .first = h + 1,
					      .last = h + 2,
					      .since = h * HOUR,
					      .until = h * HOUR + HOUR / 2 };
	segments[HOURS] = (struct wal_segment){ .cluster_id = 2, .first = 1, .last = 2 };
	catalog.entries = arena_alloc(catalog.arena, SNAPSHOTS * sizeof(*catalog.entries));
	for (size_t i = 0; i < SNAPSHOTS; i++) {
		catalog.entries[i].metadata.cluster.id = 1;
		catalog.entries[i].metadata.taken_at = (9 - 3 * i) * HOUR;
		verdicts[i].keep = by_rules[i] == 'K';
	}
	if (keep_hours)
		prune_wal_keep_bases(&archive, &catalog, &keep, verdicts);
	prune_wal_decide(&archive, &catalog, keep_hours ? &keep : NULL, verdicts, goes);
	for (size_t i = 0; i < SNAPSHOTS; i++)
		kept[i] = verdicts[i].keep ? 'K' : '.';
	for (size_t h = 0; h < HOURS; h++)
		stays[h] = goes[h] ? '.' : 'K';
	CHECK_STR(kept, snapshots);
	CHECK_STR(stays, wal);
	CHECK(!goes[HOURS]); /* of another cluster */
}

static void test_wal_goes_with_its_base(void)
{
	check_prune("K...", 0, HOURS, "K...", ".........K");
	check_prune("K.K.", 0, HOURS, "K.K.", "...KKKKKKK");
}

static void test_base_stays_for_its_wal(void)
{
	/* that of hour 6 stays, too, or the one of hour 3 would be the base for ever */
	check_prune("K...", 4, HOURS, "KKK.", "...KKKKKKK");
	check_prune("K...", 3, HOURS, "KK..", "......KKKK");
}

static void test_old_snapshot_stays_without_wal(void)
{
	check_prune("K..K", 2, HOURS, "KK.K", "......KKKK");
}

static void test_each_chain_keeps_a_base(void)
{
	check_prune("K...", 5, 6, "KKK.", "...KKKKKKK");
	check_prune("K...", 2, 6, "KK..", "......KKKK");
}

TESTS(TEST(test_wal_goes_with_its_base), TEST(test_base_stays_for_its_wal),
      TEST(test_old_snapshot_stays_without_wal), TEST(test_each_chain_keeps_a_base))
