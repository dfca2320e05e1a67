#include "etcd/etcd_alarm.h"
#include "etcd/etcd_names.h"
#include "plugin/cli/output.h"
#include "plugin/restore/after_restore.h"
#include "plugin/restore/plan.h"
#include "plugin/restore/restart_kubelets.h"
#include "steps/catch_up.h"

#include <unistd.h>

/* An API server's lease lasts 15 s, from when a member leads. */
enum { ASK_MS = 10 * 1000, LEASES_MS = 30 * 1000, NODES_MS = 90 * 1000, AGAIN_US = 500 * 1000 };
enum { SHOWN = 20 };

/* The names below a prefix, as the first member has them now.  -1: it cannot be asked. */
static int current_names(const struct discovery *discovery, const char *prefix,
			 struct name_set *out)
{
	*out = (struct name_set){ .count = 0 };
	return after_restore_names(discovery, 0, prefix, deadline_in(ASK_MS), out, NO_ERR);
}

static size_t count_common(const struct name_set *a, const struct name_set *b)
{
	size_t count = 0;

	for (size_t i = 0; i < a->count; i++)
		count += name_set_has(b, a->list[i]);
	return count;
}

static void say_revisions(const struct play_ctx *ctx)
{
	uint64_t revision = ctx->nodes[0].revision;

	if (!revision) /* another process waited for etcd */
		return;
	if (ctx->bump_revision && revision >= ctx->snapshot_revision + ctx->bump_revision)
		print_notice(
			"Revisions were bumped by %llu, so that controllers reload their data.",
			(unsigned long long)ctx->bump_revision);
	else
		print_notice("Revisions were not bumped: controllers that were running before the "
			     "restore may not notice changes.  Restart those that do not.");
}

static int read_revision_on_node(struct node *node, void *arg, struct err *err)
{
	return catch_up_read_revision(node, arg, deadline_in(ASK_MS), err);
}

/* The plan's count is from before the prompt and the upload, and the cluster has written on. */
static void say_changes(struct plan *plan, const struct discovery *discovery)
{
	struct play_ctx *ctx = &plan->ctx;
	const bool kept = ctx->catch_up_after.index;

	if (!ctx->nodes[0].revision) /* another process has stopped the old members */
		fleet_run(discovery->fleet, read_revision_on_node, ctx, NULL, NO_ERR);
	const uint64_t last = catch_up_last_revision(ctx, kept ? ctx->cluster->count / 2 + 1 : 1);
	if (last <= ctx->snapshot_revision || last > REVISION_MAX)
		return;
	if (kept) {
		print_notice("No change was lost: the restore went on to revision %llu, the last "
			     "of the old data.",
			     (unsigned long long)last);
		return;
	}
	plan_count_lost_changes(plan, discovery, last);
	if (ctx->keeps_running || plan->lost_changes >= BUMP_MARGIN) {
		print_notice("%sThe old data ends at revision %llu.",
			     ctx->keeps_running ? "The records of what exists were kept.  " : "",
			     (unsigned long long)last);
		return;
	}
	print_notice("%llu change%s lost (leases and events included): the old data ends at "
		     "revision %llu.",
		     (unsigned long long)plan->lost_changes,
		     plan->lost_changes == 1 ? " was" : "s were", (unsigned long long)last);
}

/* Says it when the members' data could not be compared by its hash. */
static void say_hash(const struct play_ctx *ctx, struct arena *arena)
{
	const char *where = NULL;
	bool unproved = false;

	for (size_t i = 0; i < ctx->cluster->count; i++) {
		const struct play_node *node = &ctx->nodes[i];
		if (node->hash_refused)
			where = arena_join_list(arena, where, ", ", node->member->node);
		unproved |= node->revision && !node->hash_refused && !node->hash_proved;
	}
	if (unproved)
		print_notice("The members' HashKV was compared with each other, but not with the "
			     "snapshot's.  Every member was built from it, by its SHA-256.");
	if (!where)
		return;
	print_notice("HashKV was not compared on %s: etcd's auth is on, and the member's "
		     "certificate lacks the root role.  Every member was built from the same file, "
		     "by its SHA-256.  To compare it: "
		     "etcdctl endpoint hashkv --cluster, as a user with that role.",
		     where);
}

/* What is not known because another process began the run. */
static void say_unseen(const struct play_ctx *ctx, bool snapshot_read)
{
	if (!snapshot_read)
		print_notice(
			"Another process began this run.  Check these yourself:\n"
			"  API servers that no longer exist: kubectl get endpoints kubernetes\n"
			"  deleted nodes that have reappeared: kubectl get nodes\n"
			"  missing bindings of kubeadm: kubectl get clusterrolebindings");
	if (!ctx->nodes[0].revision)
		print_notice("The process that began this run compared HashKV and revisions; to "
			     "see them: etcdctl endpoint hashkv --cluster.  Restart controllers "
			     "that do not notice changes.");
}

