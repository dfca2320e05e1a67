/*
 * step_stop_start: a service counts as stopped when its driver holds it, and no process, no open
 * port and no lock on the database is left.  A mark follows a stop, and precedes a start.
 */
#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "node/scripts.h"
#include "steps/join.h"
#include "steps/paths.h"
#include "steps/run_state.h"
#include "steps/step.h"

#include <stdio.h>

enum { POLL_MS = 50, RESTARTS_MAX = 4, LOG_MS = 5000 };

/* The marks of one service. */
struct marks {
	char served_name[64], stopped_name[64], started_name[64];
	bool served;  /* before the run stopped it */
	bool stopped; /* by this run */
	bool started; /* again, over the new data */
};

static int read_marks(const struct service *s, uint64_t deadline, struct marks *m, struct err *err)
{
	bool there[3];

	snprintf(m->served_name, sizeof(m->served_name), MARK_SERVED "%s", s->programs[0]);
	snprintf(m->stopped_name, sizeof(m->stopped_name), MARK_STOPPED "%s", s->programs[0]);
	snprintf(m->started_name, sizeof(m->started_name), MARK_STARTED "%s", s->programs[0]);
	if (probe_exist(s->node,
			argv(RUN_PATH(s->run, m->served_name), RUN_PATH(s->run, m->stopped_name),
			     RUN_PATH(s->run, m->started_name)),
			3, deadline, there, err))
		return -1;
	m->served = there[0];
	m->stopped = there[1];
	m->started = there[2];
	return 0;
}

/* Only client ports count: an etcd that was removed from its cluster opens a port now and then. */
static int prepare_service(const struct service *s, const struct play_ctx *ctx, uint64_t deadline,
			   struct err *err)
{
	struct marks marks;
	unsigned port = 0;

	if (read_marks(s, deadline, &marks, err) || s->driver->prepare(s, deadline, err) ||
	    (!marks.stopped && !s->optional &&
	     probe_listening(s->node, s->address, s->client_ports, deadline, &port, err)))
		return -1;
	return port ? run_state_mark(s->node, ctx, marks.served_name, deadline, err) : 0;
}

static size_t all_services(struct node *node, const struct play_ctx *ctx, struct service out[3])
{
	size_t count = play_services(node, ctx, out);

	if (play_node(ctx, node)->has_api)
		out[count++] = play_controllers(node, ctx);
	return count;
}

int step_prepare_stop(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	struct service services[3];

	/* a rollback takes its manifests from the run that it undoes */
	if (ctx->new_files && !ctx->target_run && step_put_repair(node, ctx, deadline, err))
		return -1;
	for (size_t i = 0, count = all_services(node, ctx, services); i < count; i++)
		if (prepare_service(&services[i], ctx, deadline, err))
			return -1;
	return 0;
}

/* It notes nothing as serving, so an undo does not wait for a member that has been removed. */
int step_prepare_services(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	struct service services[3];

	for (size_t i = 0, count = all_services(node, ctx, services); i < count; i++)
		if (services[i].driver->prepare(&services[i], deadline, err))
			return -1;
	return 0;
}

static int stop_service(const struct service *s, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	struct marks marks;

	if (read_marks(s, deadline, &marks, err))
		return -1;
	/*
	 * an undo has nothing to stop before the swap; a resume leaves what runs over the new data
	 */
	if (ctx->undoing ? !marks.stopped : marks.started)
		return 0;
	if (s->driver->stop(s, deadline, err) || service_kill(s, deadline, err))
		return -1;
	if (marks.started)
		return node_run(s->node, argv("rm", "-f", RUN_PATH(s->run, marks.started_name)),
				deadline, NULL, err);
	return run_state_mark(s->node, ctx, marks.stopped_name, deadline, err);
}

/* After an undo: what served before must serve again, or the cluster is not as it was. */
static int wait_serves_again(const struct service *s, uint64_t deadline, struct err *err)
{
	struct service_end end;
	unsigned port = 0;

	while (!port && now_ms() < deadline)
		if (probe_listening(s->node, s->address, s->client_ports, deadline, &port, err) ||
		    (!port && probe_pause(s->node, POLL_MS, err)))
			return -1;
	if (port)
		return 0;
	err_set(err, ERR_TIMEOUT, "%s was started again, but nothing listens on port %u yet",
		s->programs[0], s->client_ports[0]);
	if (service_last_end(s, NULL, deadline_in(LOG_MS), &end))
		err_add_last_line(err, end.line);
	return service_hint_log(s, "; a kubelet may be waiting (back-off): journalctl -u kubelet",
				err);
}

/* A member has one entry "name=url" for each of its peer URLs. */
static bool lists_one_member(const char *members)
{
	const size_t len = strcspn(members, "=") + 1;

	for (const char *at = members; (at = strchr(at, ',')); at++)
		if (strncmp(at + 1, members, len) != 0)
			return false;
	return true;
}

