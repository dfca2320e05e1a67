/*
 * test_drill: the real drill playbook on three fake nodes: what it proves, what it refuses, and
 * that nothing is left.
 */
#include "base/mem.h"
#include "drill_trial.h"
#include "steps/run_state.h"

static void test_good(void)
{
	struct trial t;

	trial_open(&t);
	trial_play(&t);
	CHECK_INT(t.outcome, PLAY_DONE);
	CHECK_INT(t.undone, PLAY_UNDONE);
	CHECK_STR(t.err.text, "");
	for (size_t i = 0; i < NODES; i++) {
		const struct drill_node *drill = &t.world.play_nodes[i].drill;
		CHECK(!drill->scratch.no_cgroup);
		CHECK_STR(drill->version, "3.5.16");
		CHECK_INT(drill->revision, 7);
		CHECK_INT(drill->written, 8 + i);
		CHECK_INT(drill->api_objects, i ? 0 : 2);
	}
	CHECK_STR(t.world.play_nodes[0].drill.not_served, ""); /* "ranges" is internal */
	CHECK_INT(t.world.play_nodes[0].drill.unserved, 0);
	trial_close(&t);
}

/* A custom resource whose versions only a pod of the real cluster can convert. */
static void test_not_counted(void)
{
	struct trial t;

	trial_open(&t);
	t.world.nodes[0].no_converter = true;
	trial_play(&t);
	CHECK_INT(t.outcome, PLAY_DONE);
	CHECK_STR(t.err.text, "");
	CHECK_STR(t.world.play_nodes[0].drill.not_counted, "pods (2)");
	CHECK_INT(t.world.play_nodes[0].drill.unserved, 2);
	CHECK_INT(t.world.play_nodes[0].drill.api_objects, 0);
	trial_close(&t);
}

/*
 * A group that does not answer may have what is in the snapshot; one served elsewhere has nothing
 * of it.
 */
static void test_unanswered(void)
{
	static struct object_count counts[] = { { .resource = "pods", .count = 2 },
						{ .resource = "widgets.example.com", .count = 3 },
						{ .resource = "podpresets", .count = 1 } };
	const struct object_counts objects = { .resources = counts, .resource_count = 3 };
	struct play_drill drill = fake_drill;
	struct trial t;

	trial_open(&t);
	drill.objects = &objects;
	t.world.ctx.drill = &drill;
	trial_play(&t);
	CHECK_INT(t.outcome, PLAY_DONE);
	CHECK_STR(t.err.text, "");
	CHECK_STR(t.world.play_nodes[0].drill.unanswered, "widgets.example.com (3)");
	CHECK_STR(t.world.play_nodes[0].drill.silent_groups, "metrics.k8s.io, example.com");
	CHECK_STR(t.world.play_nodes[0].drill.not_served, "podpresets (1)");
	CHECK_INT(t.world.play_nodes[0].drill.unserved, 4);
	trial_close(&t);
}

/* The live etcd writes to the same disk: nothing waits until all of it is written. */
static void test_no_sync(void)
{
	static const struct fake_answer fails[] = { { "sync -f", 1, "", { 0 } }, { .has = NULL } };
	struct trial t;

	trial_open(&t);
	t.world.nodes[1].answers = fails;
	trial_play(&t);
	CHECK_INT(t.outcome, PLAY_DONE);
	CHECK_STR(t.err.text, "");
	trial_close(&t);
}

static void test_without_systemd(void)
{
	struct trial t;

	trial_open(&t);
	t.world.nodes[1].no_systemd = true;
	trial_play(&t);
	CHECK_INT(t.outcome, PLAY_DONE);
	CHECK(!t.world.play_nodes[0].drill.scratch.no_cgroup);
	CHECK(t.world.play_nodes[1].drill.scratch.no_cgroup);
	trial_close(&t);
}

static void test_without_api(void)
{
	struct play_drill drill = fake_drill;
	struct trial t;

	trial_open(&t);
	drill.api = false;
	t.world.ctx.drill = &drill;
	t.world.nodes[0].api_never_ready = true;
	trial_play(&t);
	CHECK_INT(t.outcome, PLAY_DONE);
	CHECK_INT(t.world.play_nodes[0].drill.api_objects, 0);
	trial_close(&t);
}

static void test_refuses(void)
{
	struct trial t;

	trial_open(&t);
	t.world.nodes[2].little_memory = true;
	check_fails(&t, PLAY_UNTOUCHED, "cp-3: check-drill: 1 MiB of memory...256 MiB");
	trial_open(&t);
	t.world.nodes[1].port_taken = true;
	check_fails(&t, PLAY_UNTOUCHED, "cp-2: check-drill: port 12379...in use");
	trial_open(&t);
	t.world.nodes[1].full = true;
	check_fails(&t, PLAY_UNDONE, "cp-2: put-snapshot: ");
	CHECK(!t.snapshot_at_fault);
}

