/*
 * fuzz_answers: the node is the attacker (hostile_node.h).  Every step, and whatever reads what
 * runs have left on a node (run_state.c, list_runs.c), asks nodes that answer what the input says:
 * it ends by its deadline, with an error that has words, or with what can be believed.
 */
#include "plugin/run/fuzz/hostile_node.h"
#include "plugin/run/list_runs.h"

enum { LIMIT_MS = 3000 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static struct discovery discovery; /* its nodes, its fleet */

static void make_nodes(void)
{
	static const char *const names[NODES] = { "cp-1", "cp-2", "cp-3" };

	discovery.cluster = (struct cluster){ .name = "c", .count = NODES };
	discovery.node_count = NODES;
	for (size_t i = 0; i < NODES; i++) {
		discovery.hosts[i].node =
			(struct node){ .name = names[i], .address = "127.0.0.1", .ops = &ops };
		discovery.hosts[i].reached = true;
		discovery.cluster.members[i] = (struct member){
			.name = names[i],
			.node = names[i],
			.address = "127.0.0.1",
			.peer_url = (const char *const[]){ "https://10.0.0.1:2380",
							   "https://10.0.0.2:2380",
							   "https://10.0.0.3:2380" }[i],
			.client_url = "https://127.0.0.1:2379",
			.listen_client = "https://127.0.0.1:2379",
			.data_dir = DATA,
			.data_flag = DATA,
			.ca_file = "/etc/kubernetes/pki/etcd/ca.crt",
			.cert_file = "/etc/kubernetes/pki/etcd/server.crt",
			.key_file = "/etc/kubernetes/pki/etcd/server.key",
			.image = "etcd:3.5.16",
			.version = "3.5.16"
		};
	}
	discover_open_fleet(&discovery, NODES);
}

/* --- what asks it */

static const struct play_drill *make_drill(void)
{
	static struct object_count pods = { .resource = "pods", .count = 1 };
	static const struct object_counts objects = { .resources = &pods, .resource_count = 1 };
	static struct play_drill drill = { .port = 23790,
					   .api = true,
					   .hash = 3,
					   .limit_s = 60,
					   .objects = &objects,
					   .secrets = { { "default", "s", "" } },
					   .secret_count = 1 };

	drill.certificate = certificate();
	return &drill;
}

/* As the playbooks use it: some steps need what only their run has. */
static void run_step(const struct step_type *type, uint8_t how)
{
	struct cluster *cluster = &discovery.cluster;
	static const char file[] = "/etc/kubernetes/pki/x";
	const struct apiserver api = { .port = 6443,
				       .ca_file = file,
				       .token_key = file,
				       .etcd_ca = file,
				       .etcd_cert = file,
				       .etcd_key = file };
	struct play_node nodes[NODES] = { 0 };
	struct play_ctx ctx = { .run = RUN,
				.token = "token",
				.holder = "me",
				.cluster = cluster,
				.found = cluster,
				.nodes = nodes,
				.snapshot_path = "/dev/null",
				.snapshot_sha256 = SHA,
				.snapshot_revision = 7,
				.bump_revision = 1000,
				.operator= "me",
				.initial_cluster = "cp-1=https://10.0.0.1:2380",
				.playbook = "restore",
				.undoing = how & 1,
				.quorum_lost = how & 4,
				.snapshot_alarms = how & 8 ? 1 : 0 };
	struct err err = ERR_INIT;

	if (strstr(type->name, "kept") || how & 0x10)
		ctx.target_run = OTHER;
	if (strstr(type->name, "drill"))
		ctx.drill = make_drill();
	for (size_t i = 0; i < NODES; i++) {
		cluster->members[i].wal_dir = how & 0x40 ? WAL : NULL;
		nodes[i] = (struct play_node){ .member = &cluster->members[i],
					       .api = api,
					       .has_api = true,
					       .data_existed = how & 0x80,
					       .expected_member = i + 1,
					       .expected_cluster = 2,
					       .hash = 3,
					       .drill = { .written = 8 } };
	}
	for (size_t i = 0; i < NODES; i++)
		if (type->run(&discovery.hosts[i].node, &ctx, the.now + LIMIT_MS, &err)) {
			if (!err.code || !err.text[0])
				abort();
			return;
		}
	if (type->evaluate)
		type->evaluate(&ctx, &err);
}

static void find_runs(void)
{
	static struct run_list runs;
	struct err err = ERR_INIT;

	discovery.arena = arena_new();
	for (size_t i = 0; i < NODES; i++)
		discovery.hosts[i].arena = arena_new();
	list_runs(&discovery, &runs, &err);
	for (size_t i = 0; i < NODES; i++)
		arena_free(discovery.hosts[i].arena);
	arena_free(discovery.arena);
}

static void read_state(uint8_t which)
{
	scoped(arena) struct arena *arena = arena_new();
	struct node *node = &discovery.hosts[0].node;
	uint64_t deadline = the.now + LIMIT_MS;
	char runs[4][RUN_ID_SIZE];
	struct err err = ERR_INIT;
	struct run_state state;
	struct lock lock;
	size_t count, older;
	char *path;

	if (which == 0) {
		if (!run_state_read_lock(node, deadline, &lock, &err) && lock.run[0] &&
		    !is_run_name(lock.run))
			abort();
	} else if (which == 1) {
		if (!run_state_list_runs(node, deadline, runs, 4, &count, &older, &err))
			for (size_t i = 0; i < count; i++)
				if (!is_run_name(runs[i]))
					abort();
	} else if (which == 2) {
		if (!run_state_read(node, RUN, arena, deadline, &state, &err) && state.found &&
		    state.ctx.target_run && !is_run_name(state.ctx.target_run))
			abort();
	} else if (!run_state_find_manifest(node, "etcd", deadline, &path, &err)) {
		free(path);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	enum { STATES = 4 };
	size_t count = 0;

	if (!discovery.fleet)
		make_nodes();
	while (step_types[count].name)
		count++;
	the.at = data;
	the.end = data + len;
	the.now = 1000;
	the.late = 0;
	size_t what = take_byte() % (count + STATES + 1);
	if (what < count)
		run_step(&step_types[what], take_byte());
	else if (what < count + STATES)
		read_state((uint8_t)(what - count));
	else
		find_runs();
	return 0;
}