/*
 * A member that lists only itself, as on kubeadm's first node, founds a cluster when it has lost
 * its data.  While it is a voter, the leader's heartbeats crash it.  Once it is removed, it would
 * serve.
 */
static int may_found_cluster(const struct service *s, const struct play_ctx *ctx, uint64_t deadline,
			     bool *may, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct settings settings;

	*may = false;
	if (!ctx->join || !tree_is_true(ctx->join, "mayBeEmpty"))
		return 0;
	if (run_state_marked(s->node, ctx, MARK_REMOVING, deadline, may, err))
		return -1;
	if (!*may)
		return 0;
	if (s->driver->settings(s, arena, deadline, &settings, err))
		return -1;
	const char *members = settings.source ? settings_get(&settings, "initial-cluster") : NULL;
	*may = !members || lists_one_member(members);
	return 0;
}

/* For an undo, while etcd is stopped.  With a WAL, etcd would ignore that it is told to join. */
static int keep_from_founding(const struct service *s, const struct play_ctx *ctx,
			      uint64_t deadline, struct err *err)
{
	const struct member *m = s->member;
	scoped(mem) char *self = mem_printf("%s=%s", m->name, m->peer_url);
	scoped(mem) char *live = mem_printf("%s/member", m->data_dir);
	scoped(mem) char *aside = path_beside(ctx->run, m->data_dir, "removed", NULL);
	bool may, there[2];

	if (may_found_cluster(s, ctx, deadline, &may, err))
		return -1;
	if (!may)
		return 0;
	if (s->driver->join(s, self, deadline, err))
		return -1;
	log_warning("%s: its etcd might found an empty cluster, so %s.  To try again: kubectl "
		    "etcd-backup repair node %s",
		    s->node->name,
		    m->unit ? "the drop-in zz-etcd-backup-removed.conf keeps it from starting"
			    : "it now has --initial-cluster-state=existing, and cannot start",
		    s->node->name);
	if (probe_exist(s->node, argv(live, aside), 2, deadline, there, err) ||
	    (there[0] && !there[1] && node_move(s->node, live, aside, deadline, err)))
		return -1;
	if (there[0] || there[1])
		log_warning("%s: its old data is in %s, until you delete it", s->node->name, aside);
	return 0;
}

static int start_service(const struct service *s, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err)
{
	struct marks marks;

	if (read_marks(s, deadline, &marks, err))
		return -1;
	if (ctx->undoing) {
		if (s->member && marks.stopped && keep_from_founding(s, ctx, deadline, err))
			return -1;
		/* the mark goes first: another undo must not stop what runs over the old data */
		if (node_run(s->node, argv("rm", "-f", RUN_PATH(s->run, marks.stopped_name)),
			     deadline, NULL, err) ||
		    s->driver->start(s, deadline, err))
			return -1;
		const bool can_serve = !ctx->quorum_lost && !ctx->address_lost;
		return marks.served && can_serve ? wait_serves_again(s, deadline, err) : 0;
	}
	scoped(mem) char *wal =
		s->member ? path_wal(s->member->data_dir, s->member->wal_dir) : NULL;

	/* on an empty data dir etcd would silently start a new, empty cluster */
	if (wal && !marks.started && probe_check_ids(s->node, ctx, wal, deadline, err))
		return -1;
	/*
	 * First the mark: an API server that may have served rules out an undo.  If it was not
	 * stopped, the run has finished here, and its directory is gone.
	 */
	if (marks.stopped && run_state_mark(s->node, ctx, marks.started_name, deadline, err))
		return -1;
	return s->driver->start(s, deadline, err);
}

int step_stop_controllers(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	const struct service controllers = play_controllers(node, ctx);

	return stop_service(&controllers, ctx, deadline, err);
}

int step_start_controllers(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			   struct err *err)
{
	const struct service controllers = play_controllers(node, ctx);

	return start_service(&controllers, ctx, deadline, err);
}

int step_stop_apiserver(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	const struct service api = play_apiserver(node, ctx);
	struct play_node *self = play_node(ctx, node);

	if (!self->api_stopped_at)
		self->api_stopped_at = now_ms();
	return stop_service(&api, ctx, deadline, err);
}

/*
 * Members whose undo has failed may still serve the new data.  Enough of them would accept writes.
 */
static bool may_reach_new_data(const struct play_ctx *ctx, const struct play_node *self)
{
	const char *servers = self->api.etcd_servers;
	scoped(mem) char *host = url_host(servers ? servers : "");
	size_t left_out = 0;

	for (size_t i = 0; i < ctx->cluster->count; i++)
		left_out += ctx->nodes[i].left_out;
	return servers && (strchr(servers, ',') || !text_is_loopback(host)) &&
	       2 * left_out > ctx->cluster->count;
}

int step_start_apiserver(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err)
{
	const struct service api = play_apiserver(node, ctx);

	if (ctx->undoing && may_reach_new_data(ctx, play_node(ctx, node)))
		return err_set(err, ERR_UNSAFE, "most members were not put back: it stays stopped");
	return start_service(&api, ctx, deadline, err);
}

