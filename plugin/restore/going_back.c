#include "plugin/restore/going_back.h"

#include "cluster/database_files.h"
#include "etcd/etcd_records.h"
#include "pitr/kept_data.h"
#include "pitr/member_database.h"
#include "plugin/restore/plan.h"
#include "steps/paths.h"
#include "wal/applier.h"
#include "workloads/keep.h"
#include "workloads/settle.h"

#include <stdlib.h>
#include <unistd.h>

enum { SHOWN = 3, SHOWN_WIDE = 500, COPY_MS = 3600 * 1000, ASK_MS = 30 * 1000 };
enum { SETTLE_MS = 5 * 60 * 1000, SETTLE_PAUSE_S = 3, UNSETTLED_SHOWN = 20 };

void going_back_release(struct going_back *back)
{
	if (back->present)
		live_database_scoped(back->present);
	free(back->present);
	back->present = NULL;
}

static struct snapshot *new_present(struct going_back *back)
{
	going_back_release(back);
	back->present = mem_alloc(sizeof(*back->present));
	*back->present = (struct live_database)LIVE_DATABASE_INIT;
	return &back->present->snapshot;
}

/* A member that is behind the target, or has started empty, knows nothing of the time since. */
static int read_present(struct plan *plan, struct discovery *view, struct err *err)
{
	bool is_tried[CLUSTER_MEMBERS_MAX] = { false };
	size_t i = 0;

	database_files_survey(view, false);
	while (!err_is_final(err) &&
	       member_database_newest(view, is_tried, &i) >= plan->ctx.snapshot_revision &&
	       i < view->cluster.count && !is_tried[i]) {
		struct snapshot *copy = new_present(&plan->back);
		*err = ERR_INIT;
		if (!member_database_copy(view, i, deadline_in(COPY_MS), true, copy, err) &&
		    !live_database_read(&copy->file, plan->back.present, err))
			return 0;
		is_tried[i] = true;
	}
	return err->code ? -1 : err_set(err, ERR_ETCD, "no member has usable data that is as new");
}

static struct effects compare(struct plan *plan, struct objects *all)
{
	const struct cluster *cluster = &plan->back.view->cluster;
	struct name_set hosts = { .count = 0 };

	for (size_t i = 0; i < cluster_host_count(cluster); i++) {
		const struct host_ref host = cluster_host(cluster, i);
		name_set_add(&hosts, all->arena, host.name, strlen(host.name));
		if (host.member && host.member->name)
			name_set_add(&hosts, all->arena, host.member->name,
				     strlen(host.member->name));
	}
	objects_compare(all);
	if (plan->ctx.keeps_running)
		keep_running(all, &hosts);
	plan->own = tree_without(plan->arena, plan->own, " settle ");
	plan_keep(plan, "settle", settle_plan(all, plan->arena));
	return effects_find(all, plan->arena);
}

const char *going_back_line(const struct effects *effects, enum effect effect, bool wide,
			    struct arena *arena)
{
	const struct tree *list = effects->lists[effect];

	return arena_printf(arena, "%s (%zu): %s", effect_types[effect].message, tree_count(list),
			    effects_names(list, wide ? SHOWN_WIDE : SHOWN, arena));
}

static const char *const harm_checks[] = {
	[EFFECT_ERASED_VOLUMES] = "volumes", [EFFECT_TWO_WRITERS] = "writers"
};

static int check_harm(const struct plan *plan, enum effect effect, struct err *err)
{
	const struct effects *effects = &plan->back.effects;
	const char *safe_way = "to keep the records of what exists, add --keep-running";

	if (plan->ctx.keeps_running)
		safe_way = effect == EFFECT_TWO_WRITERS
				   ? "stop the pods that use those claims first"
				   : "first set persistentVolumeReclaimPolicy to Retain in all "
				     "volumes";
	if (effects->lists[effect])
		err_set(err, ERR_UNSAFE, "there would be %s",
			going_back_line(effects, effect, false, plan->arena));
	else if (effect == EFFECT_ERASED_VOLUMES && effects->volumes_unknown &&
		 plan->ctx.keeps_running)
		err_set(err, ERR_UNSAFE,
			"volumes, claims or namespaces are encrypted, so --keep-running "
			"cannot make sure that no volume is erased");
	else
		return 0;
	return err_hint(err, "%s.  To go on without this check: --ignore-check %s", safe_way,
			harm_checks[effect]);
}

