/*
 * test_run_state: what a run leaves on a node, read back; and everything there that is not ours, or
 * damaged.
 */
#include "steps/run_state.h"

#include "base/test/check.h"
#include "play/test/fake_files.h"
#include "play/test/fake_node.h"
#include "steps/step.h"

#define RUNS_DIR "/etc/kubernetes/etcd-backup"

static uint64_t soon(void)
{
	return deadline_in(60 * 1000);
}

static void write_on_node(struct fake_world *world, const char *path, const char *text)
{
	scoped(mem) char *complete = mem_printf("%s%s", world->nodes[0].root, path);
	scoped(mem) char *directory = mem_strdup(complete);

	*strrchr(directory, '/') = '\0';
	fake_make_dirs(directory);
	fake_write(complete, text, strlen(text), 0600);
}

static void test_round_trip(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct fake_world world;
	struct run_state state;
	struct err err = ERR_INIT;

	fake_world_open(&world, 1, true);
	struct node *node = &world.fleet_nodes[0];
	CHECK_INT(run_state_read(node, FAKE_RUN, arena, soon(), &state, &err), 0);
	CHECK(!state.found && !state.locked && state.phase == PHASE_NOTHING);

	write_on_node(&world, RUNS_DIR "/" FAKE_RUN "/x", "");
	world.play_nodes[0].data_existed = true;
	world.ctx.target_run = "20200101t000000-beef";
	world.ctx.bump_revision = INT64_MAX;
	world.play_nodes[0].voters_before = "https://a:2380 https://b:2380";
	CHECK_INT(run_state_write(node, &world.ctx, soon(), &err), 0);
	CHECK_INT(run_state_read(node, FAKE_RUN, arena, soon(), &state, &err), 0);
	CHECK_STR(err.text, "");
	CHECK(state.found && !state.locked && !state.undoing && state.data_existed);
	CHECK_INT(state.phase, PHASE_LOCKED);
	CHECK_STR(state.operator, "test");
	CHECK_STR(state.cluster, "test");
	CHECK_STR(state.member, "cp-1");
	CHECK_STR(state.data_dir, "/var/lib/etcd");
	CHECK_STR(state.wal_dir, "/var/lib/wal");
	CHECK_STR(state.ctx.playbook, "restore");
	CHECK_STR(state.ctx.playbook_sha256, NULL);
	CHECK_STR(state.ctx.target_run, "20200101t000000-beef");
	CHECK_STR(state.ctx.initial_cluster, world.initial);
	CHECK_STR(state.ctx.token, FAKE_TOKEN);
	CHECK_STR(state.ctx.snapshot_sha256, world.snapshot_sha256);
	CHECK_INT(state.ctx.snapshot_size, 10);
	CHECK_INT(state.ctx.db_size, 10);
	CHECK_INT(state.ctx.snapshot_revision, 7);
	CHECK(state.ctx.bump_revision == INT64_MAX);
	CHECK_STR(state.voters_before, "https://a:2380 https://b:2380");
	CHECK_INT(state.since ? strlen(state.since) : 0, 20);

	bool marked = true;
	CHECK_INT(run_state_marked(node, &world.ctx, "undoing", soon(), &marked, &err), 0);
	CHECK(!marked);
	CHECK_INT(run_state_mark(node, &world.ctx, "undoing", soon(), &err), 0);
	write_on_node(&world, RUNS_DIR "/lock", "run " FAKE_RUN " since x by y\n");
	CHECK_INT(run_state_read(node, FAKE_RUN, arena, soon(), &state, &err), 0);
	CHECK(state.undoing && state.locked && !state.committed);
	CHECK_INT(run_state_mark(node, &world.ctx, MARK_COMMITTED, soon(), &err), 0);
	CHECK_INT(run_state_read(node, FAKE_RUN, arena, soon(), &state, &err), 0);
	CHECK(state.committed);
	fake_world_close(&world);
}

