/*
 * test_premises: which changes make a plan out of date.  e2e/late-answer.bats has the commands.
 */
#include "base/test/check.h"
#include "cluster/premises.h"

#define SERVES(cluster, member) .cluster_id = (cluster), .member_id = (member), .serves = true
#define DOWN(cluster, member) .cluster_id = (cluster), .member_id = (member)
#define RAN(run) .runs = { run }, .run_count = 1

static void test_compare(void)
{
	static const struct {
		struct host_premises before, now;
		bool other_served;
		const char *difference;
	} cases[] = {
		{ { SERVES(7, 1), RAN("a") }, { SERVES(7, 1), RAN("a") }, true, NULL },
		{ { DOWN(7, 1) }, { DOWN(7, 1) }, false, NULL },
		/* one member restarts; the data gets worse; an old run is cleaned */
		{ { DOWN(7, 1) }, { SERVES(7, 1) }, true, NULL },
		{ { SERVES(7, 1) }, { DOWN(0, 0) }, false, NULL },
		{ { RAN("a") }, { .run_count = 0 }, true, NULL },
		/* a member without data starts empty */
		{ { DOWN(0, 0) }, { DOWN(8, 1) }, false, NULL },

		{ { DOWN(7, 1) }, { SERVES(7, 1) }, false, "etcd on cp-2 did not serve then" },
		{ { DOWN(0, 0) }, { SERVES(8, 1) }, false, "etcd on cp-2 did not serve then" },
		{ { SERVES(7, 1) }, { SERVES(8, 1) }, true, "cluster 7...cluster 8" },
		{ { DOWN(7, 1) }, { DOWN(8, 2) }, false, "cluster 7...cluster 8" },
		{ { DOWN(7, 1) }, { SERVES(7, 2) }, true, "member 1...member 2" },
		{ { RAN("a") }, { RAN("b") }, true, "run b has worked on cp-2" },
		{ { RAN("a") }, { RAN("a"), .locked_by = "b" }, true, "run b has locked cp-2" },
		{ { .locked_by = "b" }, { RAN("b") }, true, "run b has worked on cp-2" },
		{ { .locked_by = "b" }, { .locked_by = "b" }, true, NULL },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct host_premises other = { "cp-1", .serves = cases[i].other_served };
		const struct host_premises before[] = { other, cases[i].before };
		struct host_premises now[] = { other, cases[i].now };
		struct err err = ERR_INIT;
		now[1].name = "cp-2";
		CHECK_INT(premises_compare(before, now, 2, &err), cases[i].difference ? -1 : 0);
		if (!cases[i].difference)
			continue;
		CHECK_ERR(err, ERR_UNSAFE, cases[i].difference);
		CHECK_INT(err.cause, CAUSE_OUTDATED);
	}
}

TESTS(TEST(test_compare))
