#include "steps/drill.h"

#include "kube/apiserver_flags.h"
#include "kube/kube_api.h"
#include "steps/paths.h"
#include "steps/probe_own_process.h"

static const uint64_t MIB = 1024 * 1024;

struct scratch *drill_scratch(struct node *node, const struct play_ctx *ctx)
{
	struct scratch *s = &play_node(ctx, node)->drill.scratch;
	const struct scratch *local = ctx->drill->local;

	s->driver = local ? local->driver : &scratch_node_driver;
	s->local = local ? local->local : NULL;
	s->run = local ? NULL : ctx->run;
	s->node = node;
	return s;
}

struct scratch_program drill_program(const struct play_ctx *ctx, bool server)
{
	const struct play_drill *drill = ctx->drill;

	if (!server)
		return (struct scratch_program){
			.file = drill->local ? SCRATCH_ETCD : DRILL_ETCD,
			.title = drill->alone ? "the snapshot's etcd" : "the drill's etcd",
			.memory_max = 2 * scratch_etcd_memory(ctx->db_size),
			.limit_s = drill->limit_s,
		};
	return (struct scratch_program){
		.file = DRILL_SERVER,
		.title = drill->alone ? "the snapshot's API server" : "the drill's API server",
		/* it runs without a watch cache, but holds a list twice while it builds it */
		.memory_max = 2 * (ctx->db_size / 2 + 384 * MIB),
		.limit_s = drill->limit_s,
	};
}

/* The host of "https://10.0.0.1:2380,..." as it stands in a URL: "10.0.0.1", "[::1]", "cp-1". */
static const char *host_of(struct arena *arena, const char *url, bool *is_address)
{
	scoped(mem) char *host = url ? url_host(url) : mem_strdup("");

	*is_address = text_is_address(host);
	return strchr(host, ':') ? arena_printf(arena, "[%s]", host) : arena_strdup(arena, host);
}

static bool is_tls(const char *url)
{
	return url && strncmp(url, "https://", 8) == 0;
}

static int drill_member(struct arena *arena, struct member *m, const struct play_drill *drill,
			struct err *err)
{
	const char *scheme = is_tls(m->peer_url) ? "https" : "http";
	const char *client_url = m->client_url, *listen_peer = m->listen_peer;
	bool is_address;
	const bool v6 = strcmp(host_of(arena, m->listen_client, &is_address), "[::1]") == 0;
	const char *peers =
		host_of(arena, drill->alone ? "http://127.0.0.1" : m->peer_url, &is_address);
	/* etcd cannot listen on a name */
	const char *listens = is_address ? peers : host_of(arena, m->listen_peer, &is_address);

	if (!is_address)
		return err_set(err, ERR_CONFIG, "%s: peer URL %s has no IP address to listen on",
			       m->name, m->peer_url);
	if (is_tls(m->peer_url) && (!m->peer_ca_file || !m->peer_cert_file || !m->peer_key_file))
		return err_set(err, ERR_CONFIG,
			       "%s: etcd's settings do not name the peer TLS files", m->name);
	m->peer_url = arena_printf(arena, "%s://%s:%u", scheme, peers, drill->port + DRILL_PEERS);
	m->listen_peer =
		arena_printf(arena, "%s://%s:%u", scheme, listens, drill->port + DRILL_PEERS);
	m->client_url =
		arena_printf(arena, "%s://%s:%u", is_tls(m->listen_client) ? "https" : "http",
			     v6 ? "[::1]" : "127.0.0.1", drill->port + DRILL_CLIENTS);
	m->listen_client = m->client_url;
	m->metrics_url = NULL;
	m->quota = INT64_MAX; /* see etcd_flags(): nothing needs to be defragmented */
	if (!drill->remote_api)
		return 0;
	/* as the live member, it serves the API server under a name that its certificate has */
	const char *clients = host_of(arena, client_url, &is_address);
	scheme = is_tls(client_url) ? "https" : "http";
	m->client_url =
		arena_printf(arena, "%s://%s:%u", scheme, clients, drill->port + DRILL_CLIENTS);
	m->listen_client = is_address ? m->client_url
				      : arena_printf(arena, "%s://%s:%u", scheme,
						     host_of(arena, listen_peer, &is_address),
						     drill->port + DRILL_CLIENTS);
	return 0;
}

int drill_cluster(struct cluster *cluster, const struct play_drill *drill, struct err *err)
{
	for (size_t i = 0; i < cluster->count; i++)
		if (drill_member(cluster->arena, &cluster->members[i], drill, err))
			return -1;
	return 0;
}