static void test_host_without_member(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct fake_world world;
	struct run_state state;
	struct err err = ERR_INIT;

	fake_world_open_as(&world, FAKE_SPLIT, 4, true);
	struct node *node = &world.fleet_nodes[3];
	CHECK_INT(step_lock_nodes(node, &world.ctx, soon(), &err), 0);
	CHECK_INT(step_stop_apiserver(node, &world.ctx, soon(), &err), 0);
	CHECK_INT(run_state_read(node, FAKE_RUN, arena, soon(), &state, &err), 0);
	CHECK(state.found && state.locked && !state.member && !state.data_dir && !state.wal_dir);
	CHECK_INT(state.phase, PHASE_API_STOPPED);
	CHECK_STR(state.other_hosts, "api-1=127.0.0.1,api-2=127.0.0.1");
	CHECK_STR(state.ctx.initial_cluster, world.initial);
	fake_world_close(&world);
}

/* Each path that appears takes the run one phase further. */
static void test_phases(void)
{
	static const struct {
		const char *path;
		enum run_phase phase;
	} steps[] = {
		{ RUNS_DIR "/" FAKE_RUN "/tool", PHASE_LOCKED },
		{ "/var/lib/etcd/.snapshot-" FAKE_RUN "/snapshot.db", PHASE_STAGED },
		{ "/var/lib/wal/.restoring-" FAKE_RUN "/0.wal", PHASE_STAGED },
		{ RUNS_DIR "/" FAKE_RUN "/stopped-kube-controller-manager", PHASE_API_STOPPED },
		{ RUNS_DIR "/" FAKE_RUN "/stopped-etcd", PHASE_ETCD_STOPPED },
		{ "/var/lib/wal/.before-" FAKE_RUN "/0.wal", PHASE_SWAPPED },
		{ "/var/lib/etcd/.before-" FAKE_RUN "/member/x", PHASE_SWAPPED },
		{ RUNS_DIR "/" FAKE_RUN "/started-etcd", PHASE_ETCD_STARTED },
		{ RUNS_DIR "/" FAKE_RUN "/started-kube-apiserver", PHASE_API_STARTED },
	};
	scoped(arena) struct arena *arena = arena_new();
	struct fake_world world;
	struct run_state state;
	struct err err = ERR_INIT;

	fake_world_open(&world, 1, true);
	write_on_node(&world, RUNS_DIR "/" FAKE_RUN "/x", "");
	CHECK_INT(run_state_write(&world.fleet_nodes[0], &world.ctx, soon(), &err), 0);
	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		write_on_node(&world, steps[i].path, "x");
		CHECK_INT(run_state_read(&world.fleet_nodes[0], FAKE_RUN, arena, soon(), &state,
					 &err),
			  0);
		CHECK_INT(state.phase, steps[i].phase);
		CHECK(phase_text(state.phase)[0]);
	}
	fake_world_close(&world);
}

/*
 * A process died while it took the lock: that is given back by name, unless more of the run is
 * there.
 */
static void test_tidy(void)
{
	struct fake_world world;
	struct err err = ERR_INIT;

	fake_world_open(&world, 1, false);
	struct node *node = &world.fleet_nodes[0];
	scoped(mem) char *before = fake_world_tree(&world);
	world.ctx.undoing = true;
	write_on_node(&world, RUNS_DIR "/lock", "run " FAKE_RUN " since x by y\n");
	CHECK_INT(unlock_unstarted_run(node, &world.ctx, soon(), &err), 0);
	write_on_node(&world, RUNS_DIR "/" FAKE_RUN "/originals/x", "");
	CHECK_INT(unlock_unstarted_run(node, &world.ctx, soon(), &err), 0);
	scoped(mem) char *now = fake_world_tree(&world);
	CHECK_STR(now, before);
	/* parked, and not yet marked: only the lock leads to the manifest */
	write_on_node(&world, RUNS_DIR "/lock", "run " FAKE_RUN " since x by y\n");
	write_on_node(&world, RUNS_DIR "/" FAKE_RUN "/parked/etcd.yaml", "");
	scoped(mem) char *parked = fake_world_tree(&world);
	CHECK_INT(unlock_unstarted_run(node, &world.ctx, soon(), &err), -1);
	CHECK_INT(err.code, ERR_UNSAFE);
	scoped(mem) char *refused = fake_world_tree(&world);
	CHECK_STR(refused, parked);
	write_on_node(&world, RUNS_DIR "/" FAKE_RUN "/stopped-etcd", "");
	CHECK_INT(unlock_unstarted_run(node, &world.ctx, soon(), &err), -1);
	CHECK_ERR(err, ERR_UNSAFE, "(etcd stopped)...state.json is lost");
	world.nodes[0].lost = true;
	CHECK_INT(unlock_unstarted_run(node, &world.ctx, soon(), &err), -1);
	CHECK_INT(err.code, ERR_SSH);
	fake_world_close(&world);
}

