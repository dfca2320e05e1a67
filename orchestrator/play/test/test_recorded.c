/*
 * test_recorded: a restore that an earlier version has finished can be rolled back and cleaned.
 * e2e/recorded has the run's directory, as that version left it on these fake nodes.
 */
#include "base/test/check.h"
#include "matrix_run.h"

#include <stdlib.h>

static void play_book(struct fake_world *world, const char *name)
{
	scoped(arena) struct arena *arena = arena_new();
	static struct watch watch;
	struct playbook book;

	matrix_book(arena, name, &book);
	matrix_context(world, &book);
	const struct run_result result = matrix_run(world, &book, RUN_PLAYBOOK, NULL, &watch);
	CHECK_STR(result.err.text, "");
	CHECK_INT(result.outcome, PLAY_DONE);
}

/* The data lies as it always did: today's restore provides it. */
static void check_format(int format, unsigned layout, size_t hosts)
{
	for (int roll_back = 0; roll_back < 2; roll_back++) {
		struct fake_world world;
		fake_world_open_as(&world, layout, hosts, false);
		play_book(&world, "restore");
		for (size_t i = 0; i < hosts; i++) {
			const char *root = world.nodes[i].root;
			scoped(mem) char *replace =
				mem_printf("rm -r %s" RUNS
					   " && cp -r e2e/recorded/run-format-%d/done/%s %s" RUNS
					   " && chmod -R go= %s" RUNS,
					   root, format, world.fleet_nodes[i].name, root, root);
			CHECK_INT(system(replace), 0);
		}
		if (roll_back)
			play_book(&world, "rollback");
		play_book(&world, "clean");
		CHECK(fake_world_serves(&world, roll_back ? FAKE_OLD_TOKEN : FAKE_TOKEN));
		CHECK_STR(fake_world_broken(&world), NULL);
		scoped(mem) char *tree = fake_world_tree(&world);
		CHECK(!strstr(tree, "etcd-backup/" FAKE_RUN) && !strstr(tree, ".before-" FAKE_RUN));
		fake_world_close(&world);
	}
}

static void test_format_2(void)
{
	check_format(2, FAKE_UNITS | FAKE_SPLIT, 2);
}

TESTS(TEST(test_format_2))
