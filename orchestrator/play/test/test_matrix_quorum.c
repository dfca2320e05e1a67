/* test_matrix_quorum: the fault matrices of playbooks/repair-quorum.yaml, and what it refuses. */
#include "base/test/check.h"
#include "base/yaml.h"
#include "fake_clock.h"
#include "fake_data.h"
#include "matrix.h"
#include "matrix_run.h"

#include <stdlib.h>

static void test_faults(void)
{
	struct matrix all[] = {
		{ "repair-quorum", .nodes = 1, .stride = 3, .again = 12 },
		{ "repair-quorum", .nodes = 1, .undo = true, .wal_dir = true, .stride = 7 },
		{ "repair-quorum", .nodes = 2, .layout = FAKE_UNITS | FAKE_SPLIT, .stride = 100 },
		{ "repair-quorum", .nodes = 2, .layout = FAKE_UNITS | FAKE_SPLIT, .undo = true,
		  .stride = 100 },
	};
	size_t cases = 0;

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
		all[i].survivor = all[i].down = true;
		all[i].stride = getenv("LONG") ? 1 : all[i].stride;
		if (matrix_is_wanted(all[i].nodes == 1 ? 1 : FAKE_NODES_MAX))
			CHECK_INT(matrix_play(&all[i], &cases), 0);
	}
}

/* A host whose API server uses several members is locked by the whole, and joins as a part. */
static void test_faults_of_a_part(void)
{
	const size_t stride = getenv("LONG") ? 1 : 11;
	const struct matrix all[] = {
		{ "repair-node", .nodes = 1, .joins = true, .is_part = true, .stride = stride },
		{ "repair-node", .nodes = 1, .joins = true, .is_part = true, .undo = true,
		  .stride = stride },
	};
	size_t cases = 0;

	for (size_t i = 0; i < LENGTH(all); i++)
		CHECK_INT(matrix_play(&all[i], &cases), 0);
}

static void test_the_plan_must_hold(void)
{
	static const struct {
		const char *survivor;
		uint64_t revision;
		const char *error;
	} rows[] = {
		{ "{lastIndex: 4}", 7, NULL },
		{ "{lastIndex: 5}", 7, "cannot be read as far as in the plan" },
		{ "{lastIndex: 4}", 6, "has applied more entries" },
		{ "{others: {cp-2: '" FAKE_PEER "1'}}", 7, "cp-2 serves again" },
	};

	fake_clock_stand_still();
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		struct fake_world world;
		struct fake_data data;
		struct playbook book;
		struct watch watch;
		fake_world_open(&world, 1, false);
		world.catches_up = true;
		matrix_book(arena, "repair-quorum", &book);
		matrix_context(&world, &book);
		world.ctx.survivor =
			yaml_parse(arena, rows[i].survivor, strlen(rows[i].survivor), 4096, NO_ERR);
		world.ctx.snapshot_revision = rows[i].revision;
		const struct run_result result =
			matrix_run(&world, &book, RUN_PLAYBOOK, NULL, &watch);
		CHECK(fake_world_serves(&world, rows[i].error ? FAKE_OLD_TOKEN : FAKE_TOKEN));
		CHECK_INT(fake_data_read(world.nodes[0].root, world.nodes[0].member, &data), 0);
		if (rows[i].error)
			CHECK_ERR(result.err, ERR_UNSAFE, rows[i].error);
		else
			CHECK_INT(data.writes, FAKE_LATER_WRITES);
		fake_world_close(&world);
	}
}

TESTS(TEST(test_faults), TEST(test_faults_of_a_part), TEST(test_the_plan_must_hold))
