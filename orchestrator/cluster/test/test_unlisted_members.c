/*
 * test_unlisted_members: which members of a database the cluster does not list, and which upgrades
 * of etcd are safe.
 */
#include "base/test/check.h"
#include "cluster/unlisted_members.h"

static void test_members(void)
{
	static const struct etcd_members in_database = {
		.list = { { .id = 1, .name = "cp-1", .peer_urls = "https://10.0.0.1:2380" },
			  { .id = 9, .name = "cp-1", .peer_urls = "https://10.0.0.1:2380" } },
		.count = 2
	};
	/* the second one is the first before it was added again */
	struct member listed[] = { { .id = 1 }, { .id = 2 } };
	scoped(arena) struct arena *arena = arena_new();

	CHECK_STR(unlisted_members(arena, &in_database, listed, 2, "3.5.24-0"),
		  "cp-1 (https://10.0.0.1:2380)");
	CHECK_STR(unlisted_members(arena, &in_database, listed, 2, "3.6.5"), NULL);
	CHECK_STR(unlisted_members(arena, &in_database, listed, 0, "3.5.24"), NULL);
	listed[1].id = 0; /* it may be that one */
	CHECK_STR(unlisted_members(arena, &in_database, listed, 2, "3.5.24"), NULL);
}

static void test_versions(void)
{
	static const struct {
		const char *version, *advice; /* NULL: none */
	} cases[] = { { "3.5.25", "upgrade to 3.5.26" },
		      { "3.5.26", NULL },
		      { "3.6.0", NULL },
		      { "3.7.0-0", "upgrade to 3.7.4 or later" },
		      { "3.7.4", NULL },
		      { "3.50.1", NULL },
		      { "3.5", NULL },
		      { NULL, NULL } };
	scoped(arena) struct arena *arena = arena_new();

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const char *got = unlisted_version_advice(arena, cases[i].version, false);
		CHECK_INT(got != NULL, cases[i].advice != NULL);
		if (got && cases[i].advice)
			CHECK_HAS(got, cases[i].advice);
	}
	/* it has started, so its log is no problem */
	CHECK_STR(unlisted_version_advice(arena, "3.7.0", true), NULL);
}

TESTS(TEST(test_members), TEST(test_versions))
