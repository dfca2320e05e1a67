/*
 * test_quota_watch: when a snapshot is given up.  e2e/save-slow-link.bats has a real etcd.
 */
#include "base/test/check.h"
#include "cluster/quota_watch.h"

static void test_risk(void)
{
	static const struct {
		struct quota_sample before, now;
		bool gives_up;
	} cases[] = {
		{ { 1490, 1490, 10 }, { 1500, 1500, 20 }, true },
		/* It is far from the quota, and the writes may yet calm down. */
		{ { 1000, 1000, 10 }, { 1010, 1010, 20 }, false },
		/* It is far from the quota, but the next look would be too late. */
		{ { 1000, 1000, 10 }, { 1300, 1300, 20 }, true },
		/* A full database must get its backup if it is quiet, or if the link is fast. */
		{ { 1590, 1590, 10 }, { 1590, 1590, 20 }, false },
		{ { 1550, 1550, 10 }, { 1552, 1552, 200 }, false },
		/* The stream has only just begun, so only the next look counts. */
		{ { 1550, 1550, 0 }, { 1552, 1552, 1 }, false },
		{ { 1550, 1550, 0 }, { 1580, 1580, 1 }, true },
		/* Free pages take the writes, until they run out or do not fit. */
		{ { 1590, 500, 10 }, { 1590, 510, 20 }, false },
		{ { 1590, 1490, 10 }, { 1590, 1500, 20 }, true },
		{ { 1580, 500, 10 }, { 1590, 510, 20 }, true },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CHECK_INT(quota_is_at_risk(1600, 1000, cases[i].before, cases[i].now),
			  cases[i].gives_up);
}

TESTS(TEST(test_risk))
