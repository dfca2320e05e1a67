/*
 * test_catch_up: a restore that keeps what was written after its plan.  The fault matrix of restore
 * has its faults, and e2e/faults.bats the real etcd.
 */
#include "base/test/check.h"
#include "fake_clock.h"
#include "fake_data.h"
#include "matrix_run.h"
#include "steps/catch_up.h"

/* Its last committed entry is of term 2. */
#define UP_TO(committed, last, term)                  \
	{                                             \
		REACH_CONTINUES, { committed, 2, 0 }, \
		{                                     \
			last, term, 0                 \
		}                                     \
	}
#define IS(what)                     \
	{                            \
		.kind = REACH_##what \
	}

static void test_choice(void)
{
	static const struct {
		struct wal_reach reach[3];
		size_t member;
		bool with_pending;
		const char *error;
	} cases[] = {
		{ { UP_TO(8, 9, 2), UP_TO(8, 10, 2), UP_TO(9, 9, 2) }, 1, true, NULL },
		/* a deposed leader has more entries, and the next one has overruled them */
		{ { UP_TO(8, 20, 2), UP_TO(8, 9, 3), UP_TO(8, 9, 3) }, 1, true, NULL },
		{ { IS(NONE), UP_TO(8, 9, 2), UP_TO(8, 10, 2) }, 2, true, NULL },
		{ { IS(UNREADABLE), IS(PURGED), UP_TO(8, 10, 2) }, 2, false, NULL },
		{ { IS(NONE), IS(NONE), IS(NONE) }, 3, false, NULL },
		{ { IS(UNREADABLE), IS(UNREADABLE), UP_TO(8, 9, 2) }, 0, false, "cannot be read" },
		{ { IS(PURGED), IS(PURGED), IS(NONE) }, 0, false, "purged" },
		{ { IS(OTHER), IS(OTHER), IS(NONE) }, 0, false, "does not continue" },
		/* members that have started empty */
		{ { IS(OTHER), IS(NONE), IS(NONE) }, 3, false, NULL },
		{ { IS(OTHER), IS(OTHER), UP_TO(8, 9, 2) }, 2, false, NULL },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct catch_up_choice choice;
		struct err err = ERR_INIT;
		CHECK_INT(catch_up_choose(cases[i].reach, 3, &choice, &err),
			  cases[i].error ? -1 : 0);
		if (cases[i].error) {
			CHECK_ERR(err, ERR_UNSAFE, cases[i].error);
			continue;
		}
		CHECK_INT(choice.member, cases[i].member);
		CHECK_INT(choice.with_pending, cases[i].with_pending);
	}
}

static void test_last_revision(void)
{
	struct play_node nodes[3] = { { .last_revision = 90 }, { .last_revision = 12 } };
	const struct play_ctx ctx = { .cluster = &(struct cluster){ .count = 3 }, .nodes = nodes };

	CHECK_INT(catch_up_last_revision(&ctx, 1), 90);
	CHECK_INT(catch_up_last_revision(&ctx, 2), 12);
	CHECK_INT(catch_up_last_revision(&ctx, 3), 0);
}

static struct run_result restore(struct fake_world *world, uint32_t other_crc, uint64_t timeline)
{
	scoped(arena) struct arena *arena = arena_new();
	struct playbook book;
	struct watch watch;

	fake_clock_stand_still();
	fake_world_open(world, 3, false);
	world->catches_up = true;
	matrix_book(arena, "restore", &book);
	matrix_context(world, &book);
	world->ctx.catch_up_after.crc ^= other_crc;
	world->ctx.catch_up_timeline = timeline;
	return matrix_run(world, &book, RUN_PLAYBOOK, NULL, &watch);
}

static void test_all_writes_are_kept(void)
{
	struct fake_world world;
	struct fake_data data;

	CHECK_INT(restore(&world, 0, 0).outcome, PLAY_DONE);
	for (size_t i = 0; i < world.count; i++) {
		CHECK_INT(fake_data_read(world.nodes[i].root, world.nodes[i].member, &data), 0);
		CHECK_INT(data.writes, FAKE_LATER_WRITES);
	}
	fake_world_close(&world);
}

/* Nothing of another timeline is appended, and the old members' revision shows what is missing. */
static void test_a_loss_is_undone(void)
{
	struct fake_world world;
	const struct run_result result = restore(&world, 1, 0);

	CHECK_INT(result.outcome, PLAY_UNDONE);
	CHECK_ERR(result.err, ERR_UNSAFE, "had revision 9, but their WAL leads only to 7");
	CHECK(fake_world_serves(&world, FAKE_OLD_TOKEN));
	fake_world_close(&world);
}

static void test_the_wal_of_another_cluster_is_an_error(void)
{
	struct fake_world world;
	const struct run_result result = restore(&world, 0, 0xdead);

	CHECK_INT(result.outcome, PLAY_UNDONE);
	CHECK_ERR(result.err, ERR_UNSAFE, "does not continue that of the plan");
	CHECK(fake_world_serves(&world, FAKE_OLD_TOKEN));
	fake_world_close(&world);
}

TESTS(TEST(test_choice), TEST(test_last_revision), TEST(test_all_writes_are_kept),
      TEST(test_a_loss_is_undone), TEST(test_the_wal_of_another_cluster_is_an_error))
