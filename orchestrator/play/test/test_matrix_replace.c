/*
 * test_matrix_replace: the fault matrices of playbooks/repair-node.yaml and repair-blank.yaml; and
 * what happens when it is etcd that fails.
 */
#include "base/test/check.h"
#include "base/yaml.h"
#include "fake_clock.h"
#include "fake_files.h"
#include "matrix.h"
#include "matrix_run.h"

#include <stdlib.h>

static void test_all(void)
{
	const struct matrix_strides strides = { .few = getenv("LONG") ? 1 : 47 };

	CHECK_INT(matrix_play_all("repair-node", &strides), 0);
	CHECK_INT(matrix_play_all("repair-blank", &strides), 0);
}

/* Plays a replace on a node that `harm` has prepared.  Unless it is done, the node is as it was. */
static struct run_result play_with(void (*harm)(struct fake_node *), struct err *noted)
{
	scoped(arena) struct arena *arena = arena_new();
	struct fake_world world;
	struct playbook book;
	struct watch watch;

	fake_clock_stand_still();
	fake_world_open(&world, 1, false);
	fake_peers_make(&world);
	scoped(mem) char *before = fake_world_tree(&world);
	matrix_book(arena, "repair-node", &book);
	matrix_context(&world, &book);
	harm(&world.nodes[0]);
	const struct run_result result = matrix_run(&world, &book, RUN_PLAYBOOK, NULL, &watch);
	scoped(mem) char *after = fake_world_tree(&world);
	CHECK_STR(fake_world_broken(&world), NULL);
	CHECK_STR(fake_peers_wrong(&world, result.outcome == PLAY_DONE), NULL);
	CHECK(result.outcome == PLAY_DONE || text_same(after, before));
	*noted = world.play_nodes[0].error;
	fake_world_close(&world);
	return result;
}

static void lose_quorum(struct fake_node *fake)
{
	fake->peers_leaderless = true;
}

static void stay_behind(struct fake_node *fake)
{
	fake->behind = 3;
}

static void differ(struct fake_node *fake)
{
	fake->hash_differs = true;
}

static void add_to_join(struct fake_world *world, const char *key, const char *value)
{
	struct arena *arena = world->cluster.arena;
	struct tree *join = tree_map(arena);

	for (const struct tree *at = world->join->first; at; at = at->next)
		tree_set_shared(arena, join, at->key, at);
	tree_set_shared(arena, join, key, yaml_parse(arena, value, strlen(value), 64, &ERR_INIT));
	world->join = world->ctx.join = join;
}

static void empty_peers(struct fake_node *fake)
{
	add_to_join(fake->world, "revision", "2000");
}

/* `run` is the first digit of the run's name. */
static enum play_outcome replace_maybe_empty(struct fake_world *world, char run, unsigned behind)
{
	scoped(arena) struct arena *arena = arena_new();
	struct playbook book;
	struct watch watch;

	matrix_book(arena, "repair-node", &book);
	matrix_context(world, &book);
	add_to_join(world, "mayBeEmpty", "true");
	world->ctx.run[0] = run;
	world->nodes[0].behind = behind;
	return matrix_run(world, &book, RUN_PLAYBOOK, NULL, &watch).outcome;
}

/* The world's one node lists only itself, as kubeadm's first node does. */
static void test_undo_founds_no_cluster(void)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf manifest = BUF_INIT(4096);
	struct fake_world world;

	fake_clock_stand_still();
	fake_world_open(&world, 1, false);
	fake_peers_make(&world);
	CHECK_INT(replace_maybe_empty(&world, '1', 3), PLAY_UNDONE);
	CHECK_STR(fake_world_broken(&world), NULL);

	const char *root = world.nodes[0].root, *dir = world.nodes[0].member->data_dir;
	fake_read(arena_printf(arena, "%s" MANIFESTS "/etcd.yaml", root), &manifest);
	CHECK_HAS(buf_str(&manifest), "--initial-cluster-state=existing");
	CHECK(!fake_exists(arena_printf(arena, "%s%s/member", root, dir)));
	CHECK(fake_exists(
		arena_printf(arena, "%s%s/.removed-%s/snap/db", root, dir, world.ctx.run)));
	fake_world_close(&world);
}

/* Neither Restart= nor a reboot may start such a unit, until a replace has succeeded. */
static void test_undo_holds_a_unit(void)
{
	struct fake_world world;

	fake_clock_stand_still();
	fake_world_open_as(&world, FAKE_UNITS, 1, false);
	fake_peers_make(&world);
	const struct fake_node *fake = &world.nodes[0];
	scoped(mem) char *drop_ins =
		mem_printf("%s/etc/systemd/system/" FAKE_UNIT ".d", fake->root);

	CHECK_INT(replace_maybe_empty(&world, '1', 3), PLAY_UNDONE);
	scoped(mem) char *aside = mem_printf("%s%s/.removed-%s/snap/db", fake->root,
					     fake->member->data_dir, world.ctx.run);
	CHECK(fake_unit_is_held(fake) && !fake->machine->etcd_pid);
	CHECK(fake_exists(aside)); /* so no rollback of a later restore starts over it */
	CHECK_INT(replace_maybe_empty(&world, '2', 3), PLAY_UNDONE);
	CHECK(fake_unit_is_held(fake) && !fake->machine->etcd_pid);
	CHECK_INT(replace_maybe_empty(&world, '3', 0), PLAY_DONE);
	CHECK(!fake_exists(drop_ins));
	CHECK_STR(fake_world_broken(&world), NULL);
	fake_world_close(&world);
}

/* It is still a voter, and the quorum may come to depend on it. */
static void test_refused_removal_holds_nothing(void)
{
	struct fake_world world;

	fake_clock_stand_still();
	fake_world_open_as(&world, FAKE_UNITS, 1, false);
	fake_peers_make(&world);
	scoped(mem) char *before = fake_world_tree(&world);
	world.nodes[0].peers_refuse_removal = true;
	CHECK_INT(replace_maybe_empty(&world, '1', 0), PLAY_UNDONE);
	scoped(mem) char *after = fake_world_tree(&world);
	CHECK_STR(after, before);
	fake_world_close(&world);
}

static void test_etcd_fails(void)
{
	struct err noted;
	struct run_result result = play_with(lose_quorum, &noted);

	CHECK_INT(result.outcome, PLAY_UNTOUCHED);
	CHECK_HAS(result.err.text, "it has no leader");

	result = play_with(empty_peers, &noted);
	CHECK_INT(result.outcome, PLAY_UNTOUCHED);
	CHECK_HAS(result.err.text, "gone back to revision 1007");

	result = play_with(stay_behind, &noted);
	CHECK_INT(result.outcome, PLAY_UNDONE);
	CHECK_HAS(result.err.text, "has applied only 17 of 20 entries");

	result = play_with(differ, &noted);
	CHECK_INT(result.outcome, PLAY_DONE);
	CHECK_INT(noted.code, ERR_ALARM);
	CHECK_HAS(noted.text, "have different data");
}

TESTS(TEST(test_etcd_fails), TEST(test_undo_founds_no_cluster), TEST(test_undo_holds_a_unit),
      TEST(test_refused_removal_holds_nothing), TEST(test_all))