/*
 * Who goes on with a run takes it where it has the lock, or has left its directory; elsewhere
 * nothing is made.
 */
static void test_take_over(void)
{
	struct fake_world world;
	struct err err = ERR_INIT;
	bool there;

	fake_world_open(&world, 1, false);
	struct node *node = &world.fleet_nodes[0];
	const char *holder = RUNS_DIR "/" FAKE_RUN "/holder";
	memcpy(world.ctx.holder, "us", sizeof("us"));
	scoped(mem) char *before = fake_world_tree(&world);
	CHECK_INT(run_state_take_over(node, &world.ctx, soon(), &err), 0);
	scoped(mem) char *now = fake_world_tree(&world);
	CHECK_STR(now, before);
	/* its directory was removed by hand */
	write_on_node(&world, RUNS_DIR "/lock", "run " FAKE_RUN " since x by y\n");
	CHECK_INT(run_state_take_over(node, &world.ctx, soon(), &err), 0);
	CHECK(!node_exists(node, holder, soon(), &there, &err) && there);
	/* another run has begun since, and ours had left its directory */
	write_on_node(&world, RUNS_DIR "/lock", "run 20261121t104107-0000 since x by y\n");
	write_on_node(&world, holder, "somebody");
	CHECK_INT(run_state_take_over(node, &world.ctx, soon(), &err), 0);
	scoped(buf) struct buf text = BUF_INIT(256);
	CHECK_INT(node_read(node, holder, soon(), &text, &err), 0);
	CHECK_STR(buf_str(&text), world.ctx.holder);
	fake_world_close(&world);
}

static void test_damaged(void)
{
	static const struct {
		const char *text, *message;
	} cases[] = {
		{ "", "state.json" },
		{ "{", "state.json" },
		{ "{\"apiVersion\": \"etcd-backup/v1\", \"format\": 2, \"member\": \"cp",
		  "state.json" },
		{ "[]", "apiVersion is missing" },
		{ "{}", "apiVersion is missing" },
		{ "{\"apiVersion\": \"etcd-backup/v2\"}", "apiVersion is etcd-backup/v2" },
		{ "{\"apiVersion\": \"etcd-backup/v1\"}", "an earlier version" },
		{ "{\"apiVersion\": \"etcd-backup/v1\", \"format\": 3}", "a later version" },
		{ "{\"apiVersion\": \"etcd-backup/v1\", \"format\": 2}", "is missing" },
		{ "{\"apiVersion\": \"etcd-backup/v1\", \"format\": 2, \"member\": \"a\", "
		  "\"dataDir\": \"/d\", "
		  "\"playbook\": \"restore\"}",
		  "token is missing" },
#define REST                                                                                  \
	"\"apiVersion\": \"etcd-backup/v1\", \"format\": 2, \"member\": \"a\", \"dataDir\": " \
	"\"/d\", "                                                                            \
	"\"initialClusterToken\": \"t\""
		{ "{" REST ", \"playbook\": \"restore\"}", "cluster is missing" },
		{ "{" REST ", \"cluster\": \"c\", \"playbook\": \"rollback\"}",
		  "target is missing" },
		{ "{" REST ", \"cluster\": \"c\", \"playbook\": \"clean\"}", "target is missing" },
		{ "{" REST ", \"cluster\": \"c\", \"playbook\": \"clean\", \"target\": "
		  "\"../../../var/lib/etcd\"}",
		  "target is not" },
		{ "{" REST ", \"cluster\": \"c\", \"playbook\": \"restore\", \"target\": "
		  "\"20261121t104107-7f3a-and-much-longer\"}",
		  "target is not" },
#undef REST
#define DIRS(dirs)                                                                             \
	"{\"apiVersion\": \"etcd-backup/v1\", \"format\": 2, \"member\": \"a\", \"cluster\": " \
	"\"c\", "                                                                              \
	"\"playbook\": \"restore\", \"initialClusterToken\": \"t\", " dirs "}"
		{ DIRS("\"dataDir\": \"etcd\""), "dataDir...plain path" },
		{ DIRS("\"dataDir\": \"\""), "dataDir...plain path" },
		{ DIRS("\"dataDir\": \"/d/../../root\""), "dataDir...plain path" },
		{ DIRS("\"dataDir\": \"/d/..\""), "dataDir...plain path" },
		{ DIRS("\"dataDir\": \"/d\\u001b[2J\""), "dataDir...plain path" },
		{ DIRS("\"dataDir\": \"/d\", \"walDir\": \"wal\""), "walDir...plain path" },
#undef DIRS
		{ "{\"apiVersion\": \"etcd-backup/v1\", \"format\": 2, \"otherHosts\": \"a=b\", "
		  "\"cluster\": "
		  "\"c\", "
		  "\"playbook\": \"restore\", \"initialClusterToken\": \"t\", \"walDir\": \"wal\"}",
		  "walDir...plain path" },
	};
	scoped(arena) struct arena *arena = arena_new();
	struct fake_world world;

	fake_world_open(&world, 1, false);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct err err = ERR_INIT;
		struct run_state state;
		write_on_node(&world, RUNS_DIR "/" FAKE_RUN "/state.json", cases[i].text);
		CHECK_INT(run_state_read(&world.fleet_nodes[0], FAKE_RUN, arena, soon(), &state,
					 &err),
			  -1);
		CHECK_ERR(err, ERR_CONFIG, cases[i].message);
		CHECK(!state.found);
	}
	fake_world_close(&world);
}

