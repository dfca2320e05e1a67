/*
 * test_find_run: with which members an earlier run can go on: those that it was begun with, and
 * without one that is gone for good only in the direction that is still possible.
 */
#include "base/test/check.h"
#include "plugin/cli/options.h"
#include "plugin/run/find_run.h"
#include "plugin/run/run_playbook.h"

#include <string.h>

#define THEN "m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380,m3=https://10.0.0.3:2380"

static struct plan plan;
static struct discovery discovery;
static struct run_state record;
static struct earlier_run earlier;
static struct options opts;

/* A run of that playbook, found on m1 and m2. */
static void make_run(const char *playbook, const char *without, enum run_phase phase)
{
	struct playbook book;
	struct err err = ERR_INIT;

	plan_begin(&plan);
	discovery = (struct discovery){ .arena = plan.arena, .cluster.count = 2 };
	discovery.cluster.members[0] = (struct member){ .name = "m1",
							.node = "cp-1",
							.data_dir = "/var/lib/etcd",
							.peer_url = "https://10.0.0.1:2380" };
	discovery.cluster.members[1] = (struct member){ .name = "m2",
							.node = "cp-2",
							.peer_url = "https://10.0.0.2:2380" };
	discovery.hosts[0].has_api = discovery.hosts[1].has_api = true;
	CHECK_INT(run_playbook_read(&plan, playbook, &book, &err), 0);
	record = (struct run_state){ .found = true,
				     .locked = true,
				     .ctx.playbook = playbook,
				     .ctx.playbook_sha256 = plan.ctx.playbook_sha256,
				     .cluster = "prod",
				     .ctx.token = "etcd-backup-1",
				     .ctx.initial_cluster = THEN };
	earlier = (struct earlier_run){ .run = "20261122t101112-abcd",
					.record = &record,
					.phase = phase,
					.locked = true,
					.committed = phase == PHASE_API_STARTED };
	opts = (struct options){ .command = "resume",
				 .without.names = { { without }, without != NULL } };
}

static void check_goes_on(const char *left_out)
{
	struct playbook book;
	struct err err = ERR_INIT;

	CHECK_INT(find_run_context(&options_link(&opts)->run, &plan, &discovery, &earlier, &book,
				   &err),
		  0);
	CHECK_STR(err.text, "");
	CHECK_STR(earlier.left_out, left_out);
	plan_release(&plan);
}

static void check_refused(const char *message, const char *hint)
{
	struct playbook book;
	struct err err = ERR_INIT;

	CHECK_INT(find_run_context(&options_link(&opts)->run, &plan, &discovery, &earlier, &book,
				   &err),
		  -1);
	CHECK_ERR(err, ERR_UNSAFE, message);
	CHECK_HAS(err.hint, hint);
	plan_release(&plan);
}

/* The program was replaced by a newer one, whose playbook is another. */
static void test_other_version(void)
{
	struct playbook book;
	struct err err = ERR_INIT;

	make_run("restore", NULL, PHASE_STAGED);
	record.ctx.initial_cluster = "m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380";
	const char *text = "name: restore\nsteps:\n- {do: lock-nodes, undo: unlock-nodes}\n";
	CHECK_INT(playbook_read(plan.arena, text, strlen(text), &book, &err), 0);
	record.ctx.playbook_sha256 = arena_strdup(plan.arena, book.sha256);
	CHECK_INT(find_run_context(&options_link(&opts)->run, &plan, &discovery, &earlier, &book,
				   &err),
		  -1);
	CHECK_ERR(err, ERR_CONFIG, "another version of playbook");

	err = ERR_INIT;
	record.ctx.playbook_text = text;
	earlier.states[0] = record; /* one node alone must not choose the steps for the others */
	CHECK_INT(find_run_context(&options_link(&opts)->run, &plan, &discovery, &earlier, &book,
				   &err),
		  -1);
	CHECK_ERR(err, ERR_CONFIG, "another version of playbook");

	err = ERR_INIT;
	earlier.states[1] = record;
	CHECK_INT(find_run_context(&options_link(&opts)->run, &plan, &discovery, &earlier, &book,
				   &err),
		  0);
	CHECK_INT(book.count, 1);
	CHECK_STR(plan.ctx.playbook_sha256, record.ctx.playbook_sha256);
	plan_release(&plan);
}

/* What the nodes have of a run is held against the journal, and against the limits of a new run. */
static void test_record_is_checked(void)
{
	static const char *const keys[] = { "playbook", "playbookSHA256", "initialClusterToken",
					    "snapshotSHA256", "target" };

	for (size_t changed = 0; changed <= 5; changed++) {
		make_run("restore", NULL, PHASE_STAGED);
		record.ctx.initial_cluster = "m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380";
		const char *values[] = { "restore", record.ctx.playbook_sha256, record.ctx.token,
					 NULL, NULL };
		struct tree *header = tree_map(plan.arena);
		for (size_t i = 0; i < 5; i++)
			if (i == changed || values[i])
				tree_set_string(plan.arena, header, keys[i],
						i == changed ? "other" : values[i]);
		earlier.journal = (struct journal_story){ .header = header, .path = "run.jsonl" };
		if (changed < 5)
			check_refused("run.jsonl", "");
		else
			check_goes_on(NULL);
	}
	make_run("restore", NULL, PHASE_STAGED);
	record.ctx.initial_cluster = "m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380";
	earlier.states[1].ctx.bump_revision = ((uint64_t)1 << 54) + 1;
	check_refused("cp-2...bump", "");
}

