#include "steps/drill.h"

#include "base/mem.h"
#include "kube/apiserver_flags.h"
#include "kube/kube_api.h"
#include "steps/paths.h"
#include "steps/probe_own_process.h"
#include "steps/step_drill_local.h"
#include "steps/systemd_unit.h"

#include <string.h>

static const uint64_t MIB = 1024 * 1024;

/* etcd maps the whole database, and keeps an index of all keys. */
uint64_t drill_etcd_memory(uint64_t db_size)
{
	return db_size + 256 * MIB;
}

/* The API server runs without a watch cache, but holds a list twice while it builds it. */
uint64_t drill_api_memory(uint64_t db_size)
{
	return db_size / 2 + 384 * MIB;
}

/* Today's etcd and etcdutl are 40 MiB together, and kube-apiserver up to 130. */
uint64_t drill_program_space(bool api)
{
	return (api ? 64 + 192 : 64) * MIB;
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
	scoped(mem) char *directory = path_run(ctx, DRILL_API_DIR);
	scoped(mem) char *ca = mem_printf("%s/" APISERVER_CA, directory);
	scoped(mem) char *cert = mem_printf("%s/" APISERVER_CERT, directory);
	scoped(mem) char *key = mem_printf("%s/" APISERVER_KEY, directory);
	const struct apiserver own = { .advertise_address = "127.0.0.1",
				       .port = ctx->drill->port + DRILL_API,
				       .ca_file = ca,
				       .client_cert = cert,
				       .client_key = key };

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

static int set_over_limit(const struct play_ctx *ctx, bool server, const char *name,
			  struct err *err)
{
	uint64_t need = server ? drill_api_memory(ctx->db_size) : drill_etcd_memory(ctx->db_size);

	err_set(err, ERR_REMOTE,
		"out of memory: the kernel killed %s at its limit of %llu MiB, twice what it "
		"should need",
		name, (unsigned long long)(2 * need / MIB));
	if (ctx->drill->alone)
		return err_hint(err, "request fewer objects at once, or restore the snapshot into "
				     "a scratch cluster");
	return server ? err_hint(err, "--api=false runs the drill without the API server")
		      : err_hint(err, "drill --local on another machine has no such limit");
}

static int set_no_memory(const struct play_ctx *ctx, const char *name, struct err *err)
{
	err_set(err, ERR_REMOTE,
		"the node is out of memory: the kernel killed %s, which has the lowest priority",
		name);
	return err_hint(err, "retry when the node is less busy, or %s",
			ctx->drill->alone ? "choose another node with --node NAME"
					  : "run drill --local on another machine");
}

static int set_why_it_ended(struct node *node, const struct play_ctx *ctx, bool server,
			    struct err *err)
{
	const char *program = server ? DRILL_SERVER : DRILL_ETCD;
	bool alone = ctx->drill->alone;
	const char *name = server ? (alone ? "the snapshot's API server" : "the drill's API server")
				  : (alone ? "the snapshot's etcd" : "the drill's etcd");

	switch (systemd_unit_killed(node, ctx, program)) {
	case UNIT_OVER_LIMIT:
		return set_over_limit(ctx, server, name, err);
	case UNIT_NO_MEMORY:
		return set_no_memory(ctx, name, err);
	case UNIT_NOT_KILLED:
		break;
	}
	err_set(err, ERR_REMOTE, "%s has exited", name);
	return systemd_unit_add_log(node, ctx, program, err);
}

bool drill_why_ended(struct node *node, const struct play_ctx *ctx, bool server, struct err *err)
{
	const char *const programs[] = { DRILL_ETCD, DRILL_SERVER };

	if (err->code == ERR_CANCELLED || err->code == ERR_UNSAFE)
		return false;
	if (ctx->drill->local)
		return step_drill_local_died(ctx, err);
	/* check etcd first: the API server exits when etcd does */
	for (size_t i = !play_node(ctx, node)->member; i < (server ? 2 : 1); i++) {
		struct err ignored = ERR_INIT;
		struct pids pids;
		if (systemd_unit_probe(node, ctx, programs[i], deadline_in(LOOK_MS), &pids,
				       &ignored))
			return false;
		if (!pids.count) {
			set_why_it_ended(node, ctx, i == 1, err);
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
						 : "skip it with --api=false");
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
