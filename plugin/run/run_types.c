/* The table of plugin/restore/run_type.h. */
#include "plugin/files/files.h"
#include "plugin/run/find_run.h"

static void end_restore(const struct run_settings *settings, struct plan *plan,
			const struct discovery *discovery)
{
	after_restore_end(settings->plan, plan, discovery);
}

static void end_rollback(const struct run_settings *settings, struct plan *plan,
			 const struct discovery *discovery)
{
	(void)settings, (void)discovery;
	after_rollback_end(plan);
}

static void end_rebuild(const struct run_settings *settings, struct plan *plan,
			const struct discovery *discovery)
{
	rebuild_end(settings->rebuild, plan, discovery);
	after_restore_end(settings->plan, plan, discovery);
}

/* The checks of a drill come first, and are those of the real members. */
static int place_drill(struct cluster *cluster, const struct play_ctx *ctx, struct err *err)
{
	return ctx->drill && !ctx->drill->local ? drill_cluster(cluster, ctx->drill, err) : 0;
}

/* A drill's members have ports of their own; a browse has one host of each role only. */
static void reopen_drill(struct plan *plan, struct discovery *discovery,
			 struct earlier_run *earlier)
{
	const struct run_state *record = earlier->record;
	struct play_drill *drill = arena_alloc(plan->arena, sizeof(*drill));
	struct run_state *kept = arena_alloc(plan->arena, sizeof(*kept));
	bool keep[CLUSTER_MEMBERS_MAX] = { false };
	struct err ignored = ERR_INIT;
	struct cluster before = { .count = 0 };
	size_t count = 0;

	drill->port = (unsigned)record->drill_port;
	drill->alone = strcmp(record->playbook, "browse") == 0;
	drill->limit_s = record->drill_limit_s;
	plan->ctx.drill = drill;
	plan->without_api = true;
	if (!drill->alone || !record->initial_cluster ||
	    cluster_read_initial(record->initial_cluster, plan->arena, &before, &ignored) ||
	    !cluster_by_name(&discovery->cluster, before.members[0].name))
		return;
	*kept = *record; /* the states move */
	earlier->record = kept;
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++) {
		keep[i] = i < discovery->cluster.count
				  ? text_same(discovery->cluster.members[i].name,
					      before.members[0].name)
				  : earlier->states[i].found;
		if (keep[i])
			earlier->states[count++] = earlier->states[i];
	}
	discover_keep_nodes(discovery, keep);
}

static void reopen_replace(struct plan *plan, struct discovery *discovery,
			   struct earlier_run *earlier)
{
	plan->ctx.join = earlier->record->join;
	(void)discovery;
}

static const char *describe_replace(const struct plan *plan)
{
	const struct play_node *host = &plan->nodes[0];

	if (host->error.code)
		return arena_printf(plan->arena, "%s is a member again, but it needs attention",
				    host->member->node);
	return arena_printf(plan->arena, "%s is a member again: it votes and has %s%s",
			    host->member->node,
			    host->hash_refused ? "caught up" : "the same data as the others",
			    host->has_api ? ", and its API server is ready" : "");
}

static void end_replace(const struct run_settings *settings, struct plan *plan,
			const struct discovery *discovery)
{
	(void)settings, (void)discovery;
	if (plan->type.on_blank_hosts && !plan->ctx.rebuild) /* it was resumed */
		print_notice(
			"If the name or the address of %s is new, put it in place of the old node "
			"in your profile, your load balancer, and whatever else lists the "
			"control planes.",
			plan->nodes[0].member->node);
	if (plan->type.on_blank_hosts && !tree_is_true(plan->ctx.join, "hadData"))
		return;
	print_notice("Its old data is in %s/.before-%s.", plan->nodes[0].member->data_dir,
		     plan->ctx.run);
	print_notice("To delete that data: kubectl etcd-backup clean %s", plan->ctx.run);
}

#define REPLACES                                                                                \
	.spares_cluster = true, .done = "replaced", .done_text = "The node is a member again.", \
	.unready = "The node does not work yet: kubectl etcd-backup status shows why.",         \
	.result = describe_replace, .reopen = reopen_replace, .end = end_replace

/* It is only on the hosts that needed it. */
static void reopen_repair(struct plan *plan, struct discovery *discovery,
			  struct earlier_run *earlier)
{
	struct run_state *record = arena_alloc(plan->arena, sizeof(*record));
	bool keep[CLUSTER_MEMBERS_MAX] = { false };
	size_t count = 0;

	*record = *earlier->record; /* the states move */
	earlier->record = record;
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++) {
		const char *name = discovery->hosts[i].node.name;
		keep[i] = earlier->states[i].begun ||
			  strstr(arena_printf(plan->arena, ",%s", record->other_hosts),
				 arena_printf(plan->arena, ",%s=", name));
		if (keep[i])
			earlier->states[count++] = earlier->states[i];
	}
	discover_keep_nodes(discovery, keep);
}

#define REPAIRS                                                                          \
	.spares_cluster = true, .plan_hosts = files_plan_hosts, .reopen = reopen_repair, \
	.result = files_result, .end = files_end

static const struct run_type types[] = {
	{ "restore", .done = "restored", .end = end_restore },
	{ "rollback", .from_old_data = true, .done = "rolled back", .end = end_rollback },
	{ "rebuild", .on_blank_hosts = true, .done = "rebuilt",
	  .undone = "the hosts are blank again",
	  .next = "Save a new snapshot now: the saved files name the old hosts.",
	  .end = end_rebuild },
	{ "replace", REPLACES, .undone = "the node is not replaced" },
	{ "replace-blank", REPLACES, .on_blank_hosts = true, .undone = "the host is blank again" },
	{ "restore-files", REPAIRS, .done = "put back the files of" },
	{ "renew-certs", REPAIRS, .done = "renewed the certificates of",
	  .next = "If your own kubeconfig is a copy of admin.conf, it has the old certificate: "
		  "copy /etc/kubernetes/admin.conf from one of these nodes again." },
	{ "clean", .spares_cluster = true, .never_undone = true, .done = "cleaned",
	  .done_text = "The data kept by the run was removed." },
	{ "drill", .spares_cluster = true, .always_undone = true, .place_members = place_drill,
	  .reopen = reopen_drill },
	{ "browse", .spares_cluster = true, .always_undone = true, .place_members = place_drill,
	  .reopen = reopen_drill },
};

const struct run_type *run_type_find(const char *playbook)
{
	for (size_t i = 1; i < sizeof(types) / sizeof(types[0]); i++)
		if (text_same(types[i].playbook, playbook))
			return &types[i];
	return &types[0];
}
