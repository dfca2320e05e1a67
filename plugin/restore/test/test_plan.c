/*
 * test_plan: what a plan says of the cluster and the snapshot.
 */
#include "base/test/check.h"
#include "plugin/restore/plan.h"

#include <string.h>

/* A restore bumps all revisions by a million: these are no changes that somebody made. */
static void test_changes(void)
{
	static const struct earlier_bump bumps[] = { { 2000150, 1000070 }, { 100, 1000050 } };

	CHECK_INT(plan_count_changes(100, 140, NULL, 0), 40);
	/*
	 * 20 since the newest restore, whose snapshot was taken 50 after the one that is restored
	 * now
	 */
	CHECK_INT(plan_count_changes(2000100, 3000240, bumps, 1), 70);
	/* two of them since the snapshot */
	CHECK_INT(plan_count_changes(100, 3000240, bumps, 2), 20 + 2000150 - 1000150);
	/* one that was rolled back, and one before the snapshot */
	CHECK_INT(plan_count_changes(1000200, 1000260, bumps, 2), 60);
	CHECK_INT(plan_count_changes(200, 100, bumps, 0), 0);
}

/* A file of `etcdctl snapshot save` has no metadata: its objects tell whose it is. */
static void test_objects(void)
{
	static const char *names[] = { "cp-1", "worker-1" };
	struct side_effects snapshot = { .nodes = { names, 2, 2, false } };
	struct cluster now = { .count = 1, .members = { { .node = "10.0.0.1", .name = "cp-1" } } };
	struct plan_settings settings = { .ignores_origin = false };
	struct err err = ERR_INIT;

	CHECK_INT(plan_check_objects(&settings, &snapshot, &now, NULL, NULL, &err), 0);
	now.members[0].name = "other-1";
	CHECK_INT(plan_check_objects(&settings, &snapshot, &now, NULL, NULL, &err), -1);
	CHECK_ERR(err, ERR_UNSAFE, "its nodes are cp-1, worker-1");
	/* the CA counts more than names, which two clusters may share */
	memcpy(snapshot.cluster_ca, "aa11", 5);
	CHECK_INT(plan_check_objects(&settings, &snapshot, &now, "aa11", NULL, &err), 0);
	now.members[0].name = "cp-1";
	CHECK_INT(plan_check_objects(&settings, &snapshot, &now, "bb22", NULL, &err), -1);
	CHECK_HAS(err.text, "its CA is aa11");
	/* this cluster got a new CA since; another one may have the same names */
	memcpy(snapshot.uid, "1-2", 4);
	CHECK_INT(plan_check_objects(&settings, &snapshot, &now, "bb22", "1-2", &err), 0);
	CHECK_INT(plan_check_objects(&settings, &snapshot, &now, NULL, "3-4", &err), -1);
	CHECK_HAS(err.text, "has the uid 1-2");
	now.members[0].name = "other-1";
	CHECK_INT(plan_check_objects(&settings, &snapshot, &now, NULL, "1-2", &err), -1);
	CHECK_HAS(err.text, "its nodes are cp-1, worker-1");
	settings.ignores_origin = true;
	CHECK_INT(plan_check_objects(&settings, &snapshot, &now, "bb22", NULL, &err), 0);
}

TESTS(TEST(test_changes), TEST(test_objects))