static void test_lock(void)
{
	static const struct {
		const char *text, *run, *message;
	} cases[] = {
		{ "run " FAKE_RUN " since 2026-11-21T10:41:07Z by root at desk\n", FAKE_RUN,
		  "run " FAKE_RUN " since 2026-11-21T10:41:07Z by root at desk" },
		{ "run " FAKE_RUN, FAKE_RUN, "run " FAKE_RUN },
		{ "run " FAKE_RUN "\nmore\n", FAKE_RUN, "run " FAKE_RUN },
		{ "", NULL, NULL },
		{ "12345\n", NULL, NULL },
		{ "run \n", NULL, NULL },
		{ "run ../../etc since x by y\n", NULL, NULL },
		{ "run UPPER since x by y\n", NULL, NULL },
		{ "run 20261121t104107-7f3a-and-much-longer by y\n", NULL, NULL },
	};
	struct fake_world world;
	struct lock lock;
	struct err err = ERR_INIT;

	fake_world_open(&world, 1, false);
	CHECK_INT(run_state_read_lock(&world.fleet_nodes[0], soon(), &lock, &err), 0);
	CHECK_STR(lock.run, "");
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		err = ERR_INIT;
		write_on_node(&world, RUNS_DIR "/lock", cases[i].text);
		CHECK_INT(run_state_read_lock(&world.fleet_nodes[0], soon(), &lock, &err),
			  cases[i].run ? 0 : -1);
		CHECK_STR(lock.run, cases[i].run ? cases[i].run : "");
		if (cases[i].run)
			CHECK_STR(lock.message, cases[i].message);
		else
			CHECK_INT(err.code, ERR_REMOTE);
	}
	/* its words are cut, not its end */
	scoped(mem) char *longer = mem_printf("run " FAKE_RUN " by %01000d\n", 0);
	write_on_node(&world, RUNS_DIR "/lock", longer);
	CHECK_INT(run_state_read_lock(&world.fleet_nodes[0], soon(), &lock, &err), 0);
	CHECK_INT(strlen(lock.message), sizeof(lock.message) - 1);
	fake_world_close(&world);
}

