/*
 * verb_stop_start: a static pod is stopped by moving its manifest out of kubelet's folder and
 * killing its process, and started by putting the manifest back.  It counts as stopped when no
 * process, no open port and no lock on the database is left; kubelet is not asked.
 */
#include "base/log.h"
#include "base/mem.h"
#include "service/kubelet.h"
#include "service/park_manifest.h"
#include "verbs/paths.h"
#include "verbs/pod_log.h"
#include "service/probe.h"
#include "verbs/run_state.h"
#include "verbs/verb.h"

#include <stdio.h>
#include <string.h>

enum { POLL_MS = 50, RESTARTS_MAX = 4, LOG_MS = 5000 };

static const char *const etcd_pods[] = { "etcd", NULL };
static const char *const apiserver_pod[] = { "kube-apiserver", NULL };
static const char *const *const controller_pods = api_pods + 1;

/* What is stopped in one step, and how to see that it runs. */
struct stop_target {
	const char *const *pods;     /* static pods that stop together */
	const struct member *member; /* NULL unless the target is etcd */
	const char *address;         /* that it listens on; NULL: any */
	unsigned ports[8];           /* nobody may listen there at the end; 0 ends the list */
	unsigned client_ports[4];    /* it serves when something listens there */
};

static struct stop_target apiserver_target(const struct play_node *self)
{
	return (struct stop_target){ .pods = apiserver_pod,
				     .address = self->api.bind_address,
				     .ports = { self->api.port },
				     .client_ports = { self->api.port } };
}

static struct stop_target etcd_target(const struct member *member)
{
	struct stop_target target = { .pods = etcd_pods, .member = member };
	/* the two client URLs must come first */
	const char *const urls[] = { member->client_url, member->listen_client, member->peer_url,
				     member->metrics_url };
	size_t ports = 0, client_ports = 0;

	for (size_t i = 0; i < 4; i++) {
		unsigned port = url_port(urls[i]);
		if (!port)
			continue;
		target.ports[ports++] = port;
		if (i < 2)
			target.client_ports[client_ports++] = port;
	}
	return target;
}

static int find_processes(struct node *node, const struct stop_target *target, uint64_t deadline,
			  struct pids *pids, struct err *err)
{
	return target->member ? probe_etcd(node, target->member, deadline, pids, err)
			      : probe_static_pod(node, NULL, target->pods, deadline, pids, err);
}

static int kill_processes(struct node *node, const struct pids *pids, uint64_t deadline,
			  struct err *err)
{
	const char *args[PIDS_MAX + 3] = { "kill", "-KILL" };
	int status;

	if (!pids->count)
		return 0;
	for (size_t i = 0; i < pids->count; i++)
		args[2 + i] = pids->list[i];
	args[2 + pids->count] = NULL;
	return node_try(node, args, deadline, NULL, &status, err); /* 1: it has just ended */
}

/* Sends SIGKILL to the target's processes, and does not wait for them. */
static int kill_once(struct node *node, const struct stop_target *target, uint64_t deadline,
		     struct err *err)
{
	struct pids pids = { .count = 0 };

	if (find_processes(node, target, deadline, &pids, err))
		return -1;
	return kill_processes(node, &pids, deadline, err);
}

/* Looks for every sign of life.  *alive says what was found; its code is NONE when all is gone. */
static int probe_alive(struct node *node, const struct stop_target *target, uint64_t deadline,
		       struct pids *pids, struct err *alive, struct err *err)
{
	bool locked = false;
	unsigned port;

	if (find_processes(node, target, deadline, pids, err) ||
	    probe_listening(node, target->address, target->ports, deadline, &port, err))
		return -1;
	if (!pids->count && !port && target->member &&
	    probe_db_held(node, target->member, deadline, &locked, err))
		return -1;
	*alive = ERR_INIT;
	if (pids->count) {
		err_set(alive, ERR_TIMEOUT, "%s is still running (process %s)", target->pods[0],
			pids->list[0]);
		err_hint(alive, "on the node: ps -o state,wchan:30,args -p %s", pids->list[0]);
	} else if (port)
		err_set(alive, ERR_TIMEOUT, "a process still listens on port %u", port);
	else if (locked)
		err_set(alive, ERR_TIMEOUT, "a process still holds the lock on etcd's database");
	return 0;
}