static void test_finds(void)
{
	struct play_drill drill = fake_drill;
	struct trial t;

	trial_open(&t);
	drill.hash = 3;
	t.world.ctx.drill = &drill;
	check_fails(&t, PLAY_UNDONE, "snapshot (HashKV 00000001 and 00000003)");
	CHECK(t.snapshot_at_fault);
	trial_open(&t);
	t.world.nodes[2].hash_differs = true;
	check_fails(&t, PLAY_UNDONE, "cp-1 and cp-3 have different data");
	trial_open(&t);
	t.world.nodes[1].writes_lost = true;
	check_fails(&t, PLAY_UNDONE, "cp-2: read-drill: ...lacks...cp-1");
	CHECK(!t.snapshot_at_fault);
	trial_open(&t);
	t.world.nodes[0].no_key = true;
	check_fails(
		&t, PLAY_UNDONE,
		"cp-1: read-drill-api: /api/v1/namespaces/ns/secrets/s: HTTP 500: Internal error "
		"occurred: no matching key");
	CHECK(t.snapshot_at_fault);
	CHECK_HAS(t.err.hint, "k8s:enc:aescbc:v1:key1");
}

/* An API server that has no time, or whose etcd has none: the Secret was not looked at. */
static void test_slow_secret(void)
{
	static const int slow[] = { 429, 500, 503, 504 };
	struct trial t;

	for (size_t i = 0; i < sizeof(slow) / sizeof(slow[0]); i++) {
		trial_open(&t);
		t.world.nodes[0].api_status = slow[i];
		check_fails(&t, PLAY_UNDONE, "cp-1: read-drill-api: /api/v1/namespaces/ns/secrets");
		CHECK(!t.snapshot_at_fault);
		CHECK_STR(t.err.hint, "");
	}
}

/*
 * Whoever removes what a dead one left may have the nodes in another order: no server of it goes on
 * where the first one was.
 */
static void test_other_order(void)
{
	struct node turned[NODES];
	struct play_node nodes[NODES];
	struct err err = ERR_INIT;
	struct trial t;

	trial_open(&t);
	struct play play = { .playbook = &t.book, .fleet = t.world.fleet, .ctx = &t.world.ctx };
	CHECK_INT(play_run(&play, &err), PLAY_DONE);
	CHECK(t.world.machines[0].drill_api);
	for (size_t i = 0; i < NODES; i++) {
		turned[i] = t.world.fleet_nodes[NODES - 1 - i];
		turned[i].index = i;
		nodes[i] = t.world.play_nodes[NODES - 1 - i];
	}
	t.world.ctx.nodes = nodes;
	play.fleet = fleet_new(turned, NODES);
	CHECK_INT(play_undo(&play, &err), PLAY_UNDONE);
	CHECK_STR(err.text, "");
	CHECK_INT(t.world.machines[0].drill_api, 0);
	scoped(mem) char *after = fake_world_tree(&t.world);
	CHECK_STR(after, t.before);
	CHECK_STR(fake_world_broken(&t.world), NULL);
	fleet_free(play.fleet);
	trial_close(&t);
}

static void test_counts(void)
{
	struct object_count one = { .resource = "pods", .count = 3 };
	const struct object_counts objects = { .resources = &one, .resource_count = 1 };
	struct play_drill drill = fake_drill;
	struct trial t;

	trial_open(&t);
	drill.objects = &objects;
	t.world.ctx.drill = &drill;
	check_fails(&t, PLAY_UNDONE, "pods: 2 ...API... 3 ...snapshot");
}

/* One lock for both. */
static void test_lock(void)
{
	struct err err = ERR_INIT;
	struct playbook restore;
	struct trial t;

	trial_open(&t);
	struct play_ctx drill = t.world.ctx;
	CHECK_INT(step_lock_nodes(&t.world.fleet_nodes[1], &drill, deadline_in(5000), &err), 0);
	matrix_book(t.arena, "restore", &restore);
	matrix_context(&t.world, &restore);
	memcpy(t.world.ctx.run, "20261121t104108-0000", 21);
	struct play play = { .playbook = &restore, .fleet = t.world.fleet, .ctx = &t.world.ctx };
	CHECK_INT(play_run(&play, &err), PLAY_UNTOUCHED);
	CHECK_HAS(err.text, "cp-2: check-nodes: ...lock: run " FAKE_RUN);
	struct err second = ERR_INIT;
	CHECK_INT(step_unlock_nodes(&t.world.fleet_nodes[1], &drill, deadline_in(5000), &second),
		  0);

	CHECK_INT(
		step_lock_nodes(&t.world.fleet_nodes[1], &t.world.ctx, deadline_in(5000), &second),
		0);
	t.world.ctx = drill;
	play.playbook = &t.book;
	CHECK_INT(play_run(&play, &second), PLAY_UNTOUCHED);
	CHECK_HAS(second.text, "cp-2: check-nodes: ...lock: run 20261121t104108");
	trial_close(&t);
}

