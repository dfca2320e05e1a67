/*
 * test_roles: what only a unit, or hosts with one role, can get wrong.
 */
#include "base/test/check.h"
#include "fake_clock.h"
#include "matrix_run.h"
#include "play/play_commit.h"

enum { MEMBERS = 3, HOSTS = 5 };

static struct fake_world world;
static struct playbook book;

static struct play open_restore(struct arena *arena, unsigned layout, size_t hosts)
{
	fake_clock_stand_still();
	fake_world_open_as(&world, layout, hosts, false);
	matrix_book(arena, "restore", &book);
	matrix_context(&world, &book);
	return (struct play){ .playbook = &book, .fleet = world.fleet, .ctx = &world.ctx };
}

/* hosts: a letter for each; "x" is lost. */
static void lose(const char *hosts)
{
	for (size_t i = 0; i < world.count; i++)
		world.nodes[i].lost = hosts[i] == 'x';
}

static void test_undo_leaves_a_unit_down_that_was_down(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct play play = open_restore(arena, FAKE_UNITS, MEMBERS);
	scoped(mem) char *before = fake_world_tree(&world);
	struct err err = ERR_INIT;

	world.machines[1].unit_stopped = true;
	world.machines[1].etcd_pid = 0;
	world.nodes[0].hash_differs = true;
	CHECK_INT(play_run(&play, &err), PLAY_UNDONE);
	CHECK_STR(fake_world_broken(&world), NULL);
	CHECK_STR(world.machines[1].etcd_data, FAKE_TOKEN); /* the run did start it */
	for (size_t i = 0; i < MEMBERS; i++)
		CHECK_INT(world.machines[i].etcd_pid != 0, i != 1);
	scoped(mem) char *after = fake_world_tree(&world);
	CHECK_STR(after, before);
	fake_world_close(&world);
}

static void lose_in_undo(void *hosts, size_t number, size_t of, const struct playbook_step *step,
			 bool undo)
{
	(void)number, (void)of, (void)step;
	if (undo)
		lose(hosts);
}

/* The members that were not put back would accept writes to the restored data. */
static void test_undo_starts_apiservers_only_over_a_majority(void)
{
	static char lost[][HOSTS + 1] = { "x....", "xx...", "xxx.." };

	for (size_t i = 0; i < 2 * 3; i++) {
		scoped(arena) struct arena *arena = arena_new();
		struct play play =
			open_restore(arena, FAKE_SPLIT | (i % 2 ? FAKE_UNITS : 0), HOSTS);
		struct err err = ERR_INIT;
		struct earlier_run found;
		struct watch watch;

		play.events =
			(struct play_events){ .arg = lost[i / 2], .step_begins = lose_in_undo };
		world.nodes[2].hash_differs = true;
		CHECK_INT(play_run(&play, &err), PLAY_NEEDS_YOU);
		CHECK_STR(fake_world_broken(&world), NULL);
		for (size_t host = MEMBERS; host < HOSTS; host++)
			CHECK_INT(world.machines[host].api_pid != 0, i / 2 == 0);

		fake_world_repair(&world);
		CHECK_INT(matrix_reopen(&world, &book, FAKE_RUN, arena, &found, &err), 0);
		CHECK_INT(matrix_run(&world, &book, RUN_UNDO, NULL, &watch).outcome, PLAY_UNDONE);
		CHECK(fake_world_serves(&world, FAKE_OLD_TOKEN));
		fake_world_close(&world);
	}
}

static void test_commit_needs_a_majority_of_members(void)
{
	static const struct {
		const char *lost;
		bool goes_on;
	} cases[] = { { "xx...", false }, { "x..xx", true } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		struct play play = open_restore(arena, FAKE_SPLIT, HOSTS);
		bool left_out[FLEET_MAX] = { false };
		struct err err = ERR_INIT;

		for (size_t host = 0; host < HOSTS; host++)
			CHECK_INT(step_lock_nodes(&world.fleet_nodes[host], &world.ctx,
						  deadline_in(SHORT_MS), &err),
				  0);
		lose(cases[i].lost);
		CHECK_INT(play_note_commit(&play, left_out, &err), cases[i].goes_on);
		for (size_t host = 0; host < HOSTS; host++)
			CHECK_INT(left_out[host], cases[i].lost[host] == 'x');
		fake_world_close(&world);
	}
}

/* Another machine must not undo the run below an API server that has served. */
static void test_start_is_marked_first(void)
{
	const struct fake_answer cut[] = {
		{ "mv -t " RUNS "/" FAKE_RUN "/originals", 1, NULL, ERR_INIT }, { .has = NULL }
	};
	scoped(arena) struct arena *arena = arena_new();
	struct node *node = &world.fleet_nodes[1];
	struct err err = ERR_INIT;
	struct run_state state;

	open_restore(arena, FAKE_SPLIT, 2);
	CHECK_INT(step_lock_nodes(node, &world.ctx, deadline_in(SHORT_MS), &err), 0);
	CHECK_INT(step_stop_apiserver(node, &world.ctx, deadline_in(SHORT_MS), &err), 0);
	world.nodes[1].answers = cut;
	CHECK_INT(step_start_apiserver(node, &world.ctx, deadline_in(SHORT_MS), &err), -1);
	CHECK_INT(run_state_read(node, FAKE_RUN, arena, deadline_in(SHORT_MS), &state, &err), 0);
	CHECK(world.machines[1].api_pid);
	CHECK_INT(state.phase, PHASE_API_STARTED);
	fake_world_close(&world);
}

TESTS(TEST(test_start_is_marked_first), TEST(test_undo_leaves_a_unit_down_that_was_down),
      TEST(test_undo_starts_apiservers_only_over_a_majority),
      TEST(test_commit_needs_a_majority_of_members))