/*
 * SIGKILL at once: an API server would wait 30 s for its watches, and an etcd leader would look for
 * a successor among members that stop, too.  Nothing is lost: what etcd has confirmed is on disk.
 */
static int kill_until_gone(struct node *node, const struct stop_target *target, uint64_t deadline,
			   struct err *err)
{
	struct err alive = ERR_INIT;
	struct pids pids;

	do {
		if (probe_alive(node, target, deadline, &pids, &alive, err) ||
		    kill_processes(node, &pids, deadline, err)) {
			/* the deadline cut a command short: report what was still alive */
			if (err->code == ERR_TIMEOUT && alive.code) {
				err_in(err, "%s; then", alive.text);
				err_hint(err, "%s", alive.hint);
			}
			return -1;
		}
		if (!alive.code)
			return 0;
		if (now_ms() >= deadline) {
			*err = alive;
			return -1;
		}
	} while (!probe_pause(node, POLL_MS, err));
	return -1;
}

/*
 * Records on the node whether the target is serving, for wait_serves_again.  Only client ports
 * count: an etcd that was removed from its cluster opens a port now and then, but serves nobody.
 */
static int note_served(struct node *node, const struct play_ctx *ctx,
		       const struct stop_target *target, bool *served, uint64_t deadline,
		       struct err *err)
{
	scoped(mem) char *mark = mem_printf("served-%s", target->pods[0]);
	unsigned port;

	if (probe_listening(node, target->address, target->client_ports, deadline, &port, err))
		return -1;
	if (!port || *served)
		return 0;
	*served = true;
	return run_state_mark(node, ctx, mark, deadline, err);
}

/* After an undo: what served before must serve again, or the cluster is not as it was. */
static int wait_serves_again(struct node *node, const struct play_ctx *ctx,
			     const struct stop_target *target, bool served, uint64_t deadline,
			     struct err *err)
{
	scoped(mem) char *mark = mem_printf("served-%s", target->pods[0]);
	struct pod_end end;
	unsigned port = 0;

	if (ctx->quorum_lost)
		return 0;
	if (!served && run_state_marked(node, ctx, mark, deadline, &served, err))
		return -1;
	while (served && !port) {
		if (now_ms() >= deadline) {
			err_set(err, ERR_TIMEOUT,
				"the manifest is back, but nothing listens on port %u yet",
				target->client_ports[0]);
			if (pod_log_last_end(node, target->pods[0], NULL, deadline_in(LOG_MS),
					     &end))
				err_add_last_line(err, end.line);
			return err_hint(err,
					"kubelet may be waiting (back-off): journalctl -u kubelet");
		}
		if (probe_listening(node, target->address, target->client_ports, deadline, &port,
				    err) ||
		    (!port && probe_pause(node, POLL_MS, err)))
			return -1;
	}
	return 0;
}

/*
 * Parks the manifests and kills the pods.  served: for note_served; NULL skips that.  *ended is
 * false when this run has nothing to stop.
 */
static int end_pods(struct node *node, const struct play_ctx *ctx, const struct stop_target *target,
		    bool *served, uint64_t deadline, bool *ended, struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	struct manifest_place at[PODS_MAX];
	bool touched = false, live = false;

	*ended = false;
	if (find_manifests(node, ctx, target->pods, deadline, at, err))
		return -1;
	for (size_t i = 0; target->pods[i]; i++) {
		touched |= at[i].parked || at[i].started;
		live |= at[i].live;
	}
	if (ctx->undoing && !touched) /* this run has not stopped them */
		return 0;
	/* a node need not have the controllers */
	if (!at[0].live && !at[0].parked && target->pods != controller_pods)
		return err_set(err, ERR_REMOTE, MANIFESTS "/%s.yaml is missing", target->pods[0]);
	if (!ctx->undoing && !at[0].parked) {
		if (at[0].started) /* the pod already runs on the new data */
			return 0;
		if (served && note_served(node, ctx, target, served, deadline, err))
			return -1;
	}
	if (live)
		self->kubelet_forgot_pods = false;
	self->parked_etcd |= live && target->member;
	if (park_manifests(node, ctx, target->pods, at, deadline, err) ||
	    (live && kill_once(node, target, deadline, err)))
		return -1;
	if (live || !self->pods_ended_at)
		self->pods_ended_at = now_ms();
	*ended = true;
	return 0;
}

