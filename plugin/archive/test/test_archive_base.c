/*
 * test_archive_base: when the archive needs a new base snapshot, and when it may take one.
 */
#include "base/test/check.h"
#include "plugin/archive/archive.h"

static void test_recipients_of_chain(void)
{
	static const struct {
		struct wal_state state;
		const char *before, *first, *second; /* snapshots; the first begins the chain */
		bool continues;
	} cases[] = {
		{ { .chain = 100, .recipients = "ours" }, "old", "ours", "other", true },
		/* a save has the new recipients already, but the chain has the old ones */
		{ { .chain = 100, .recipients = "old" }, "old", "old", "ours", false },
		/* it was killed between the new base and its first segment */
		{ { .chain = 200, .recipients = "ours" }, "old", "old", "ours", false },
		{ { .exists = false }, "old", "ours", "ours", true },
		{ { .exists = false }, "ours", "old", "ours", false },
		/* an earlier version has recorded nothing */
		{ { .exists = false }, NULL, NULL, NULL, true },
	};
	const struct wal_segment segment = { .cluster_id = 7, .chain = 100 };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const char *const recipients[] = { cases[i].second, cases[i].first,
						   cases[i].before };
		struct catalog_entry entries[3];
		for (size_t k = 0; k < 3; k++)
			entries[k] =
				(struct catalog_entry){ .metadata = { .cluster.id = 7,
								      .taken_at = 201 - 100 * k,
								      .recipients =
									      recipients[k] } };
		const struct catalog catalog = { .entries = entries, .count = 3 };
		CHECK_INT(archive_chain_has_recipients(&cases[i].state, &catalog, &segment, "ours"),
			  cases[i].continues);
	}
}

static void test_hold(void)
{
	static const uint64_t seconds[] = { 0, 30, 120, 480, 1800, 1800 };

	for (unsigned i = 0; i < sizeof(seconds) / sizeof(seconds[0]); i++)
		CHECK_INT(archive_hold_ms(i), seconds[i] * 1000);
	CHECK_INT(archive_hold_ms(1000), 1800 * 1000);
}

static void test_limit_is_for_one_wal(void)
{
	static const struct {
		uint64_t cluster_id, member_id;
		int result;
	} cases[] = { { 1, 1, -1 }, { 2, 1, 0 }, { 1, 2, 0 } };
	const uint64_t now = now_ms();
	struct archive a = { .bases = {
				     { 1, 1, now }, { 2, 1, now }, { 1, 1, now }, { 1, 1, now } } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		a.cluster_id = cases[i].cluster_id;
		a.member_id = cases[i].member_id;
		CHECK_INT(archive_may_save(&a, NO_ERR), cases[i].result);
	}
}

TESTS(TEST(test_recipients_of_chain), TEST(test_limit_is_for_one_wal), TEST(test_hold))
