/* The part before the run.  after_restore_end.c has the part after it. */
#include "plugin/restore/after_restore.h"

#include "cluster/member_state.h"
#include "etcd/etcd_alarm.h"
#include "plugin/cli/output.h"
#include "plugin/restore/plan.h"

enum { ASK_MS = 15 * 1000, SHOWN = 5, UNKNOWN_TEXT_MAX = 16 * 1024 };

int after_restore_check(const struct plan_settings *settings, const struct plan *plan,
			struct err *err)
{
	const struct side_effects *carried = &plan->after.carried;
	const struct recovery *recovery = plan->snapshot.recovery;

	if (!(carried->alarms & ~(unsigned)ETCD_ALARM_NOSPACE))
		return 0;
	/*
	 * The alarm is about a member's database, but this data comes from an earlier snapshot and
	 * the WAL.
	 */
	if (recovery && !recovery->from_member && !recovery->base_has_alarms &&
	    !settings->keep_alarms)
		return 0;
	if (settings->ignores_alarms && settings->keep_alarms)
		return err_set(err, ERR_USAGE,
			       "--ignore-check alarms cannot be used with --keep-alarms: etcd "
			       "would refuse all reads");
	if (settings->ignores_alarms)
		return 0;
	if (!settings->refuses_corrupt) { /* it changes no cluster */
		print_warning("%s: the cluster had an alarm when this was saved: %s; its members' "
			      "data differed, so this data may be wrong",
			      plan->snapshot.shown, carried->alarm_names);
		return 0;
	}
	err_set(err, ERR_UNSAFE,
		"%s: the cluster had an alarm when this was saved: %s; its members' data differed, "
		"so this data may be wrong",
		plan->snapshot.shown, carried->alarm_names);
	return err_hint(err, "use a snapshot from before the alarm; when there is none, and the "
			     "data looks good (inspect, diff): --ignore-check alarms");
}

int after_restore_read(const struct plan_settings *settings, struct plan *plan, struct err *err)
{
	scoped(bolt_map) struct bolt_map map = { 0 };
	struct after_restore *after = &plan->after;
	struct play_ctx *ctx = &plan->ctx;

	if (bolt_map_open(plan->snapshot.file.fd, plan->snapshot.file.db_size, &map, err) ||
	    side_effects_read(&map, plan->arena, &after->carried, err))
		return err_in(err, "%s", plan->snapshot.shown);
	after->read = true;
	ctx->snapshot_alarms = after->carried.alarms;
	ctx->snapshot_has_auth = after->carried.auth;
	ctx->snapshot_in_use = after->carried.in_use;
	ctx->keep_alarms = settings->keep_alarms;
	return 0;
}

/* The API servers in the snapshot that are on none of the nodes. */
static struct name_set find_stale_apis(const struct name_set *apis,
				       const struct discovery *discovery)
{
	struct name_set here = { .count = 0 };

	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++) {
		const char *given = discovery->hosts[i].api.advertise_address;
		const char *address = given ? given : cluster_host(&discovery->cluster, i).address;
		if (address)
			name_set_add(&here, discovery->arena, address, strlen(address));
	}
	return name_set_minus(apis, &here, discovery->arena);
}

/* "a,b": for state.json, so that a resume on another machine knows them, too. */
static const char *comma_list(const struct name_set *names, struct arena *arena)
{
	scoped(buf) struct buf text = BUF_INIT(UNKNOWN_TEXT_MAX);

	for (size_t i = 0; i < names->count; i++)
		if (buf_addf(&text, "%s%s", i ? "," : "", names->list[i]))
			break;
	return text.len ? arena_strdup(arena, buf_str(&text)) : NULL;
}

int after_restore_names(const struct discovery *discovery, size_t member, const char *below,
			uint64_t deadline, struct name_set *out, struct err *err)
{
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(fleet_node(discovery->fleet, member),
				&discovery->cluster.members[member], deadline, err);

	const char *prefix =
		arena_printf(discovery->arena, "%s%s", discover_key_prefix(discovery), below);

	return client ? etcd_names_read(client, prefix, deadline, discovery->arena, out, err) : -1;
}

void after_restore_ask(struct plan *plan, const struct discovery *discovery)
{
	struct after_restore *after = &plan->after;
	struct name_set nodes = { .count = 0 };
	size_t order[CLUSTER_MEMBERS_MAX];
	const size_t count = cluster_running_members(discovery, order);

	if (!after->read)
		return;
	after_restore_others_ask(after, discovery);
	after->stale_apis = find_stale_apis(&after->carried.api_servers, discovery);
	for (size_t i = 0; i < count && !after->nodes_known; i++) {
		after->nodes_known = !after_restore_names(discovery, order[i], KUBE_NODES_BELOW,
							  deadline_in(ASK_MS), &nodes, NO_ERR);
		if (after->nodes_known)
			after_restore_names(discovery, order[i], KUBEADM_BINDINGS,
					    deadline_in(ASK_MS), &after->bindings, NO_ERR);
	}
	if (after->nodes_known)
		after->new_nodes = name_set_minus(&nodes, &after->carried.nodes, plan->arena);
	if (after->nodes_known &&
	    discover_newest_revision(discovery) >= plan->ctx.snapshot_revision)
		after->returning_nodes = name_set_minus(&after->carried.nodes, &nodes, plan->arena);
	after_restore_joined_ask(plan, discovery);
	plan->ctx.nodes_joined_later = comma_list(&after->new_nodes, plan->arena);
}