static void test_state(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct err err = ERR_INIT;
	struct run_state state;
	struct trial t;

	trial_open(&t);
	CHECK_INT(step_lock_nodes(&t.world.fleet_nodes[0], &t.world.ctx, deadline_in(5000), &err),
		  0);
	CHECK_INT(run_state_read(&t.world.fleet_nodes[0], FAKE_RUN, arena, deadline_in(5000),
				 &state, &err),
		  0);
	CHECK(state.found);
	CHECK_STR(state.ctx.playbook, "drill");
	CHECK_INT(state.drill_port, 12379);
	CHECK_INT(state.drill_limit_s, 60);
	trial_close(&t);
}

static void test_cluster(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct cluster cluster = { .arena = arena, .count = 1 };
	struct member *m = &cluster.members[0];
	struct play_drill drill = { .port = 20000 };
	struct err err = ERR_INIT;

	*m = (struct member){ .name = "m",
			      .peer_url = "https://10.0.0.1:2380,https://10.1.0.1:2380",
			      .listen_client = "https://127.0.0.1:2379",
			      .peer_ca_file = "a",
			      .peer_cert_file = "b",
			      .peer_key_file = "c" };
	CHECK_INT(drill_cluster(&cluster, &drill, &err), 0);
	CHECK_STR(m->peer_url, "https://10.0.0.1:20001");
	CHECK_STR(m->client_url, "https://127.0.0.1:20000");
	drill.alone = true;
	CHECK_INT(drill_cluster(&cluster, &drill, &err), 0);
	CHECK_STR(m->peer_url, "https://127.0.0.1:20001");
	drill.alone = false;
	m->peer_url = "http://[fd00::1]:2380";
	m->listen_client = "https://[::1]:2379";
	CHECK_INT(drill_cluster(&cluster, &drill, &err), 0);
	CHECK_STR(m->peer_url, "http://[fd00::1]:20001");
	CHECK_STR(m->client_url, "https://[::1]:20000");
	m->peer_url = "https://etcd.example:2380";
	m->listen_peer = "https://[::]:2380";
	CHECK_INT(drill_cluster(&cluster, &drill, &err), 0);
	CHECK_STR(m->peer_url, "https://etcd.example:20001");
	CHECK_STR(m->listen_peer, "https://[::]:20001");
	m->listen_peer = NULL;
	CHECK_INT(drill_cluster(&cluster, &drill, &err), -1);
	CHECK_HAS(err.text, "no IP address");
	m->peer_url = "https://10.0.0.1:2380";
	m->peer_key_file = NULL;
	CHECK_INT(drill_cluster(&cluster, &drill, &err), -1);
	CHECK_HAS(err.text, "peer TLS files");
}

/* Ctrl-C at one of a step's commands, and at none of another's. */
struct cut {
	struct trial *trial;
	const char *step;
	unsigned at;
};

static void cut_on_begin(void *arg, size_t number, size_t of, const struct playbook_step *step,
			 bool undo)
{
	struct cut *cut = arg;
	struct fake_node *fake = &cut->trial->world.nodes[0];
	bool here = !undo && strcmp(step->type->name, cut->step) == 0;

	(void)number;
	(void)of;
	fake->fault = here ? FAULT_CANCELLED : FAULT_NONE;
	fake->fault_at = cut->at;
}

static void cut_on_end(void *arg, const struct playbook_step *step, uint64_t ms, bool failed,
		       bool undo)
{
	(void)step;
	(void)ms;
	(void)failed;
	(void)undo;
	((struct cut *)arg)->trial->world.nodes[0].fault = FAULT_NONE;
}

/* At whichever it is: it is undone, and says so. */
static void test_cut(void)
{
	static const char *const steps[] = { "check-drill",   "start-drill", "prove-drill",
					     "write-drill",   "read-drill",  "start-drill-api",
					     "read-drill-api" };

	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		bool struck = true;
		for (unsigned at = 0; struck; at++) {
			struct trial t;
			struct cut cut = { .trial = &t, .step = steps[i], .at = at };
			int before = check_failures;
			trial_open(&t);
			t.events = (struct play_events){ .arg = &cut,
							 .step_begins = cut_on_begin,
							 .step_ended = cut_on_end };
			trial_play(&t);
			struck = t.world.machines[0].fault_hit;
			CHECK(struck || at);
			CHECK_INT(t.outcome, !struck ? PLAY_DONE
					     : i     ? PLAY_UNDONE
						     : PLAY_UNTOUCHED);
			CHECK_INT(t.err.code, struck ? ERR_CANCELLED : ERR_NONE);
			if (check_failures != before)
				fprintf(stderr, "in: %s, command %u: %s\n", steps[i], at,
					t.err.text);
			trial_close(&t);
		}
	}
}

TESTS(TEST(test_good), TEST(test_not_counted), TEST(test_unanswered), TEST(test_no_sync),
      TEST(test_without_systemd), TEST(test_without_api), TEST(test_refuses), TEST(test_finds),
      TEST(test_slow_secret), TEST(test_other_order), TEST(test_counts), TEST(test_lock),
      TEST(test_state), TEST(test_cluster), TEST(test_cut))