static void check_keeping(struct plan *plan, const struct objects *all, struct preflight *checks)
{
	const struct object *system =
		objects_find(all, "namespaces", bolt_text(""), bolt_text("kube-system"));
	const char *why = NULL;
	struct err err = ERR_INIT;

	if (plan->back.why_not)
		why = arena_printf(plan->arena, "the present cannot be read: %s",
				   plan->back.why_not);
	else if (object_differs(system, SIDE_TARGET, PATH_UID))
		why = "the present objects are those of another cluster";
	else if (plan->ctx.snapshot_alarms)
		why = "the data has an alarm, under which etcd takes no writes";
	else if (plan->ctx.repair || plan->back.changes_version)
		why = "the API servers of the old manifests may not understand the present records";
	if (why) {
		err_set(&err, ERR_UNSAFE, "--keep-running is not possible, because %s", why);
		err_hint(&err, "omit it, and read the plan");
	}
	preflight_add(checks, "keep-running", &err);
	/* The Nodes stay as they are. */
	plan->after.new_nodes.count = plan->after.returning_nodes.count = 0;
	plan->ctx.nodes_joined_later = NULL;
	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++)
		plan->nodes[i].joined_later = NULL;
}

/* A resumed run may have the snapshot only on the nodes. */
static int read_target(const struct plan *plan, struct live_database *out, struct err *err)
{
	scoped(mem) char *path = path_beside(plan->ctx.run, plan->ctx.cluster->members[0].data_dir,
					     "snapshot", "snapshot.db");
	struct member_snapshot stream = { .deadline = deadline_in(COPY_MS),
					  .allow_degraded = true,
					  .file = path };

	return plan->ctx.snapshot_path ? live_database_read(&plan->snapshot.file, out, err)
				       : live_database_of(plan->back.view, 0, &stream, out, err);
}

static void look(struct plan *plan, struct discovery *view, struct live_database *target,
		 struct objects *all)
{
	struct going_back *back = &plan->back;
	struct err why = ERR_INIT;

	back->is_compared = !read_present(plan, view, &why) && !read_target(plan, target, &why) &&
			    !objects_read(all, &target->db, &back->present->db, &why);
	if (back->is_compared)
		back->effects = compare(plan, all);
	else
		back->why_not = arena_strdup(plan->arena, why.text);
}

static int check_all_harm(const struct plan *plan, struct err *err)
{
	for (enum effect harm = EFFECT_ERASED_VOLUMES; harm <= EFFECT_TWO_WRITERS; harm++)
		if (!tree_get(plan->ctx.ignored_checks, harm_checks[harm]) &&
		    check_harm(plan, harm, err))
			return -1;
	return 0;
}

int going_back_check_again(struct plan *plan, struct discovery *view, struct err *err)
{
	scoped(live_database) struct live_database target = LIVE_DATABASE_INIT;
	scoped(objects) struct objects all = objects_new(discover_key_prefix(view));

	if (plan->ctx.catch_up_after.index)
		return 0;
	look(plan, view, &target, &all);
	going_back_release(&plan->back);
	going_back_show(plan, false);
	return check_all_harm(plan, err)
		       ? err_hint(err, "undo the run, and begin it again: %s --undo",
				  plan_resume_command(plan))
		       : 0;
}

void going_back_check(const struct plan_settings *settings, struct plan *plan,
		      struct discovery *view, struct preflight *checks)
{
	scoped(live_database) struct live_database target = LIVE_DATABASE_INIT;
	scoped(objects) struct objects all = objects_new(discover_key_prefix(view));
	struct going_back *back = &plan->back;

