/* Prints a plan, and the commands that may follow a run. */
#include "plugin/restore/plan.h"

#include "cluster/cluster_uid.h"
#include "cluster/database_files.h"
#include "cluster/member_state.h"
#include "cluster/other_etcd.h"
#include "cluster/signer_check.h"
#include "plugin/cli/open_at.h"

const char *plan_no_answer(const struct discovery *discovery)
{
	for (size_t i = 0; i < discovery->cluster.count; i++)
		if (discovery->hosts[i].refused_by_auth)
			return "can be asked (etcd's auth refuses the members' certificates)";
	return "answers";
}

static bool has_leader(const struct discovery *discovery)
{
	for (size_t i = 0; i < discovery->cluster.count; i++)
		if (text_same(discovery->hosts[i].role, "leader"))
			return true;
	return false;
}

void plan_show_loss(const struct plan *plan, const struct discovery *discovery)
{
	const uint64_t before = plan->ctx.snapshot_revision;
	const unsigned long long now = discover_newest_revision(discovery);
	const char *since = plan->snapshot.recovery ? "recovery point" : "snapshot";

	if (!plan->ctx.nodes) /* no node was asked */
		return;
	if (!now && plan->snapshot.recovery)
		print_plan_line("now", "no member %s", plan_no_answer(discovery));
	else if (!now)
		print_plan_line("now",
				"no member %s; everything written since the snapshot will be lost",
				plan_no_answer(discovery));
	else if (cluster_is_emptied(discovery) && now <= before)
		print_plan_line("now", "etcd has lost its data and started empty");
	else if (plan->ctx.catch_up_after.index)
		print_plan_line("now",
				"revision %llu: all that is written until etcd stops is kept, too",
				now);
	/* After a clean, nobody knows which numbers a restore has skipped. */
	else if (now > before && (plan->lost_changes >= BUMP_MARGIN || plan->ctx.keeps_running))
		print_plan_line(
			"now", "revision %llu: all changes since the %s will be lost%s", now, since,
			plan->ctx.keeps_running ? ", except for the records that are kept" : "");
	else if (now > before)
		print_plan_line("now",
				"revision %llu: %llu change%s since the %s will be lost (leases "
				"and events included), and all later ones",
				now, (unsigned long long)plan->lost_changes,
				plan->lost_changes == 1 ? "" : "s", since);
	else if (plan->snapshot.recovery)
		print_plan_line("now", "revision %llu: no member has more", now);
	else
		print_plan_line("now", "revision %llu%s", now,
				now == before ? ": nothing was written since the snapshot"
					      : ", lower than the snapshot's: etcd has lost its "
						"data, or older data was put back");
	if (plan->wal_goes_on)
		print_plan_line("keep more",
				"later changes are still there.  To keep them, add --at last");
}

void plan_look_further(const struct plan_settings *settings, struct plan *plan,
		       struct discovery *discovery)
{
	if (plan->snapshot.recovery || (has_leader(discovery) && !cluster_is_emptied(discovery)))
		return;
	database_files_survey(discovery, false);
	plan->wal_goes_on = pitr_has_later_changes(settings->pitr, &plan->snapshot, discovery);
}

/* What was in another etcd then is not in the snapshot.  What is there now is not replaced. */
static void show_missing_resources(const struct plan *plan, const struct discovery *discovery)
{
	const struct metadata *metadata = plan_metadata(plan);
	const char *missing =
		other_etcd_resources(discovery, metadata ? metadata->missing_resources : NULL);

	if (missing)
		print_plan_line(
			other_etcd_matters(missing) ? "WARNING" : "note",
			"not restored: %s (kept in another etcd by --etcd-servers-overrides)",
			missing);
}

static void show_rollback(const struct plan *plan, const struct discovery *discovery)
{
	const struct cluster *cluster = &discovery->cluster;
	const char *silent = NULL;

	for (size_t i = 0; plan->ctx.nodes && i < cluster->count; i++)
		if (!member_runs(&discovery->hosts[i]) && !discovery->hosts[i].refused_by_auth)
			silent = arena_join_list(plan->arena, silent, ", ",
						 cluster->members[i].node);
	if (!plan_can_roll_back(plan))
		print_plan_line("undo later", "not possible, because members are left out");
	else if (silent)
		print_plan_line(
			"undo later",
			"probably not possible: etcd is down on %s, so the old data may be damaged",
			silent);
	else
		print_plan_line("undo later",
				"with rollback, if the old data is intact; every node keeps it");
}

void plan_show_downtime(const struct play_ctx *ctx)
{
	const struct cluster *cluster = ctx->cluster;

	if (ctx->cluster_down)
		print_plan_line("downtime",
				"etcd has no quorum, so API servers and etcd stop first");
	else if (cluster->other_count)
		print_plan_line("downtime", "all API servers stop, then all members of etcd");
	else if (cluster->count == 1)
		print_plan_line("downtime", "the API server and etcd stop");
	else
		print_plan_line("downtime", "API servers and etcd stop on all %zu nodes at once",
				cluster->count);
}

static void show_members(const struct plan *plan, bool wide)
{
	const struct cluster *cluster = plan->ctx.cluster;
	const char *all = NULL;

	for (size_t i = 0; i < cluster->count; i++) {
		const struct member *m = &cluster->members[i];
		if (wide)
			print_plan_line(i ? "" : "members", "%s on %s, %s", m->name, m->address,
					m->peer_url);
		else
			all = arena_join_list(
				plan->arena, all, ", ",
				arena_printf(plan->arena, "%s=%s", m->name, m->address));
	}
	if (!wide)
		print_plan_line("members", "%s", all);
	for (size_t i = 0; i < cluster->other_count; i++)
		print_plan_line(i ? "" : "API servers", "%s=%s", cluster->others[i].name,
				cluster->others[i].address);
}