static void test_nodes_disagree(void)
{
	for (int i = 0; i < 3; i++) {
		struct err err = ERR_INIT;
		make_run("restore", NULL, PHASE_STAGED);
		discovery.hosts[1].node.name = "cp-2";
		earlier.states[0] = earlier.states[1] = record;
		earlier.states[1].ctx.playbook = i == 1 ? "clean" : "restore";
		earlier.states[1].drill_port = i == 2;
		CHECK_INT(earlier_run_merge(&discovery, NULL, &earlier, &err), i ? -1 : 0);
		CHECK_HAS(err.text, i ? "cp-2 disagrees" : "");
		plan_release(&plan);
	}
}

/* The user pastes this on another node. */
static void test_reset_is_quoted(void)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct cluster cluster = { .members = { { .data_dir = "/a b", .wal_dir = "/c;" } } };

	CHECK_HAS(rejoin_reset(&cluster, arena), "rm -rf '/a b' '/c;' /etc/");
}

static void test_members(void)
{
	make_run("restore", NULL, PHASE_STAGED);
	check_refused("members have changed", "--without MEMBER");
	make_run("restore", "m2", PHASE_STAGED); /* another one is missing */
	check_refused("members have changed", "name all nodes");
	make_run("restore", NULL, PHASE_STAGED);
	record.ctx.initial_cluster = "m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380";
	check_goes_on(NULL);
	/* a run that was begun without that member left_out nobody */
	make_run("restore", "m3", PHASE_STAGED);
	record.ctx.initial_cluster = "m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380";
	check_goes_on(NULL);
}

static void test_without(void)
{
	/* before the commit it can only be undone */
	make_run("restore", "m3", PHASE_STAGED);
	check_refused("not reached", "--undo --without m3");
	make_run("restore", "m3", PHASE_STAGED);
	opts.run.undo = true;
	check_goes_on("m3");
	CHECK(!plan.ctx.quorum_lost);
	make_run("restore", "m3", PHASE_STAGED);
	earlier.undoing = true;
	check_goes_on("m3");
	/* and past it only the way on; the journal may know of a commit that no node does */
	make_run("restore", "m3", PHASE_API_STARTED);
	check_goes_on("m3");
	make_run("restore", "m3", PHASE_API_STARTED);
	opts.run.undo = true;
	check_refused("past...API server", "resume 20261122t101112-abcd --without m3");
	make_run("restore", "m3", PHASE_ETCD_STARTED);
	earlier.journal.committed = opts.run.undo = true;
	check_refused("past...local journal", "resume 20261122t101112-abcd --without m3");
	make_run("restore", "m3", PHASE_ETCD_STARTED);
	earlier.journal.committed = true;
	check_goes_on("m3");
	/*
	 * which had it noted nowhere, and went back: another node dies, and that is led to its end
	 */
	make_run("restore", "m3", PHASE_ETCD_STARTED);
	earlier.journal.committed = earlier.undoing = opts.run.undo = true;
	check_goes_on("m3");
	CHECK(!earlier.committed);
	/* one that was never started has no name in the lists */
	make_run("restore", "https://10.0.0.3:2380", PHASE_STAGED);
	opts.run.undo = true;
	check_goes_on("m3");
	/* a clean builds nothing with it */
	make_run("clean", "m3", PHASE_LOCKED);
	check_goes_on("m3");
}

#define URL(n) "https://10.0.0." n ":2380"
static const char three[] = URL("1") " " URL("2") " " URL("3");
static const char four[] = URL("1") " " URL("2") " " URL("3") " " URL("4");

/* What is to have its quorum is the data that serves at the end, and not the members of the run. */
static void test_voters(void)
{
	static const struct {
		const char *playbook;
		bool back;
		const char *before;
		bool none;
	} cases[] = { { "restore", true, NULL, false },    { "restore", true, three, false },
		      { "restore", true, four, true },     { "restore", true, URL("2"), false },
		      { "restore", true, URL("3"), true }, { "restore", false, four, false } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		make_run(cases[i].playbook, "m3", cases[i].back ? PHASE_STAGED : PHASE_API_STARTED);
		opts.run.undo = cases[i].back;
		earlier.states[1].voters_before = cases[i].before;
		earlier.states[1].found = true;
		check_goes_on("m3");
		CHECK(plan.ctx.quorum_lost == cases[i].none);
		CHECK_STR(plan.nodes[1].voters_before, cases[i].before);
	}
}