struct kube *drill_api_client(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			      struct err *err)
{
	const struct apiserver own = {
		.advertise_address = "127.0.0.1",
		.port = ctx->drill->port + DRILL_API,
		.ca_file = RUN_PATH(ctx->run, DRILL_API_DIR "/" APISERVER_CA),
		.client_cert = RUN_PATH(ctx->run, DRILL_API_DIR "/" APISERVER_CERT),
		.client_key = RUN_PATH(ctx->run, DRILL_API_DIR "/" APISERVER_KEY)
	};

	return kube_through_node(node, &own, NULL, deadline, err);
}

/* The terms follow playbooks/restore.yaml; docs/drill.md explains them. */
uint64_t drill_forecast_api_down(const struct drill_measured *m)
{
	uint64_t more = m->turns > 1 ? m->turns - 1 : 0;
	uint64_t down = FORECAST_STOP_MS + FORECAST_SWAP_MS;

	down += FORECAST_KUBELET_ETCD_MS + m->etcd_start;
	down += more * (FORECAST_KUBELET_TURN_MS + m->etcd_start);
	down += m->etcd_healthy;
	return down + FORECAST_KUBELET_API_MS + m->api_start;
}

enum { LOOK_MS = 10 * 1000 };

static void hint_at_memory(enum scratch_end end, const struct play_drill *drill, bool server,
			   struct err *err)
{
	if (end == SCRATCH_NO_MEMORY)
		err_hint(err, "retry when the node is less busy, or %s",
			 drill->alone ? "choose another node with --node NAME"
				      : "run drill --local on another machine");
	else if (end == SCRATCH_OVER_LIMIT && drill->alone)
		err_hint(err, "request fewer objects at once, or restore the snapshot into a test "
			      "cluster");
	else if (end == SCRATCH_OVER_LIMIT && server)
		err_hint(err, "--api=false runs the drill without the API server");
	else if (end == SCRATCH_OVER_LIMIT)
		err_hint(err, "that is twice what it should need; verify checks the snapshot "
			      "without etcd");
}

bool drill_why_ended(struct node *node, const struct play_ctx *ctx, bool server, struct err *err)
{
	struct scratch *s = drill_scratch(node, ctx);

	if (err->code == ERR_CANCELLED || err->code == ERR_UNSAFE)
		return false;
	/* check etcd first: the API server exits when etcd does */
	for (size_t i = !play_node(ctx, node)->member; i < (server ? 2 : 1); i++) {
		const struct scratch_program program = drill_program(ctx, i == 1);
		bool running;
		if (s->driver->is_running(s, &program, deadline_in(LOOK_MS), &running, NO_ERR))
			return false;
		if (!running) {
			hint_at_memory(scratch_explain(s, &program, err), ctx->drill, i == 1, err);
			return true;
		}
	}
	return false;
}

static int set_not_running(const struct play_ctx *ctx, const struct play_node *self,
			   const char *name, struct err *err)
{
	bool etcd = strcmp(name, "etcd") == 0;
	scoped(mem) char *proof =
		etcd ? mem_printf("has %s/member/snap/db open", self->member->data_dir)
		     : mem_printf("listens on port %u", self->api.port);

	err_set(err, ERR_REMOTE,
		"%s is not running here, so its binary cannot be copied: no process of that name "
		"in the host network %s",
		name, proof);
	return etcd ? -1
		    : err_hint(err, "retry when the API server is running, or %s",
			       ctx->drill->alone ? "choose another node with --node"
						 : "skip it: drill --api=false");
}

int own_program_fetch(struct node *node, const struct play_ctx *ctx, const char *name,
		      const char *path, uint64_t deadline, struct err *err)
{
	scoped(mem) char *to = path_run(ctx, path);
	struct pids pids;

	if (probe_own_process(node, ctx, name, deadline, &pids, err))
		return -1;
	if (!pids.count)
		return set_not_running(ctx, play_node(ctx, node), name, err);
	/* /proc/PID/exe leads to the file itself, also in a container */
	scoped(mem) char *exe = mem_printf("/proc/%s/exe", pids.list[0]);
	scoped(mem) char *directory =
		path_run(ctx, "tool"); /* only a member's host has it already */
	if (node_run(node, argv("install", "-d", "-m", "0700", directory), deadline, NULL, err))
		return -1;
	return node_run(node, argv("install", "-m", "0700", exe, to), deadline, NULL, err);
}
