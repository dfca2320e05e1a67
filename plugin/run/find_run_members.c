/* Whether an earlier run can go on with the members that are there now. */
#include "plugin/run/find_run.h"

/* By its name; or by its peer URL: a member that was never started has no other name. */
static bool is_without(const struct without_settings *without, const struct member *m)
{
	return without_has(without, m->name) || without_has(without, m->peer_url);
}

/*
 * The run's members that --without leaves out and that are on none of the nodes: "m2, m3"; *rest
 * has the others.
 */
static const char *split_left_out(const struct without_settings *without,
				  struct discovery *discovery, const struct cluster *before,
				  struct cluster *rest)
{
	const char *names = NULL;

	*rest = (struct cluster){ .count = 0 };
	for (size_t i = 0; i < before->count; i++) {
		const struct member *m = &before->members[i];
		if (!is_without(without, m) || cluster_by_name(&discovery->cluster, m->name))
			rest->members[rest->count++] = *m;
		else
			names = arena_join_list(discovery->arena, names, ", ", m->name);
	}
	return names;
}

/* The name of the member that has that name or peer URL; NULL: there is none. */
static const char *member_name(struct cluster *cluster, const char *called)
{
	for (size_t i = 0; i < cluster->count; i++)
		if (cluster_same_urls(cluster->members[i].peer_url, called))
			return cluster->members[i].name;
	return cluster_by_name(cluster, called) ? called : NULL;
}

struct cluster find_run_other_hosts(const struct earlier_run *earlier, struct arena *arena)
{
	struct cluster hosts;

	if (!earlier->record->other_hosts ||
	    cluster_read_initial(earlier->record->other_hosts, arena, &hosts, NO_ERR))
		hosts.count = 0;
	return hosts;
}

void find_run_note_without(const struct without_settings *without, struct discovery *discovery,
			   const struct earlier_run *earlier, struct left_out *left_out)
{
	const char *names[WITHOUT_MAX];
	struct cluster before, hosts = find_run_other_hosts(earlier, discovery->arena);

	if (!earlier->record->ctx.initial_cluster ||
	    cluster_read_initial(earlier->record->ctx.initial_cluster, discovery->arena, &before,
				 NO_ERR))
		return;
	for (size_t i = 0, count = without_list(without, discovery->arena, names); i < count; i++) {
		const char *name = member_name(&before, names[i]);
		const bool would_join =
			tree_at(earlier->record->ctx.survivor, "others", names[i], NULL);
		if (would_join || left_out_has(left_out, names[i]) || member_name(&hosts, names[i]))
			continue;
		if (earlier->left_out && name)
			left_out_add(
				left_out, name,
				arena_printf(
					discovery->arena,
					"%s is left out unchecked: no running member lists it.",
					names[i]));
		else if (cluster_by_name(&discovery->cluster, names[i]))
			print_warning("--without %s: ignored, because its node is among the nodes",
				      names[i]);
		else
			print_warning("--without %s: ignored, because run %s has no such member; "
				      "it has %s",
				      names[i], earlier->run, earlier->record->ctx.initial_cluster);
	}
}

/*
 * Whether the nodes are a quorum of the data that the run ends with; when its voters are not known,
 * of `count` members.
 */
static bool can_serve(const struct run_settings *settings, const struct cluster *cluster,
		      const struct earlier_run *earlier, size_t count)
{
	const bool back = settings->undo || earlier->undoing;
	const char *voters[CLUSTER_MEMBERS_MAX];

	for (size_t i = 0; i < cluster->count; i++)
		voters[i] = back ? earlier->states[i].voters_before : NULL;
	return cluster_has_quorum(cluster, voters, count);
}

/*
 * Some of `count` members are gone for good: without them a run can be undone before its commit,
 * and finished after it.
 */
static int check_left_out(const struct run_settings *settings, struct play_ctx *ctx,
			  const struct discovery *discovery, size_t count,
			  struct earlier_run *earlier, struct err *err)
{
	const char *without = without_text(settings->plan->without, discovery->arena);

	if (run_type_find(earlier->record->ctx.playbook)->spares_cluster)
		return 0;
	ctx->quorum_lost = !can_serve(settings, ctx->cluster, earlier, count);
	/* the journal may not know that the run was being undone, but the nodes do */
	bool past = earlier->committed || (!earlier->undoing && earlier->journal.committed);
	if (past && settings->undo) {
		err_set(err, ERR_UNSAFE, "run %s is past its point of no return: %s", earlier->run,
			earlier_run_why_committed(discovery, earlier));
		return err_hint(err, "kubectl etcd-backup resume %s --without %s", earlier->run,
				without);
	}
	earlier->committed = past;
	if (settings->undo || earlier->undoing || past)
		return 0;
	err_set(err, ERR_UNSAFE,
		"run %s has not reached its point of no return: without %s it can only be undone",
		earlier->run, earlier->left_out);
	return err_hint(err, "kubectl etcd-backup resume %s --undo --without %s", earlier->run,
			without);
}