static void test_names(void)
{
	static const char *const good[] = { FAKE_RUN, "a", "0-0" };
	static const char *const wrong[] = { "",     ".",        "..",
					     "../x", "a/b",      "-a",
					     "a b",  "A",        "a.b",
					     "a\n",  "\xc3\xa9", "012345678901234567890123456a" };
	scoped(arena) struct arena *arena = arena_new();
	struct fake_world world;

	fake_world_open(&world, 1, false);
	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++)
		CHECK(is_run_name(good[i]));
	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		struct run_state state;
		struct err err = ERR_INIT;
		CHECK(!is_run_name(wrong[i]));
		CHECK_INT(run_state_read(&world.fleet_nodes[0], wrong[i], arena, soon(), &state,
					 &err),
			  -1);
		CHECK_INT(err.code, ERR_USAGE);
	}
	fake_world_close(&world);
}

static void test_runs(void)
{
	struct fake_world world;
	char runs[3][RUN_ID_SIZE];
	size_t count = 9, older = 9;
	struct err err = ERR_INIT;

	fake_world_open(&world, 1, false);
	CHECK_INT(run_state_list_runs(&world.fleet_nodes[0], soon(), runs, 3, &count, &older, &err),
		  0);
	CHECK_INT(count, 0);
	CHECK_INT(older, 0);
	write_on_node(&world, RUNS_DIR "/lock", "");
	write_on_node(&world, RUNS_DIR "/README-X/x", "");
	write_on_node(&world, RUNS_DIR "/20260102t000000-0002/x", "");
	write_on_node(&world, RUNS_DIR "/20260101t000000-0001/x", "");
	CHECK_INT(run_state_list_runs(&world.fleet_nodes[0], soon(), runs, 3, &count, &older, &err),
		  0);
	CHECK_INT(count, 2);
	CHECK_STR(runs[0], "20260101t000000-0001");
	CHECK_STR(runs[1], "20260102t000000-0002");
	CHECK_INT(older, 0);
	CHECK_INT(run_state_list_runs(&world.fleet_nodes[0], soon(), runs, 1, &count, &older, &err),
		  0);
	/* the newest are kept */
	CHECK_INT(count, 1);
	CHECK_INT(older, 1);
	CHECK_STR(runs[0], "20260102t000000-0002");
	fake_world_close(&world);
}

/* In its place, parked by the run that holds the lock, or nowhere. */
static void test_manifest(void)
{
	struct fake_world world;
	struct err err = ERR_INIT;
	char *path = NULL;

	fake_world_open(&world, 1, false);
	struct node *node = &world.fleet_nodes[0];
	CHECK_INT(run_state_find_manifest(node, "etcd", soon(), &path, &err), 0);
	CHECK_STR(path, "/etc/kubernetes/manifests/etcd.yaml");
	mem_scoped(&path);
	CHECK_INT(run_state_find_manifest(node, "other", soon(), &path, &err), 0);
	CHECK_STR(path, NULL);
	write_on_node(&world, RUNS_DIR "/" FAKE_RUN "/parked/other.yaml", "");
	CHECK_INT(run_state_find_manifest(node, "other", soon(), &path, &err), 0);
	CHECK_STR(path, NULL);
	write_on_node(&world, RUNS_DIR "/lock", "run " FAKE_RUN "\n");
	CHECK_INT(run_state_find_manifest(node, "other", soon(), &path, &err), 0);
	CHECK_STR(path, RUNS_DIR "/" FAKE_RUN "/parked/other.yaml");
	mem_scoped(&path);
	CHECK_INT(run_state_find_manifest(node, "none", soon(), &path, &err), 0);
	CHECK_STR(path, NULL);
	world.nodes[0].lost = true;
	CHECK_INT(run_state_find_manifest(node, "etcd", soon(), &path, &err), -1);
	CHECK_STR(path, NULL);
	CHECK_INT(err.code, ERR_SSH);
	fake_world_close(&world);
}

TESTS(TEST(test_round_trip), TEST(test_host_without_member), TEST(test_phases), TEST(test_tidy),
      TEST(test_take_over), TEST(test_damaged), TEST(test_lock), TEST(test_names), TEST(test_runs),
      TEST(test_manifest))