/* A rollback needs all voters of the old data; when they are not known it is tried. */
static void test_target(void)
{
	static const char *const voters[] = { NULL, URL("1"), three, four, URL("3") };

	for (size_t i = 0; i < 5; i++) {
		struct err err = ERR_INIT;
		make_run("restore", NULL, PHASE_API_STARTED);
		earlier.states[0].voters_before = voters[i];
		CHECK_INT(find_run_check_target(&discovery.cluster, &earlier, &err),
			  i < 2 ? 0 : -1);
		CHECK_HAS(err.text, i < 2 ? "" : "none of these nodes");
		plan_release(&plan);
	}
}

/* Two of four nodes. */
static void test_two(void)
{
	static const char *const without[] = { "m3,m4", "m3", "m4,m3,m9" };

	for (size_t i = 0; i < 3; i++)
		for (int undo = 0; undo < 2; undo++) {
			make_run("restore", without[i], undo ? PHASE_STAGED : PHASE_API_STARTED);
			record.ctx.initial_cluster = THEN ",m4=https://10.0.0.4:2380";
			opts.run.undo = undo;
			if (i == 1) {
				check_refused("members have changed", "--without MEMBER,...");
				continue;
			}
			check_goes_on("m3, m4");
			CHECK(plan.ctx.quorum_lost);
		}
	make_run("clean", "m3,m4", PHASE_LOCKED); /* whether they serve does not matter */
	record.ctx.initial_cluster = THEN ",m4=https://10.0.0.4:2380";
	check_goes_on("m3, m4");
	CHECK(!plan.ctx.quorum_lost);
	make_run("restore", "m3,m4", PHASE_STAGED);
	record.ctx.initial_cluster = "m4=https://10.0.0.4:2380," THEN; /* in any order */
	check_refused("without m4, m3 ...undone", "--undo --without m3,m4");
	/* another URL is another member */
	make_run("restore", "m3", PHASE_API_STARTED);
	record.ctx.initial_cluster = "m1=https://10.0.0.1:2380,m2=https://10.0.0.9:2380";
	check_refused("members have changed", "name all nodes");
}

/*
 * Three nodes, of which the last two still have the run; the first is of a cluster with these
 * voters.
 */
static void make_run_outside(const char *voters)
{
	static const char *const names[] = { "cp-1", "cp-2", "cp-3" };

	make_run("restore", NULL, PHASE_API_STARTED);
	discovery.cluster.members[discovery.cluster.count++] = (struct member){
		.name = "m3", .node = "cp-3", .peer_url = "https://10.0.0.3:2380"
	};
	discovery.hosts[2].has_api = true;
	discovery.hosts[0].listed_voters = voters;
	for (size_t i = 0; i < 3; i++) {
		discovery.hosts[i].node.name = names[i];
		earlier.states[i].locked = i > 0;
	}
}

/*
 * Where the others have become a cluster without them nothing of the run is put in place any more.
 */
static void test_outside(void)
{
	make_run_outside(URL("1"));
	check_refused("without cp-2, cp-3: run",
		      "kubeadm reset -f --skip-phases remove-etcd-member; rm -rf ");
	make_run_outside(URL("1") " " URL("2"));
	check_refused("without cp-3: run", "etcd-backup repair node");
	make_run_outside(three);
	check_goes_on(NULL);
	make_run_outside(NULL); /* it does not answer */
	check_goes_on(NULL);
}

/* Else its API server would stay stopped for good, or go on with the old data. */
static void test_host_without_member(void)
{
	enum { FORGOTTEN, BY_NAME, BY_ADDRESS, GONE };

	for (int how = FORGOTTEN; how <= GONE; how++) {
		make_run("restore", how == GONE ? "api-1" : NULL, PHASE_API_STARTED);
		record.ctx.initial_cluster = "m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380";
		record.other_hosts = "api-1=fd00::9";
		discovery.cluster.other_count = how == BY_NAME || how == BY_ADDRESS;
		discovery.hosts[2].node = (struct node){ .address = "fd00::9" };
		if (how == BY_NAME)
			discovery.hosts[2].node = (struct node){ .name = "api-1" };
		if (how == FORGOTTEN)
			check_refused("api-1", "api-1=fd00::9...--without api-1");
		else
			check_goes_on(NULL);
	}
}

static void test_old_data_text(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct play_node node = { .old_data_bytes = 151 << 20, .old_data_time = 1795257600 };

	CHECK_STR(old_data_text(arena, &node, node.old_data_time + (52 * 3600)),
		  "151Mi, replaced 2d4h ago");
	node = (struct play_node){ .old_data_bytes = 8 << 10 };
	CHECK_STR(old_data_text(arena, &node, 1795257600), "8Ki, no old data");
}

TESTS(TEST(test_old_data_text), TEST(test_members), TEST(test_other_version), TEST(test_without),
      TEST(test_two), TEST(test_voters), TEST(test_target), TEST(test_outside),
      TEST(test_host_without_member), TEST(test_record_is_checked), TEST(test_nodes_disagree),
      TEST(test_reset_is_quoted))