int step_stop_etcd(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		   struct err *err)
{
	const struct service etcd = play_etcd(node, ctx);

	return stop_service(&etcd, ctx, deadline, err);
}

/*
 * With InitialCorruptCheck a starting member asks each peer for its hash.  A peer that is starting
 * too has its port open, but answers only after its own check.  So they wait 7 s for each other
 * (etcd 3.5 to 3.7, server/etcdserver/corrupt.go).  A peer that is down costs no time.
 *
 * Members can still load their databases side by side, if their hosts close those connections:
 * to the member the peer is then down, as it would be if they took turns.  wait-etcd
 * compares the hashes.  A member has passed its check when it serves metrics.
 */
bool etcd_starts_one_by_one(const struct play_ctx *ctx)
{
	for (size_t i = 0; i < ctx->cluster->count; i++) {
		const struct member *m = &ctx->cluster->members[i];
		if (m->corrupt_check && !(m->metrics_url && ctx->nodes[i].can_hang_up))
			return ctx->cluster->count > 1;
	}
	return false;
}

static int hang_up_on_peers(const struct service *s, const struct cluster *cluster,
			    unsigned until_port, uint64_t deadline, struct err *err)
{
	scoped(mem) char *port = mem_printf("%u", until_port);
	const char *args[CLUSTER_MEMBERS_MAX + 6] = { SH(hang_up), port };

	for (size_t i = 0, count = 5; i < cluster->count; i++)
		if (i != s->node->index)
			args[count++] = cluster->members[i].peer_url;
	return node_run(s->node, args, deadline, NULL, err);
}

/*
 * Waits until the member has passed its check, and not for a quorum.  wait-etcd checks the health.
 * starting: the members that start at the same time; NULL: they take turns.
 */
static int wait_port_open(const struct service *s, const struct cluster *starting,
			  uint64_t deadline, struct err *err)
{
	const unsigned metrics = url_port(s->member->metrics_url);
	const unsigned ports[] = { metrics ? metrics : url_port(s->member->client_url), 0 };
	const uint64_t limit = deadline_sooner(deadline, 30 * 1000);
	uint64_t next_look = 0;
	unsigned port = 0;

	while (!port && now_ms() < limit)
		if (probe_listening(s->node, NULL, ports, deadline, &port, err) ||
		    (!port && starting && hang_up_on_peers(s, starting, ports[0], deadline, err)) ||
		    (!port && service_gave_up(s, ERR_ETCD, &next_look, err)) ||
		    (!port && probe_pause(s->node, starting ? 2 * POLL_MS : POLL_MS, err)))
			return -1;
	return 0;
}

int step_start_etcd(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	const struct service etcd = play_etcd(node, ctx);

	if (start_service(&etcd, ctx, deadline, err))
		return -1;
	if (ctx->undoing || ctx->cluster->count == 1)
		return 0;
	if (etcd_starts_one_by_one(ctx))
		return wait_port_open(&etcd, NULL, deadline, err);
	return etcd.member->corrupt_check ? wait_port_open(&etcd, ctx->cluster, deadline, err) : 0;
}

/* Its data dir is empty on purpose: add-learner has told it whom to join. */
int step_start_learner(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	const struct service etcd = play_etcd(node, ctx);

	return run_state_mark(node, ctx, MARK_STARTED "etcd", deadline, err)
		       ? -1
		       : etcd.driver->start(&etcd, deadline, err);
}

static int ensure_stopped(const struct service *s, uint64_t deadline, struct err *err)
{
	for (int attempt = 0;; attempt++) {
		struct pids pids;
		bool locked = false, held;

		if (service_find(s, deadline, &pids, err) ||
		    (s->member && !pids.count &&
		     probe_db_held(s->node, s->member, deadline, &locked, err)))
			return -1;
		if (!pids.count && !locked)
			return 0;
		const char *sign = pids.count ? pids.list[0] : "the database is locked";
		if (s->driver->is_held(s, deadline, &held, err))
			return -1;
		if (!held || attempt == RESTARTS_MAX)
			return err_set(err, ERR_UNSAFE,
				       "%s is running again (%s): not touching the data",
				       s->member ? "etcd" : "the API server", sign);
		log_at(1, "%s: %s is running again (%s): stopping it once more", s->node->name,
		       s->programs[0], sign);
		if (service_kill(s, deadline, err))
			return -1;
	}
}

int services_ensure_stopped(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			    struct err *err)
{
	struct service services[2];

	for (size_t i = play_services(node, ctx, services); i-- > 0;) /* etcd last */
		if (ensure_stopped(&services[i], deadline, err))
			return -1;
	return 0;
}

int step_check_stopped(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	const struct service api = play_apiserver(node, ctx);

	return ensure_stopped(&api, deadline, err);
}
