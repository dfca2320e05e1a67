/*
 * step_controllers: controller-manager and scheduler work as soon as each holds its lease.  The
 * restored leases name holders that are stopped: they are deleted, or the new holders would wait
 * until they expire.
 *
 * Leases are read from etcd, because kubeadm's API server certificates may not read them.  The data
 * is restored by now, so no Lease fails the run: check-cluster notes what is wrong.
 */
#include "base/log.h"
#include "base/mem.h"
#include "etcd/etcd_alarm.h"
#include "etcd/etcd_names.h"
#include "kube/write_trial.h"
#include "service/park_manifest.h"
#include "service/probe.h"
#include "steps/rebuild.h"
#include "steps/run_state.h"
#include "steps/step.h"

/* WEBHOOK_MS: a webhook's own pod may need a moment after a restore. */
enum { ASK_MS = 3000, POLL_MS = 200, WEBHOOK_MS = 20 * 1000, AGAIN_MS = 2000 };

/* With one of these flags a controller may hold no lease, or one of another name. */
#define NO_KNOWN_LEASE "leader-elect=false\\|leader-elect-resource-name\\|--config"

static char *lease_key(const struct play_node *self, const char *name)
{
	scoped(arena) struct arena *arena = arena_new();

	return mem_printf("%s/leases/kube-system/%s", kube_key_prefix(arena, self->api.etcd_prefix),
			  name);
}

/* A host without a member asks one of the others, as its API server does. */
static struct etcd_client *lease_client(struct node *node, const struct play_ctx *ctx,
					uint64_t deadline, struct err *err)
{
	const struct play_node *self = play_node(ctx, node);
	struct member remote = { .ca_file = self->api.etcd_ca,
				 .cert_file = self->api.etcd_cert,
				 .key_file = self->api.etcd_key };

	for (size_t i = ctx->cluster->count; i-- > 0;)
		if (!ctx->nodes[i].left_out)
			remote.client_url = ctx->cluster->members[i].client_url;
	return etcd_client_new(node, self->member ? self->member : &remote, deadline, err);
}

/* Logs the error and clears it, unless the run must end. */
static int log_and_continue(const struct node *node, const char *what, struct err *err)
{
	if (err_is_final(err))
		return -1;
	log_at(2, "%s: %s: %s", node->name, what, err->text);
	*err = ERR_INIT;
	return 0;
}

int step_drop_leases(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	const uint64_t soon = deadline_sooner(deadline, ASK_MS);

	/*
	 * under an alarm nobody can write; and in a resumed run controllers of other nodes may hold
	 * the leases already
	 */
	if (play_alarms_left(ctx) || !self->services.stopped_at)
		return 0;
	scoped(etcd_client) struct etcd_client *client = lease_client(node, ctx, soon, err);
	for (size_t i = 1; api_pods[i]; i++) {
		scoped(mem) char *key = lease_key(self, api_pods[i]);
		if (!client || node_check_guard(node, deadline, err) ||
		    etcd_delete(client, key, soon, err))
			return log_and_continue(node, "removing the old leases", err);
	}
	self->leases_dropped = true;
	return 0;
}

/* kube-vip would wait 15 s for its dead holder, and until then the endpoint leads nowhere. */
int step_drop_old_leases(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *notes = rebuild_notes_read(node, ctx->run, arena, deadline, err);
	bool started;

	if (!notes ||
	    run_state_marked(node, ctx, MARK_STARTED "kube-apiserver", deadline, &started, err))
		return -1;
	if (started || play_alarms_left(ctx)) /* in a resumed run they may have new holders */
		return 0;
	scoped(etcd_client) struct etcd_client *client = lease_client(node, ctx, deadline, err);
	for (const struct tree *at = tree_first(notes, "leases"); at && at->text; at = at->next) {
		scoped(mem) char *key = lease_key(play_node(ctx, node), at->text);
		if (!client || etcd_delete(client, key, deadline_sooner(deadline, ASK_MS), err))
			break;
	}
	return err->code ? log_and_continue(node, "removing the old leases", err) : 0;
}

/* In etcd, because no API server runs yet.  Unlike a Lease, none of these may be left. */
int step_drop_backup_jobs(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *notes = rebuild_notes_read(node, ctx->run, arena, deadline, err);
	const struct tree *job = tree_first(notes, "backupJobs");
	const char *prefix = kube_key_prefix(arena, play_node(ctx, node)->api.etcd_prefix);

	if (!job)
		return notes ? 0 : -1;
	scoped(etcd_client) struct etcd_client *client = lease_client(node, ctx, deadline, err);
	for (; job && job->text; job = job->next)
		if (!client || etcd_delete(client, arena_printf(arena, "%s%s", prefix, job->text),
					   deadline, err))
			return -1;
	return 0;
}

enum lease { LEASE_UNKNOWN /* etcd does not tell us */, LEASE_IDLE, LEASE_HELD };

