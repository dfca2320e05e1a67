/*
 * test_fleet: all hosts of a fleet are worked on at the same time.
 */
#include "base/clock.h"
#include "base/test/check.h"
#include "node/fleet.h"
#include "node/node_local.h"

#include <stdlib.h>
#include <unistd.h>

struct meeting {
	size_t expected;
	_Atomic size_t arrived;
	uint64_t deadline;
};

static int wait_for_all(struct node *node, void *arg, struct err *err)
{
	struct meeting *meeting = arg;

	(void)node;
	for (meeting->arrived++; meeting->arrived < meeting->expected; usleep(1000))
		if (now_ms() > meeting->deadline)
			return err_set(err, ERR_TIMEOUT, "%zu hosts at once", meeting->arrived);
	return 0;
}

static void check_all_meet(size_t count)
{
	struct node nodes[FLEET_MAX];
	struct meeting meeting = { .expected = count, .deadline = deadline_in(30 * 1000) };
	struct err err = ERR_INIT;

	for (size_t i = 0; i < count; i++)
		node_local_init(&nodes[i], "host");
	struct fleet *fleet = fleet_new(nodes, count);
	fleet_run(fleet, wait_for_all, &meeting, NULL, &err);
	CHECK_STR(err.text, "");
	fleet_free(fleet);
}

static void test_a_large_fleet_after_a_small_one(void)
{
	unsetenv("UV_THREADPOOL_SIZE");
	check_all_meet(1);
	check_all_meet(FLEET_MAX);
}

TESTS(TEST(test_a_large_fleet_after_a_small_one))