	if (plan->ctx.catch_up_after.index) /* --at last goes forward */
		return;
	plan->ctx.keeps_running = settings->keeps_running;
	look(plan, view, &target, &all);
	if (settings->keeps_running)
		check_keeping(plan, &all, checks);
	else
		going_back_release(back);
	const bool is_ignored[] = { settings->ignores_volumes, settings->ignores_writers },
		   is_unknown[] = { back->effects.volumes_unknown, back->effects.writers_unknown };
	for (enum effect harm = EFFECT_ERASED_VOLUMES; harm <= EFFECT_TWO_WRITERS; harm++) {
		struct err err = ERR_INIT;
		if ((is_ignored[harm] || !check_harm(plan, harm, &err)) &&
		    (back->why_not || is_unknown[harm]))
			preflight_skip(checks, harm_checks[harm], "the objects cannot be read");
		else
			preflight_add(checks, harm_checks[harm], &err);
	}
}

void going_back_show(const struct plan *plan, bool wide)
{
	const struct going_back *back = &plan->back;

	if (back->why_not)
		print_plan_line("not checked",
				"what this does to pods, volumes, nodes and access: %s",
				back->why_not);
	if (plan->ctx.keeps_running)
		print_plan_line("kept",
				"the present records of Nodes, Pods, ReplicaSets, endpoints, "
				"Leases, Jobs and volumes; the controllers roll out the rest");
	for (enum effect effect = 0; effect < EFFECTS; effect++)
		if (back->effects.lists[effect])
			print_plan_line(effect_types[effect].label, "%s",
					going_back_line(&back->effects, effect, wide, plan->arena));
}

struct following {
	struct objects *all;
	struct wal_applier *applier;
};

static void follow_change(void *arg, const struct wal_change *change)
{
	struct objects *all = arg;
	struct bolt_slice value = change->value;

	if (value.len)
		value.data = memcpy(arena_alloc(all->arena, value.len), value.data, value.len);
	objects_set(all, SIDE_PRESENT, change->key, value);
}

static int follow_entry(void *arg, const struct wal_entry *entry, struct err *err)
{
	const struct following *following = arg;

	(void)err;
	wal_applier_apply(following->applier, entry, follow_change, following->all);
	return 0;
}

/* Brings a copy of the present up to the last entry of the kept WAL. */
static int follow(const struct kept_data *kept, struct etcd_db *target,
		  struct live_database *present, struct objects *all, struct err *err)
{
	scoped(wal_applier) struct wal_applier *applier =
		wal_applier_new(&present->db, &present->info, err);

	objects_scoped(all);
	*all = objects_new(discover_key_prefix(kept->view));
	if (!applier || objects_read(all, target, &present->db, err))
		return -1;
	return kept_data_entries(kept, present->info.consistent_index, follow_entry,
				 &(struct following){ all, applier }, err);
}

static int read_last_present(struct plan *plan, struct etcd_db *target, struct objects *all,
			     struct err *err)
{
	struct going_back *back = &plan->back;
	struct kept_data kept;

	if (kept_data_find(back->view, plan->ctx.run, &kept, err))
		return -1;
	if (back->present && !follow(&kept, target, back->present, all, NO_ERR))
		return 0;
	/* The run is resumed, or the WAL no longer reaches back to the plan. */
	struct snapshot *copy = new_present(back);
	if (kept_data_copy(&kept, copy, err) || live_database_read(&copy->file, back->present, err))
		return -1;
	return follow(&kept, target, back->present, all, err);
}