/*
 * Who votes now, by a node where this run is over; NULL: there is no such node, or it does not
 * answer.
 */
static const char *current_voters(const struct discovery *discovery,
				  const struct earlier_run *earlier)
{
	for (size_t i = 0; i < discovery->cluster.count; i++)
		if (discovery->hosts[i].listed_voters && !earlier->states[i].locked)
			return discovery->hosts[i].listed_voters;
	return NULL;
}

/*
 * Whether the other nodes have become a cluster of their own, without those that still have the
 * run: what it puts in place there would serve old data beside that cluster.
 */
static int check_still_members(const struct play_ctx *ctx, const struct discovery *discovery,
			       const struct earlier_run *earlier, struct err *err)
{
	const char *voters = current_voters(discovery, earlier);
	const char *names = NULL;

	if (!voters || run_type_find(earlier->record->ctx.playbook)->spares_cluster)
		return 0;
	for (size_t i = 0; i < discovery->cluster.count; i++)
		if (earlier->states[i].locked &&
		    !cluster_is_voter(voters, &discovery->cluster.members[i]))
			names = arena_join_list(discovery->arena, names, ", ",
						discovery->hosts[i].node.name);
	if (!names)
		return 0;
	err_set(err, ERR_UNSAFE,
		"the other nodes have formed a new cluster without %s: run %s cannot be "
		"finished there",
		names, earlier->run);
	if (cluster_is_external(ctx->cluster))
		return err_hint(err, "reset that host, and add it again, with the tool that has "
				     "installed the cluster: its old data must not serve");
	return err_hint(err, "there, as root: %s; then: kubectl etcd-backup repair node NODE",
			rejoin_reset(ctx->cluster, discovery->arena));
}

int find_run_check_other_hosts(const struct without_settings *without, const struct discovery *d,
			       const struct earlier_run *earlier, struct err *err)
{
	const struct cluster hosts = find_run_other_hosts(earlier, d->arena);

	for (const struct member *host = hosts.members; host < hosts.members + hosts.count;
	     host++) {
		bool here = is_without(without, host);
		for (size_t i = 0; i < cluster_host_count(&d->cluster); i++)
			here |= text_same(d->hosts[i].node.name, host->name) ||
				text_same(d->hosts[i].node.address, host->peer_url);
		if (here)
			continue;
		err_set(err, ERR_UNSAFE, "run %s is also on %s, which has an API server",
			earlier->run, host->name);
		return err_hint(err, "add %s=%s to --nodes; if it will never return: --without %s",
				host->name, host->peer_url, host->name);
	}
	return 0;
}

int find_run_check_members(const struct run_settings *settings, struct play_ctx *ctx,
			   struct discovery *discovery, struct earlier_run *earlier,
			   struct err *err)
{
	const char *text = earlier->record->ctx.initial_cluster;
	const struct cluster *now = ctx->cluster;
	struct cluster before, rest;
	struct err other = ERR_INIT;

	if (find_run_check_other_hosts(settings->plan->without, discovery, earlier, err))
		return -1;
	if (text && !cluster_read_initial(text, discovery->arena, &before, &other)) {
		earlier->left_out =
			split_left_out(settings->plan->without, discovery, &before, &rest);
		if (!cluster_same_members(&rest, now, &other)) {
			if (earlier->left_out &&
			    check_left_out(settings, ctx, discovery, before.count, earlier, err))
				return -1;
			return check_still_members(ctx, discovery, earlier, err);
		}
		earlier->left_out = NULL;
	}
	err_set(err, ERR_UNSAFE, "the members have changed since run %s: now %s, then %s",
		earlier->run, ctx->initial_cluster, text ? text : "nothing");
	return err_hint(err, "name all nodes; for those that are gone for good: --without "
			     "MEMBER,...");
}

int find_run_check_target(const struct cluster *cluster, const struct earlier_run *target,
			  struct err *err)
{
	const char *voters[CLUSTER_MEMBERS_MAX];

	for (size_t i = 0; i < cluster->count; i++)
		voters[i] = target->states[i].voters_before;
	if (cluster_has_all_voters(cluster, voters))
		return 0;
	err_set(err, ERR_UNSAFE,
		"the data from before run %s has members that are on none of these nodes: they may "
		"have later writes",
		target->run);
	return err_hint(
		err, "restore a snapshot from that time instead; the old data stays on the nodes");
}