static void show_alarms(const struct play_ctx *ctx, const char *alarm_names)
{
	if (!ctx->snapshot_alarms)
		return;
	print_plan_line("alarms", "come with the snapshot: %s", alarm_names);
	if (ctx->keep_alarms)
		print_plan_line("", "they are kept: etcd refuses writes until you disarm them");
	else if (ctx->snapshot_alarms & ~(unsigned)ETCD_ALARM_NOSPACE)
		print_plan_line("", "WARNING: the data may be wrong; they are disarmed "
				    "before the API servers start");
	else
		print_plan_line("", "it is disarmed if the data fits into the quota");
}

const char *after_restore_downgrade(const struct after_restore *after,
				    const struct cluster *cluster, struct arena *arena)
{
	const char *target = after->carried.downgrade;

	/* members that have that version already end the downgrade by themselves */
	for (size_t i = 0; i < cluster->count; i++)
		if (text_minor_differs(cluster->members[i].version, target))
			return arena_printf(
				arena,
				"of etcd to %.*s was in progress when the snapshot was taken, and "
				"continues; to stop it: etcdctl downgrade cancel",
				(int)text_minor_len(target), target);
	return NULL;
}

const char *after_restore_kubeadm(const struct after_restore *after, const struct cluster *cluster,
				  struct arena *arena)
{
	const char *before = after->hazards.kubeadm_version, *now = cluster->kubernetes_version;

	if (!now || *before != 'v' || *now != 'v' || !text_minor_differs(before + 1, now + 1))
		return NULL;
	return arena_printf(arena,
			    "kubeadm-config names %s, but the nodes run %s: that stops kubeadm "
			    "upgrade.  After the restore, set kubernetesVersion to %s: kubectl -n "
			    "kube-system edit configmap kubeadm-config",
			    before, now, now);
}

static void show_hazard(const char *label, const char *what, const struct hazard_list *list)
{
	if (list->count > HAZARDS_SHOWN)
		print_plan_line(label, "%s: %s and %zu more", what, list->names,
				list->count - HAZARDS_SHOWN);
	else if (list->count)
		print_plan_line(label, "%s: %s", what, list->names);
}

static void show_hazards(const struct plan *plan)
{
	const struct kube_hazards *hazards = &plan->after.hazards;
	const char *kubeadm = after_restore_kubeadm(&plan->after, plan->ctx.cluster, plan->arena);

	show_hazard("WARNING",
		    "these webhooks have no backend in the snapshot, and will refuse writes",
		    &hazards->webhooks);
	show_hazard("APIServices", "without a backend, so deleted namespaces will hang",
		    &hazards->api_services);
	if (kubeadm)
		print_plan_line("kubeadm", "%s", kubeadm);
}

void after_restore_show(const struct plan *plan, const struct discovery *discovery, bool wide)
{
	const struct after_restore *after = &plan->after;
	const char *downgrade = after_restore_downgrade(after, plan->ctx.cluster, plan->arena);

	if (plan->ctx.bump_revision && wide)
		print_plan_line("revisions", "bumped by %llu so that controllers notice the change",
				(unsigned long long)plan->ctx.bump_revision);
	if (!plan->ctx.bump_revision && discovery->fleet)
		print_plan_line("revisions", "NOT bumped: controllers may not notice the change "
					     "until they are restarted");
	if (!after->read)
		return;
	going_back_show(plan, wide);
	after_restore_others_show(after, discovery);
	show_alarms(&plan->ctx, after->carried.alarm_names);
	if (after->carried.auth)
		print_plan_line("auth", "etcd's auth is on in the snapshot: kube-apiserver's "
					"client certificate must name one of its users");
	if (downgrade)
		print_plan_line("downgrade", "%s", downgrade);
	if (wide)
		print_plan_line("leases", "%llu; each restarts with its full TTL",
				(unsigned long long)after->carried.leases);
	if (after->stale_apis.count)
		print_plan_line("endpoints",
				"%zu of the snapshot's API servers no longer exist: %s; their "
				"endpoints will expire",
				after->stale_apis.count,
				name_set_text(&after->stale_apis, SHOWN, plan->arena));
	show_hazards(plan);
	after_restore_joined_show(plan);
	if (after->new_nodes.count)
		print_plan_line("kubelets",
				"to be restarted on %zu nodes that joined after the snapshot: %s",
				after->new_nodes.count,
				name_set_text(&after->new_nodes, SHOWN, discovery->arena));
	after_restore_rights_show(after);
}