/* As end_pods, and proves that nothing runs or listens any more. */
static int stop_pods(struct node *node, const struct play_ctx *ctx,
		     const struct stop_target *target, bool *served, uint64_t deadline, bool *ended,
		     struct err *err)
{
	if (end_pods(node, ctx, target, served, deadline, ended, err))
		return -1;
	return *ended ? kill_until_gone(node, target, deadline, err) : 0;
}

/* On an empty data dir etcd would silently start a new, empty cluster. */
static int check_data_ids(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	scoped(mem) char *wal = path_wal(member->data_dir, member->wal_dir);

	return probe_check_ids(node, ctx, wal, deadline, err);
}

/* Waits until neither kubelet nor a process stands in the way of the new pods. */
static int make_way(struct node *node, const struct play_ctx *ctx, const char *const pods[],
		    const char *const stopped[], uint64_t deadline, struct err *err)
{
	const struct play_node *self = play_node(ctx, node);

	/* controllers start after the API server: once kubelet reaches it, it cleans up by itself */
	if (pods == controller_pods)
		return kubelet_wait_ended(node, ctx, stopped, deadline, err);
	if (kubelet_release_pods(node, ctx, stopped, deadline, err))
		return -1;
	if (!self->kubelet_restarted)
		return 0;
	/* the old kubelet may have started a container once more, and the new one leaves it alone */
	const struct stop_target api = apiserver_target(self), etcd = etcd_target(self->member);
	/* an undo does not wait: a process that cannot be killed may be the reason for it */
	if (ctx->undoing)
		return kill_once(node, pods == etcd_pods ? &etcd : &api, deadline, err);
	/* an API server must not reach the new data before the point of no return */
	if (kill_until_gone(node, &api, deadline, err))
		return -1;
	return pods == etcd_pods ? kill_until_gone(node, &etcd, deadline, err) : 0;
}

/* Puts the manifests back at a moment when kubelet starts the pods at once. */
static int start_pods(struct node *node, const struct play_ctx *ctx, const char *const pods[],
		      uint64_t deadline, struct err *err)
{
	const bool controllers = pods == controller_pods;
	struct manifest_place at[PODS_MAX];
	const char *stopped[PODS_MAX + 1] = { NULL };
	size_t count = 0;

	if (find_manifests(node, ctx, pods, deadline, at, err))
		return -1;
	for (size_t i = 0; pods[i]; i++)
		if (at[i].parked && !at[i].live)
			stopped[count++] = pods[i];
	if (!controllers && !at[0].live && !at[0].parked)
		return err_set(err, ERR_REMOTE,
			       "%s.yaml is neither in " MANIFESTS " nor where run %s has parked it",
			       pods[0], ctx->run);
	if (pods == etcd_pods && at[0].parked && !ctx->undoing &&
	    check_data_ids(node, ctx, deadline, err))
		return -1;
	if (count && make_way(node, ctx, pods, stopped, deadline, err))
		return -1;
	if (unpark_manifests(node, ctx, pods, at, deadline, err))
		return -1;
	/* wait-controllers waits for the controllers */
	return count && !controllers ? kubelet_wait_started(node, ctx, stopped, deadline, err) : 0;
}

int verb_stop_controllers(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	const struct stop_target target = { .pods = controller_pods };
	bool ended;

	if (prepare_manifests(node, ctx, controller_pods, deadline, err) ||
	    stop_pods(node, ctx, &target, NULL, deadline, &ended, err) ||
	    (ended && kubelet_wait_ended(node, ctx, controller_pods, deadline, err)))
		return -1;
	return 0;
}

int verb_stop_apiserver(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	const struct stop_target api = apiserver_target(self), etcd = etcd_target(self->member);
	bool ended;

	/* the manifests that go back later are written now, while the cluster still serves */
	if (prepare_manifests(node, ctx, etcd_pods, deadline, err) ||
	    prepare_manifests(node, ctx, apiserver_pod, deadline, err))
		return -1;
	if (!self->api_stopped_at)
		self->api_stopped_at = now_ms();
	/* etcd first: it can start again only when kubelet has finished with its pod */
	if (end_pods(node, ctx, &etcd, &self->etcd_served, deadline, &ended, err))
		return -1;
	return stop_pods(node, ctx, &api, &self->api_served, deadline, &ended, err);
}