static void say_alarms(const struct play_ctx *ctx)
{
	unsigned left = play_alarms_left(ctx);

	if (!ctx->snapshot_alarms && !left)
		return;
	if (!left) {
		print_notice("The alarms that came with the snapshot are disarmed.");
		return;
	}
	print_warning("%s%s came with the %s and is still active: etcd refuses writes.  %s",
		      left & ETCD_ALARM_NOSPACE ? "the alarm NOSPACE" : "an alarm",
		      ctx->keep_alarms ? " (--keep-alarms)" : "",
		      ctx->target_run ? "old data" : "snapshot",
		      left == ETCD_ALARM_NOSPACE
			      ? "To make room and clear it: kubectl etcd-backup defrag"
			      : "On a node: etcdctl alarm disarm; then kubectl etcd-backup status");
	for (size_t i = 0; i < ctx->cluster->count; i++) {
		const struct play_node *node = &ctx->nodes[i];
		if (node->alarm_error[0])
			print_notice("  %s: %s", ctx->cluster->members[i].node, node->alarm_error);
		else if (!quota_has_room(node->member, ctx->snapshot_in_use))
			print_notice("  %s: %s of a quota of %s are in use",
				     ctx->cluster->members[i].node, SIZE_TEXT(ctx->snapshot_in_use),
				     SIZE_TEXT(etcd_quota(node->member)));
	}
}

/*
 * Waits until etcd has removed the API servers that are gone: their leases started over with the
 * restored data.
 */
static void wait_for_leases(const struct name_set *stale, const struct discovery *discovery)
{
	uint64_t deadline = deadline_in(LEASES_MS);
	size_t left = stale->count;
	struct name_set now;

	if (!stale->count)
		return;
	while (left && !current_names(discovery, KUBE_APIS_BELOW, &now)) {
		left = count_common(stale, &now);
		if (!left || now_ms() >= deadline || fleet_cancelled(discovery->fleet))
			break;
		usleep(AGAIN_US);
	}
	if (!left)
		print_notice(
			"The Service \"kubernetes\" no longer points to these old API servers: %s",
			name_set_text(stale, SHOWN, discovery->arena));
	else
		print_warning("the Service \"kubernetes\" may still point to old API servers, "
			      "until their keys in " KUBE_APIS_BELOW " expire: %s",
			      name_set_text(stale, SHOWN, discovery->arena));
}

/* Waits until the nodes whose kubelets were restarted are registered again. */
static void wait_for_nodes(const struct name_set *restarted, const struct discovery *discovery)
{
	uint64_t deadline = deadline_in(NODES_MS);
	struct name_set now = { .count = 0 };

	while (!current_names(discovery, KUBE_NODES_BELOW, &now) &&
	       count_common(restarted, &now) < restarted->count && now_ms() < deadline &&
	       !fleet_cancelled(discovery->fleet))
		usleep(AGAIN_US);
	struct name_set missing = name_set_minus(restarted, &now, discovery->arena);
	if (missing.count)
		print_warning(
			"kubelets were restarted, but these nodes have not registered yet: %s",
			name_set_text(&missing, SHOWN, discovery->arena));
	else
		print_notice("Kubelets were restarted, and their nodes have registered: %s.  Set "
			     "their labels and taints again.",
			     name_set_text(restarted, SHOWN, discovery->arena));
}

/* The names in "a,b". */
static struct name_set read_names(const char *list, struct arena *arena)
{
	struct name_set set = { .count = 0 };

	for (const char *at = list; at && *at;) {
		size_t len = strcspn(at, ",");
		name_set_add(&set, arena, at, len);
		at += len + (at[len] == ',');
	}
	return set;
}

static void register_new_nodes(const char *kubelets, const char *unknown_nodes,
			       const struct discovery *discovery)
{
	struct arena *arena = discovery->arena;
	struct name_set done = { .count = 0 }, all = read_names(unknown_nodes, arena);
	struct err err = ERR_INIT;

	if (restart_kubelets(kubelets, discovery, &done, &err))
		print_warning("%s", err.text);
	if (done.count)
		wait_for_nodes(&done, discovery);
	struct name_set left = name_set_minus(&all, &done, arena);
	for (size_t i = 0; i < left.count && i < SHOWN; i++)
		print_notice("Node %s joined after the snapshot and is not in it; to register it "
			     "again: ssh %s systemctl restart kubelet",
			     left.list[i], left.list[i]);
	if (left.count > SHOWN)
		print_notice(
			"Do the same on %zu more nodes; their names are in state.json of the run.",
			left.count - SHOWN);
}

void after_restore_end(const struct plan_settings *settings, struct plan *plan,
		       const struct discovery *discovery)
{
	const struct after_restore *after = &plan->after;
	const char *downgrade = after_restore_downgrade(after, plan->ctx.cluster, plan->arena);
	const char *kubeadm = after_restore_kubeadm(after, plan->ctx.cluster, plan->arena);

	/* the run has ended: a second Ctrl-C ends only the waiting here */
	fleet_catch_signals(discovery->fleet, NULL, NULL, NO_ERR);
	say_unseen(&plan->ctx, after->read);
	say_changes(plan, discovery);
	say_revisions(&plan->ctx);
	say_alarms(&plan->ctx);
	if (plan->ctx.snapshot_has_auth)
		print_notice("etcd's auth is on, as in the snapshot: kube-apiserver, status and "
			     "save each need an etcd user.");
	if (downgrade)
		print_notice("A downgrade %s.", downgrade);
	if (kubeadm)
		print_warning("%s", kubeadm);
	say_hash(&plan->ctx, plan->arena);
	wait_for_leases(&after->stale_apis, discovery);
	register_new_nodes(settings->restart_kubelets ? settings->restart_kubelets
						      : tree_string(plan->own, "restartKubelets"),
			   plan->ctx.nodes_joined_later, discovery);
	after_restore_rights_end(after);
	if (after->returning_nodes.count)
		print_notice("Deleted nodes have reappeared.  If their machines are gone, remove "
			     "them with kubectl delete node: %s",
			     name_set_text(&after->returning_nodes, SHOWN, plan->arena));
}
