/*
 * test_sleeps: a process that is stopped (Ctrl-Z, a closed lid) before any of its commands.
 * Meanwhile another one, on another machine, leads the run to its end, or back.  When the first
 * wakes it changes nothing, and says why.
 */
#include "base/test/check.h"
#include "fake_clock.h"
#include "matrix_run.h"

#include <stdlib.h>
#include <string.h>

static struct {
	const struct playbook *book;
	bool back;  /* the other one goes back, where it still can */
	bool ended; /* it had something to do, and has done it */
	char *tree; /* what it has left */
	unsigned takeovers;
} other;

static void lead_to_its_end(struct fake_world *world, struct arena *arena)
{
	struct earlier_run found;
	struct watch watch;
	struct err err = ERR_INIT;

	CHECK_INT(matrix_reopen(world, other.book, FAKE_RUN, arena, &found, &err), 0);
	other.ended = found.record && (found.locked || !found.committed);
	if (!other.ended)
		return;
	enum run_kind how = earlier_run_way(&found, other.back);
	struct run_result result = matrix_run(world, other.book, how, NULL, &watch);
	CHECK_INT(result.outcome, how == RUN_UNDO ? PLAY_UNDONE : PLAY_DONE);
	CHECK_STR(result.err.text, "");
	free(other.tree);
	other.tree = fake_world_tree(world);
}

/*
 * The world as the first process knows it is put aside, and the second makes its own from the
 * nodes.
 */
static void others_turn(struct fake_world *world)
{
	scoped(arena) struct arena *arena = arena_new();
	struct play_ctx ctx = world->ctx;
	struct play_node play_nodes[FAKE_NODES_MAX];
	struct node nodes[FAKE_NODES_MAX];

	memcpy(play_nodes, world->play_nodes, sizeof(play_nodes));
	memcpy(nodes, world->fleet_nodes, sizeof(nodes));
	for (size_t i = 0; i < world->count; i++)
		world->fleet_nodes[i].guard = NULL;
	lead_to_its_end(world, arena);
	world->ctx = ctx;
	memcpy(world->play_nodes, play_nodes, sizeof(play_nodes));
	memcpy(world->fleet_nodes, nodes, sizeof(nodes));
}

/* False: it has no such command. */
static bool sleeps_before(const struct playbook *book, size_t nodes, size_t node, unsigned command)
{
	struct fake_world world;
	struct err err = ERR_INIT;

	fake_world_open(&world, nodes, false);
	matrix_context(&world, book);
	struct play play = { .playbook = book, .fleet = world.fleet, .ctx = &world.ctx };
	other.ended = false;
	world.nodes[node].sleeps = others_turn;
	world.nodes[node].sleeps_after = command;
	enum play_outcome outcome = play_run(&play, &err);
	bool slept = !world.nodes[node].sleeps;
	if (slept && other.ended) {
		scoped(mem) char *now = fake_world_tree(&world);
		other.takeovers++;
		CHECK_INT(outcome, PLAY_NEEDS_YOU);
		CHECK_INT(err.code, ERR_TAKEN);
		CHECK_INT(play_status(outcome, &err), 5);
		CHECK_HAS(err.text, "taken over..." FAKE_RUN);
		CHECK_STR(now, other.tree);
	}
	CHECK_STR(fake_world_broken(&world), NULL);
	fake_world_close(&world);
	return slept;
}

static void play_all(const char *playbook, size_t nodes)
{
	scoped(arena) struct arena *arena = arena_new();
	struct playbook book;
	unsigned cases = 0;

	fake_clock_stand_still();
	matrix_book(arena, playbook, &book);
	other.book = &book;
	other.takeovers = 0;
	for (int back = 0; back < 2; back++)
		for (size_t node = 0; node < nodes; node++) {
			other.back = back;
			for (unsigned command = 0; sleeps_before(&book, nodes, node, command);
			     command++)
				cases++;
		}
	printf("%s: asleep before %u commands\n", playbook, cases);
	CHECK(other.takeovers > 0);
	free(other.tree);
	other.tree = NULL;
}

static void test_restore(void)
{
	play_all("restore", 2);
}

static void test_drill(void)
{
	play_all("drill", 1);
}

TESTS(TEST(test_restore), TEST(test_drill))
