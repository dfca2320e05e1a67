/*
 * test_matrix_repair: the fault matrices of the runs that bring files: repair files, which has the
 * steps of repair certs, and restore --with-files.  And what happens when a pod does not come back.
 */
#include "base/test/check.h"
#include "fake_clock.h"
#include "fake_files.h"
#include "matrix.h"
#include "matrix_run.h"

#include <stdlib.h>

static void test_all(void)
{
	const size_t stride = getenv("LONG") ? 1 : 61;
	const struct matrix all[] = {
		{ "repair-files", .nodes = 2, .stride = stride, .again = 24 },
		{ "repair-files", .nodes = 2, .undo = true, .stride = stride },
		{ "repair-files", .nodes = 1, .brings_data = true, .stride = stride },
		{ "repair-address", .nodes = 1, .stride = stride, .again = 24 },
		/* only with LONG */
		{ "repair-certs", .nodes = 2, .stride = 7 },
		{ "repair-address", .nodes = 2, .stride = 7 },
		{ "restore", .nodes = 1, .alarm = true, .stride = 7, .again = 12 },
	};
	size_t cases = 0;

	for (size_t i = 0; i < (getenv("LONG") ? LENGTH(all) : 4); i++) {
		struct matrix matrix = all[i];
		matrix.brings_files = true;
		CHECK_INT(matrix_play(&matrix, &cases), 0);
	}
}

static bool has_new_manifest(const struct fake_world *world, size_t node)
{
	scoped(mem) char *path =
		mem_printf("%s" MANIFESTS "/kube-scheduler.yaml", world->nodes[node].root);
	scoped(buf) struct buf text = BUF_INIT(4096);

	return fake_read(path, &text) && strstr(buf_str(&text), FAKE_INCOMING);
}

static void play(struct fake_world *world, const char *playbook)
{
	scoped(arena) struct arena *arena = arena_new();
	struct playbook book;
	struct watch watch;

	matrix_book(arena, playbook, &book);
	matrix_context(world, &book);
	CHECK_INT(matrix_run(world, &book, RUN_PLAYBOOK, NULL, &watch).outcome, PLAY_DONE);
}

static void test_the_turns_halt_when_one_does_harm(void)
{
	struct fake_world world;

	fake_clock_stand_still();
	fake_world_open(&world, 3, false);
	fake_repair_make(&world, false);
	world.nodes[1].leaderless = true;
	play(&world, "repair-files");
	CHECK_ERR(world.play_nodes[1].error, ERR_ALARM,
		  "cp-2 has its files, but etcd does not serve");
	CHECK_ERR(world.play_nodes[2].error, ERR_ALARM, "cp-3 was not restarted");
	CHECK(has_new_manifest(&world, 0) && has_new_manifest(&world, 1));
	CHECK(!has_new_manifest(&world, 2));
	CHECK(fake_world_serves(&world, FAKE_OLD_TOKEN));
	fake_world_close(&world);
}

static void test_a_member_that_the_quorum_needs_keeps_running(void)
{
	/* cp-1 could not be asked for the plan, but answers now; cp-3 serves, or never does */
	for (int is_lost = 0; is_lost < 2; is_lost++) {
		struct fake_world world;

		fake_clock_stand_still();
		fake_world_open(&world, 3, false);
		fake_repair_make(&world, false);
		world.nodes[0].deaf_pid = 0;
		world.nodes[2].leaderless = is_lost;
		const int before[] = { world.machines[0].etcd_pid, world.machines[1].etcd_pid };
		play(&world, "repair-files");
		for (size_t i = 0; i < 2; i++) {
			CHECK_INT(world.machines[i].etcd_pid == before[i], is_lost);
			CHECK_INT(world.play_nodes[i].error.code, ERR_NONE);
			CHECK(has_new_manifest(&world, i));
		}
		fake_world_close(&world);
	}
}

static void test_a_rollback_takes_back_the_manifests_of_a_restore(void)
{
	struct fake_world world;

	fake_clock_stand_still();
	fake_world_open(&world, 1, false);
	fake_repair_make(&world, true);
	play(&world, "restore");
	CHECK(has_new_manifest(&world, 0));
	play(&world, "rollback");
	CHECK(!has_new_manifest(&world, 0));
	fake_world_close(&world);
}

TESTS(TEST(test_the_turns_halt_when_one_does_harm),
      TEST(test_a_member_that_the_quorum_needs_keeps_running),
      TEST(test_a_rollback_takes_back_the_manifests_of_a_restore), TEST(test_all))