void plan_show(const struct plan *plan, const struct discovery *discovery, bool wide)
{
	const struct cluster *cluster = &discovery->cluster;
	const char *doubt = signer_doubt(&plan->snapshot, discovery);
	const struct recovery *recovery = plan->snapshot.recovery;
	char when[32] = "an unknown time";
	struct err other = ERR_INIT;

	const uint64_t taken_at =
		recovery ? recovery->found.time_ms / 1000 : plan->snapshot.metadata.taken_at;
	if (taken_at && recovery)
		snprintf(when, sizeof(when), "%s",
			 recovery_time_text(plan->snapshot.arena, taken_at * 1000));
	else if (taken_at)
		time_text(taken_at, when);
	else if (recovery)
		snprintf(when, sizeof(when), "revision %llu",
			 (unsigned long long)recovery->found.revision);
	print_notice("This replaces all data of cluster \"%s\" (%zu etcd member%s) with the "
		     "%s of %s.",
		     cluster->name, cluster->count, cluster->count == 1 ? "" : "s",
		     recovery ? "state" : "snapshot", when);
	if (recovery)
		recovery_show(recovery);
	else
		print_plan_line("snapshot", "revision %llu, %s",
				(unsigned long long)plan->ctx.snapshot_revision,
				SIZE_TEXT(plan->snapshot.file.db_size));
	if (plan->snapshot.has_metadata && plan->snapshot.metadata.degraded)
		print_plan_line("WARNING",
				"it was taken with --allow-degraded: %s; it may be stale "
				"or damaged",
				plan->snapshot.metadata.degraded);
	if (doubt)
		print_plan_line("origin", "NOT proved: %s", doubt);
	if (plan->old_manifests)
		print_plan_line("manifests", "%s", plan->old_manifests);
	show_missing_resources(plan, discovery);
	plan_show_loss(plan, discovery);
	show_members(plan, wide);
	if (plan->snapshot.has_metadata && !plan->left_out.count && /* these are named below */
	    cluster_same_members(cluster, &plan->snapshot.metadata.cluster, &other))
		print_plan_line("changed", "since the snapshot: %s", other.text);
	for (size_t i = 0; i < plan->left_out.count; i++)
		print_plan_line(i ? "" : "left out", "%s", plan->left_out.list[i].message);
	if (plan->left_out.count && has_leader(discovery))
		print_plan_line("WARNING",
				"etcd still has a quorum.  To lose nothing, do not restore, but "
				"replace the node: kubectl etcd-backup repair node NODE");
	after_restore_show(plan, discovery, wide);
	plan_show_downtime(&plan->ctx);
	print_plan_line("on failure", PLAN_ON_FAILURE);
	show_rollback(plan, discovery);
}

const char *plan_restore_command(const struct plan *plan)
{
	return arena_printf(plan->arena,
			    "kubectl etcd-backup restore SNAPSHOT --nodes %s --without %s",
			    cluster_hosts_text(plan->ctx.cluster, 0, plan->arena),
			    plan->left_out.flag ? plan->left_out.flag : "MEMBER,...");
}

bool plan_can_roll_back(const struct plan *plan)
{
	const struct cluster *here = plan->ctx.cluster;
	const char *voters[CLUSTER_MEMBERS_MAX];

	for (size_t i = 0; i < here->count; i++)
		voters[i] = plan->nodes[i].voters_before;
	return !plan->left_out.count && !plan->ctx.survivor && !plan->type.on_blank_hosts &&
	       !plan->type.spares_cluster && cluster_has_all_voters(here, voters);
}

const char *plan_resume_command(const struct plan *plan)
{
	if (plan->ctx.alone) /* the API may not know that host yet */
		return arena_printf(plan->arena, "kubectl etcd-backup resume %s --nodes %s",
				    plan->ctx.run,
				    cluster_hosts_text(plan->ctx.cluster, 0, plan->arena));
	return arena_printf(plan->arena, "kubectl etcd-backup resume %s%s%s", plan->ctx.run,
			    plan->left_out.flag ? " --without " : "",
			    plan->left_out.flag ? plan->left_out.flag : "");
}

const char *plan_next(const struct plan *plan, enum play_outcome outcome, bool can_roll_back)
{
	const char *run = plan->ctx.run,
		   *rejoin = rejoin_steps(&plan->left_out, &plan->ctx, plan->arena);

	if (plan->type.always_undone)
		return outcome == PLAY_NEEDS_YOU ? arena_printf(plan->arena,
								"To remove what is left: kubectl "
								"etcd-backup resume %s --undo",
								run)
						 : NULL;
	if (outcome == PLAY_NEEDS_YOU)
		return arena_printf(plan->arena, "To continue: %s", plan_resume_command(plan));
	if (outcome != PLAY_UNTOUCHED && plan->ctx.quorum_lost)
		return arena_printf(plan->arena,
				    "Restore a snapshot on the nodes that are left: %s",
				    plan_restore_command(plan));
	if (outcome != PLAY_DONE || plan->type.spares_cluster)
		return NULL;
	if (plan->type.next)
		return plan->type.next;
	return arena_printf(plan->arena,
			    "%s%sThe data from before is kept on every node.  %s%s%sTo remove it: "
			    "kubectl etcd-backup runs clean %s",
			    rejoin ? rejoin : "", rejoin ? "\n" : "",
			    can_roll_back ? "To go back to it: kubectl etcd-backup rollback " : "",
			    can_roll_back ? run : "", can_roll_back ? ".  " : "", run);
}