/*
 * Waits until a controller holds the lease.  is_new: no restored lease is left, so any lease will
 * do; else it must change, which a holder does every 2 s.
 */
static int wait_lease(struct node *node, struct etcd_client *client, const char *key, bool is_new,
		      uint64_t deadline, enum lease *out, struct err *err)
{
	scoped(buf) struct buf first = BUF_INIT(64 * 1024);

	*out = LEASE_UNKNOWN;
	for (;;) {
		scoped(buf) struct buf value = BUF_INIT(64 * 1024);
		bool there = false;
		int failed = etcd_get_value(client, key, deadline_in(ASK_MS), &value, &there, err);
		const bool refused = failed && etcd_refused_by_auth(err);
		if (failed && log_and_continue(node, key, err))
			return -1;
		is_new |= !failed && !there;
		if (!failed)
			*out = there && (is_new || (first.len && !buf_same(&first, &value)))
				       ? LEASE_HELD
				       : LEASE_IDLE;
		if (there && !first.len)
			buf_add(&first, value.data, value.len);
		if (*out == LEASE_HELD || refused || now_ms() >= deadline)
			return 0;
		if (probe_pause(node, POLL_MS, err))
			return -1;
	}
}

/* *idle: the first controller that does not lead by the deadline; NULL: none, or not known. */
static int wait_leases(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       const char **idle, struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(etcd_client) struct etcd_client *client =
		lease_client(node, ctx, deadline_in(ASK_MS), err);
	size_t seen = 0;

	*idle = NULL;
	if (self->api.etcd_overrides && strstr(self->api.etcd_overrides, "/leases#"))
		return 0;
	if (!client)
		return log_and_continue(node, "reading the leases", err);
	for (size_t i = 1; api_pods[i] && !*idle && !play_alarms_left(ctx); i++) {
		scoped(mem) char *key = lease_key(self, api_pods[i]);
		scoped(mem) char *manifest = path_manifest(api_pods[i]);
		enum lease lease;
		int elects;
		if (node_try(node, argv("grep", "-q", NO_KNOWN_LEASE, manifest),
			     deadline_in(ASK_MS), NULL, &elects, err))
			return log_and_continue(node, manifest, err);
		if (!elects)
			continue;
		if (wait_lease(node, client, key, self->leases_dropped, deadline, &lease, err))
			return -1;
		seen += lease == LEASE_HELD;
		*idle = lease == LEASE_IDLE ? api_pods[i] : NULL;
	}
	self->controllers_work = seen == 2;
	return 0;
}

int step_wait_controllers(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	const char *idle;

	return wait_leases(node, ctx, deadline, &idle, err);
}

static int check_writes(struct node *node, struct play_node *self, struct err *err)
{
	const uint64_t limit = deadline_in(WEBHOOK_MS);
	struct write_trial trial;
	int failed;

	while (((failed = write_trial(node, &self->api, node->address, &trial, err))
			? err->code == ERR_KUBE
			: trial.refused.code != ERR_NONE) &&
	       now_ms() < limit) {
		if (probe_pause(node, AGAIN_MS, err))
			return -1;
		self->write_retried_at = now_ms();
	}
	if (failed && err_is_final(err))
		return -1;
	if (failed)
		log_at(0,
		       "%s: no write could be tried: %s.  Try one: kubectl create configmap trial "
		       "--dry-run=server",
		       node->name, err->text);
	else if (trial.dead_services[0])
		log_at(0, "%s", trial.dead_services);
	if (!failed && trial.refused.code)
		self->error = trial.refused;
	else if (!failed && !trial.accepted)
		log_at(0, "no write was accepted, maybe by your policy: %s", trial.denial);
	self->write_accepted = !failed && !trial.refused.code && trial.accepted;
	*err = ERR_INIT;
	return 0;
}

int step_check_cluster(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	struct service controller = play_controllers(node, ctx);
	struct service_end end = { .line = "" };
	const char *idle = NULL;

	if (play_alarms_left(ctx)) {
		err_set(&self->error, ERR_ALARM,
			"an alarm of etcd is still active, so it refuses writes");
		err_hint(&self->error, "%s",
			 play_alarms_left(ctx) == ETCD_ALARM_NOSPACE
				 ? "to make room and clear it: kubectl etcd-backup defrag"
				 : "kubectl etcd-backup status shows the alarm, and its remedy");
		return 0;
	}
	if (check_writes(node, self, err))
		return -1;
	if (self->controllers_work || (self->error.code && !self->write_accepted))
		return 0;
	if (wait_leases(node, ctx, deadline, &idle, err))
		return -1;
	if (!idle)
		return 0;
	controller.programs = argv(idle);
	const bool ended = service_last_end(&controller, NULL, deadline_in(ASK_MS), &end);
	err_set(&self->error, ERR_ALARM, "no %s leads%s%s", idle, ended ? ": it has ended: " : "",
		end.line);
	service_hint_log(&controller,
			 ".  If that says Unauthorized: kubeadm certs check-expiration",
			 &self->error);
	return 0;
}