int verb_start_apiserver(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err)
{
	const struct play_node *self = play_node(ctx, node);
	struct stop_target target = apiserver_target(self);

	if (!ctx->undoing)
		return start_pods(node, ctx, apiserver_pod, deadline, err);
	/* stop-apiserver may have failed after it had ended etcd */
	if (verb_start_etcd(node, ctx, deadline, err) ||
	    start_pods(node, ctx, apiserver_pod, deadline, err))
		return -1;
	return wait_serves_again(node, ctx, &target, self->api_served, deadline, err);
}

int verb_start_controllers(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			   struct err *err)
{
	return start_pods(node, ctx, controller_pods, deadline, err);
}

int verb_stop_etcd(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		   struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	const struct stop_target target = etcd_target(self->member);
	bool ended;

	return stop_pods(node, ctx, &target, &self->etcd_served, deadline, &ended, err);
}

/* With etcd's InitialCorruptCheck members that start together wait 7 s for each other. */
bool etcd_starts_one_by_one(const struct play_ctx *ctx)
{
	for (size_t i = 0; i < ctx->cluster->count; i++)
		if (ctx->cluster->members[i].corrupt_check)
			return ctx->cluster->count > 1;
	return false;
}

/* Waits until the next member may start.  wait-etcd checks this member's health later. */
static int wait_port_open(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	const unsigned metrics = url_port(member->metrics_url);
	const unsigned ports[] = { metrics ? metrics : url_port(member->client_url), 0 };
	const uint64_t limit = deadline_sooner(deadline, 30 * 1000);
	uint64_t next_look = 0;
	unsigned port = 0;

	while (!port && now_ms() < limit)
		if (probe_listening(node, NULL, ports, deadline, &port, err) ||
		    (!port && pod_log_gave_up(node, ctx, "etcd", ERR_ETCD, &next_look, err)) ||
		    (!port && probe_pause(node, POLL_MS, err)))
			return -1;
	return 0;
}

int verb_start_etcd(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	const struct play_node *self = play_node(ctx, node);
	struct stop_target target = etcd_target(self->member);

	if (start_pods(node, ctx, etcd_pods, deadline, err))
		return -1;
	if (ctx->undoing)
		return wait_serves_again(node, ctx, &target, self->etcd_served, deadline, err);
	return etcd_starts_one_by_one(ctx) ? wait_port_open(node, ctx, deadline, err) : 0;
}

/* *running: the first stopped target that is running again, or NULL.  sign: the evidence. */
static int find_restarted(struct node *node, const struct stop_target targets[2], uint64_t deadline,
			  const struct stop_target **running, char sign[32], struct err *err)
{
	bool locked;

	for (size_t i = 0; i < 2; i++) {
		struct pids pids;
		if (find_processes(node, &targets[i], deadline, &pids, err))
			return -1;
		if (!pids.count)
			continue;
		*running = &targets[i];
		snprintf(sign, 32, "%s", pids.list[0]);
		return 0;
	}
	if (probe_db_held(node, targets[1].member, deadline, &locked, err))
		return -1;
	*running = locked ? &targets[1] : NULL;
	snprintf(sign, 32, "the database is locked");
	return 0;
}

int pods_ensure_stopped(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	const struct stop_target targets[2] = { apiserver_target(self), etcd_target(self->member) };

	for (int attempt = 0;; attempt++) {
		const struct stop_target *running;
		struct manifest_place at[PODS_MAX];
		char sign[32];
		if (find_restarted(node, targets, deadline, &running, sign, err))
			return -1;
		if (!running)
			return 0;
		if (find_manifests(node, ctx, running->pods, deadline, at, err))
			return -1;
		if (at[0].live || attempt == RESTARTS_MAX)
			return err_set(err, ERR_UNSAFE,
				       "%s is running again (%s): not touching the data",
				       running == targets ? "the API server" : "etcd", sign);
		log_at(1, "%s: %s is running again (%s): stopping it once more", node->name,
		       running->pods[0], sign);
		if (kill_until_gone(node, running, deadline, err))
			return -1;
	}
}
