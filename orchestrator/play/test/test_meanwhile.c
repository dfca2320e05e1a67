/*
 * test_meanwhile: what a process finds when others have resumed, ended or cleaned its run.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "fake_files.h"
#include "fake_node.h"
#include "play/play_commit.h"
#include "service/manifests.h"
#include "steps/paths.h"
#include "steps/step.h"

enum { LIMIT_MS = 2000 };

static struct fake_world world;

static int call_step(const char *name, struct err *err)
{
	*err = ERR_INIT;
	return step_type_find(name)->run(&world.fleet_nodes[0], &world.ctx, deadline_in(LIMIT_MS),
					 err);
}

/* Where the run was cleaned the commit is not noted, and no directory comes back for it. */
static void test_cleaned(void)
{
	const struct playbook book = { .count = 2, .commit = 1 };
	bool left_out[FLEET_MAX] = { false };
	struct err err;

	fake_world_open(&world, 1, false);
	struct play play = { .playbook = &book, .fleet = world.fleet, .ctx = &world.ctx };
	scoped(mem) char *directory = path_run(&world.ctx, NULL);
	scoped(mem) char *there = mem_printf("%s%s", world.nodes[0].root, directory);
	err = ERR_INIT;
	CHECK(play_note_commit(&play, left_out, &err));
	CHECK(!fake_exists(there));
	CHECK_INT(call_step("lock-nodes", &err), 0);
	CHECK(play_note_commit(&play, left_out, &err));
	CHECK(fake_exists(there));
	CHECK(!left_out[0]);
	fake_world_close(&world);
}

/*
 * A run that seemed to have died while it locked the nodes is not removed when it has gone on, or
 * when that cannot be seen.
 */
static void test_gone_on(void)
{
	const struct fake_answer unseen[] = { { "/state.json", 0, "end\n", ERR_INIT },
					      { "for p", 1, NULL, ERR_INIT },
					      { .has = NULL } };
	struct err err;

	fake_world_open(&world, 1, false);
	CHECK_INT(call_step("lock-nodes", &err), 0);
	CHECK_INT(unlock_unstarted_run(&world.fleet_nodes[0], &world.ctx, deadline_in(LIMIT_MS),
				       &err),
		  -1);
	CHECK_ERR(err, ERR_UNSAFE, "made progress");
	err = ERR_INIT;
	world.nodes[0].answers = unseen;
	CHECK_INT(unlock_unstarted_run(&world.fleet_nodes[0], &world.ctx, deadline_in(LIMIT_MS),
				       &err),
		  -1);
	CHECK_INT(err.code, ERR_REMOTE);
	fake_world_close(&world);
}

/* A manifest that cannot be read is an error, and not unchanged. */
static void test_unread(void)
{
	const struct fake_answer unread[] = { { "cat --", 1, NULL, ERR_INIT }, { .has = NULL } };
	char names[MANIFESTS_CHANGED];
	struct err err;

	fake_world_open(&world, 1, false);
	CHECK_INT(call_step("lock-nodes", &err), 0);
	CHECK_INT(call_step("stop-apiserver", &err), 0);
	CHECK_INT(call_step("start-apiserver", &err), 0);
	world.nodes[0].answers = unread;
	CHECK_INT(manifests_changed(&world.fleet_nodes[0], world.ctx.run, deadline_in(LIMIT_MS),
				    names, &err),
		  -1);
	CHECK_HAS(err.text, "cannot read");
	fake_world_close(&world);
}

TESTS(TEST(test_cleaned), TEST(test_gone_on), TEST(test_unread))
