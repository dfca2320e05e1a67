/*
 * verb_controllers: controller-manager and scheduler work as soon as each holds its lease.  The
 * restored leases name holders that are stopped: they are deleted, or the new holders would wait
 * until they expire.
 *
 * Leases are read from etcd, because kubeadm's API server certificates may not read them.  The data
 * is restored by now, so nothing here fails the run: troubles become warnings.
 */
#include "base/log.h"
#include "base/mem.h"
#include "etcd/etcd_alarm.h"
#include "etcd/etcd_names.h"
#include "verbs/paths.h"
#include "verbs/probe.h"
#include "verbs/verb.h"

#include <string.h>

enum { ASK_MS = 3000, POLL_MS = 200 };

static char *lease_key(const struct play_node *self, const char *name)
{
	scoped(arena) struct arena *arena = arena_new();

	return mem_printf("%s/leases/kube-system/%s", kube_key_prefix(arena, self->api.etcd_prefix),
			  name);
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

int verb_drop_leases(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	const uint64_t soon = deadline_sooner(deadline, ASK_MS);

	/*
	 * under an alarm nobody can write; and in a resumed run controllers of other nodes may hold
	 * the leases already
	 */
	if (play_alarms_left(ctx) || !self->pods_ended_at)
		return 0;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, self->member, soon, err);
	for (size_t i = 1; api_pods[i]; i++) {
		scoped(mem) char *key = lease_key(self, api_pods[i]);
		if (!client || node_check_guard(node, deadline, err) ||
		    etcd_delete(client, key, soon, err))
			return log_and_continue(node, "removing the old leases", err);
	}
	self->leases_dropped = true;
	return 0;
}

/* For a rollback: the old data may have alarms, which no step clears. */
static int list_alarms(struct etcd_client *client, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	struct etcd_alarm_list alarms;

	if (etcd_alarm_list(client, deadline, &alarms, err))
		return -1;
	for (size_t i = 0; i < ctx->cluster->count; i++) /* play_alarms_left reads one of them */
		ctx->nodes[i].alarms_left = alarms.kinds;
	return 0;
}

/*
 * Waits until a controller holds the lease: *held.  is_new: no restored lease is left, so any lease
 * will do; else it must change, which a holder does every 2 s.
 */
static int wait_lease(struct node *node, struct etcd_client *client, const char *key, bool is_new,
		      uint64_t deadline, bool *held, struct err *err)
{
	scoped(buf) struct buf first = BUF_INIT(64 * 1024);

	for (;;) {
		scoped(buf) struct buf value = BUF_INIT(64 * 1024);
		bool there = false;
		int failed = etcd_get_value(client, key, deadline_sooner(deadline, ASK_MS), &value,
					    &there, err);
		if (failed && log_and_continue(node, key, err))
			return -1;
		is_new |= !failed && !there;
		*held = there &&
			(is_new || (first.len && strcmp(buf_str(&first), buf_str(&value)) != 0));
		if (there && !first.len)
			buf_add(&first, value.data, value.len);
		if (*held || now_ms() >= deadline)
			return 0;
		if (probe_pause(node, POLL_MS, err))
			return -1;
	}
}

int verb_wait_controllers(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, self->member, deadline, err);

	if (!client || (ctx->target_run && list_alarms(client, ctx, deadline, err)))
		return log_and_continue(node, "reading the leases", err);
	if (play_alarms_left(ctx)) /* nobody can write */
		return 0;
	self->controllers_work = true;
	for (size_t i = 1; api_pods[i]; i++) {
		scoped(mem) char *key = lease_key(self, api_pods[i]);
		bool held = false;
		if (wait_lease(node, client, key, self->leases_dropped, deadline, &held, err))
			return -1;
		if (held)
			continue;
		self->controllers_work = false;
		log_at(0,
		       "the data is restored, but no %s has taken its lease yet; see kubectl -n "
		       "kube-system get pods",
		       api_pods[i]);
	}
	return 0;
}

int verb_restart_kubelets(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	(void)ctx;
	return node_run(node, argv("systemctl", "restart", "kubelet"), deadline, NULL, err)
		       ? log_and_continue(node, "restarting kubelet", err)
		       : 0;
}