int going_back_choose_records(void *arg, struct err *err)
{
	scoped(live_database) struct live_database target = LIVE_DATABASE_INIT;
	scoped(objects) struct objects all = { .arena = NULL };
	struct plan *plan = arg;
	struct play_ctx *ctx = &plan->ctx;

	if (read_target(plan, &target, err) || read_last_present(plan, &target.db, &all, err))
		return -1;
	plan->back.effects = compare(plan, &all);
	if (check_all_harm(plan, err))
		return -1;
	ctx->records = arena_alloc(plan->arena, (all.count + 1) * sizeof(*ctx->records));
	ctx->record_count = 0;
	for (size_t i = 0; i < all.count; i++) {
		const struct object *o = all.list[i];
		const struct bolt_slice value = o->values[SIDE_RESULT];
		if (bolt_compare(value, o->values[SIDE_TARGET]))
			ctx->records[ctx->record_count++] = (struct etcd_write){
				.key = arena_printf(plan->arena, "%s%s", all.prefix,
						    bolt_strdup(all.arena, o->key)),
				.value = value.len ? memcpy(arena_alloc(plan->arena, value.len),
							    value.data, value.len)
						   : NULL,
				.len = value.len,
				/* This always holds, so a resume can write it again. */
				.expected = INT64_MAX - 1,
				.unless_recreated = true,
			};
	}
	going_back_release(&plan->back);
	return 0;
}

static void print_unsettled(const char *label, const struct tree *list)
{
	size_t shown = 0;

	for (const struct tree *at = list->first; at && shown < UNSETTLED_SHOWN; at = at->next)
		print_plan_line(shown++ ? "" : label, "%s", at->text);
	if (tree_count(list) > shown)
		print_plan_line("", "and %zu more", tree_count(list) - shown);
}

/* Two looks in a row must agree, because a workload's status follows that of its pods. */
static int wait_settled(struct kube *kube, const struct tree *settle, struct arena *arena,
			struct err *err)
{
	const uint64_t deadline = deadline_in(SETTLE_MS);
	const size_t count = tree_count(tree_get(settle, "workloads"));
	struct settling now;

	print_notice(
		"Waiting up to 5 minutes for kubelets and workloads.  Ctrl-C ends only this wait.");
	for (bool was_over = false;; was_over = now.is_over) {
		now = settle_look(kube, settle, deadline + ASK_MS, arena);
		if ((now.is_over && was_over) || now_ms() >= deadline)
			break;
		sleep(SETTLE_PAUSE_S);
	}
	print_notice(
		"Of the workloads that this run has changed, %zu of %zu %s ready.%s",
		count - tree_count(now.workloads), count, now.nodes->first ? "are shown as" : "are",
		tree_is_true(settle, "truncated") ? "  It has changed more, which were not checked."
						  : "");
	print_unsettled("not ready", now.workloads);
	print_unsettled("behind", now.nodes);
	if (now.is_over)
		return 0;
	return err_set(err, ERR_ALARM, "%s",
		       now.nodes->first
			       ? "not every kubelet was seen to run the pods that the API shows"
			       : "not all workloads are ready yet");
}

int going_back_wait(const struct plan *plan, const struct discovery *view, struct err *err)
{
	const struct tree *settle = tree_get(plan->own, "settle");
	const size_t host = play_first(&plan->ctx, ROLE_APISERVER);

	if (!settle) {
		if (!plan->back.is_compared && !plan->ctx.catch_up_after.index)
			print_notice("The workloads were not checked.  For a minute the API may "
				     "show pods that do not exist.");
		return 0;
	}
	struct node *node = fleet_node(view->fleet, host);
	scoped(kube) struct kube *kube = kube_through_node(node, &plan->nodes[host].api,
							   node->address, deadline_in(ASK_MS), err);
	if (!kube ||
	    kube_login_on_node(kube, "/etc/kubernetes/admin.conf", deadline_in(ASK_MS), err))
		err_in(err, "the workloads cannot be checked");
	else if (!wait_settled(kube, settle, plan->arena, err))
		return 0;
	err_in(err, "the data is restored");
	err_hint(err, "see what the pods wait for: kubectl get pods -A -o wide");
	return err_status(ERR_ALARM);
}
