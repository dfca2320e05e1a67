/*
 * rollback: puts the data from before an earlier run back on every member.
 */
#include "plugin/restore/missing_members.h"
#include "plugin/restore/plan_document.h"
#include "plugin/run/choose_run.h"
#include "plugin/run/find_run.h"
#include "service/manifests.h"

enum { LOOK_MS = 60 * 1000 };

/*
 * What was written since the run.  It can be counted only after a restore that bumped the revision.
 */
static void show_loss(const struct discovery *discovery, const struct run_state *restore)
{
	uint64_t began = restore->snapshot_revision + restore->bump_revision,
		 now = discover_newest_revision(discovery);

	if (now && restore->snapshot_revision && now >= began)
		print_plan_line("now",
				"revision %llu: %llu change%s since that restore will be undone",
				(unsigned long long)now, (unsigned long long)(now - began),
				now - began == 1 ? "" : "s");
	else if (now)
		print_plan_line("now", "revision %llu: all changes since that %s will be undone",
				(unsigned long long)now, restore->playbook);
	else
		print_plan_line("now", "no member %s; all changes since that %s will be undone",
				plan_no_answer(discovery), restore->playbook);
}

struct manifest_changes {
	const char *run;
	char names[CLUSTER_MEMBERS_MAX][MANIFESTS_CHANGED]; /* by node */
};

static int find_manifest_changes(struct node *node, void *arg, struct err *err)
{
	struct manifest_changes *changes = arg;

	return manifests_changed(node, changes->run, deadline_in(LOOK_MS),
				 changes->names[node->index], err);
}

/* The manifests come back with the data: shows what was changed in them since, which is lost. */
static int show_manifest_changes(const char *run, const struct discovery *discovery,
				 struct err *err)
{
	struct manifest_changes changes = { .run = run };
	const char *label = "manifests";

	if (fleet_run(discovery->fleet, find_manifest_changes, &changes, NULL, err))
		return -1;
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++) {
		if (!changes.names[i][0])
			continue;
		print_plan_line(label, "%s: edits made since that run are lost: %s",
				cluster_host(&discovery->cluster, i).name, changes.names[i]);
		label = "";
	}
	return 0;
}

static void show_plan(const struct plan *plan, const struct discovery *discovery,
		      const struct earlier_run *earlier)
{
	const struct cluster *cluster = &discovery->cluster;

	print_notice("This returns cluster \"%s\" (%zu etcd member%s) to its data from before the "
		     "%s of %s (run %s).",
		     cluster->name, cluster->count, cluster->count == 1 ? "" : "s",
		     earlier->record->playbook,
		     earlier->record->since ? earlier->record->since : "?", earlier->run);
	show_loss(discovery, earlier->record);
	for (size_t i = 0; i < cluster->count; i++)
		print_plan_line(i ? "" : "old data", "%s: %s", cluster->members[i].node,
				old_data_text(plan->arena, &plan->nodes[i], now_unix()));
	after_restore_others_show(&plan->after, discovery);
	plan_show_downtime(&plan->ctx);
	print_plan_line("on failure", PLAN_ON_FAILURE);
	print_plan_line("undo later", "with another rollback, if the current data is intact");
}

/*
 * The run may still hold its locks: it is past its commit, but no API server gets ready over its
 * data.  It is ended first.
 */
static int end_stopped_run(const struct options *opts, const char *run, struct err *err)
{
	scoped(discovery) struct discovery discovery = { .arena = NULL };
	scoped(plan) struct plan plan = { .arena = NULL };
	struct earlier_run stopped;
	struct playbook book;

	plan_begin(&plan);
	if (find_run(&opts->plan, run, &plan, &discovery, &stopped, err))
		return -1;
	if (stopped.record->join) {
		err_set(err, ERR_UNSAFE,
			"run %s has replaced a member: the cluster's data was not changed, so "
			"there "
			"is nothing to roll back",
			run);
		return err_hint(err, "to list the runs: kubectl etcd-backup resume -o wide");
	}
	if (!stopped.locked ||
	    !stopped.committed) /* check-kept refuses a run that is not committed */
		return 0;
	if (find_run_context(&opts->run, &plan, &discovery, &stopped, &book, err) ||
	    find_run_check_target(&discovery.cluster, &stopped, err) ||
	    plan_check_old_data(&plan, discovery.fleet, err))
		return -1;
	find_run_show(&discovery, &stopped);
	print_notice("This run is unfinished, and past its point of no return.  It must be "
		     "finished first; then you confirm the rollback.");
	if (options_is_dry_run(opts))
		return err_set(err, ERR_UNSAFE,
			       "a dry run cannot check more while run %s is unfinished",
			       stopped.run);
	if (find_run_confirm(&opts->run, &discovery, &stopped, err))
		return -1;
	return run_playbook_end(&plan, &discovery, &book, err);
}

static int roll_run_back(const struct options *opts, const char *run, struct err *err)
{
	scoped(discovery) struct discovery discovery = { .arena = NULL };
	scoped(plan) struct plan plan = { .arena = NULL };
	struct earlier_run target;
	struct playbook book;

	if (!options_is_dry_run(opts) && run_playbook_may_ask(&opts->run, err))
		return -1;
	if (run_is_repair(run)) {
		err_set(err, ERR_UNSAFE, "run %s has changed only files, and not etcd's data", run);
		return err_hint(err, "the old files are on its nodes, in " RUNS "/%s", run);
	}
	if (end_stopped_run(opts, run, err))
		return -1;
	plan_begin(&plan);

	/* Find the run that kept the data, and its cluster. */
	if (find_run(&opts->plan, run, &plan, &discovery, &target, err) ||
	    missing_members_unseen(&opts->without, &discovery, &plan.left_out, err) ||
	    find_run_check_other_hosts(&opts->without, &discovery, &target, err) ||
	    find_run_check_target(&discovery.cluster, &target, err))
		return -1;
	if (target.record->cluster)
		discovery.cluster.name = target.record->cluster;

	/* Plan a new run that puts the data back, and check every node. */
	plan_name_run(&plan.ctx);
	plan.ctx.target_run = run;
	plan.ctx.new_files = target.record->new_files;
	if (run_playbook_read(&plan, "rollback", &book, err) ||
	    plan_members(&plan, &discovery, err))
		return -1;
	if (run_playbook_checks(&plan.ctx, &discovery, &book, err)) {
		print_notice("The rollback was not started.");
		return -1;
	}

	after_restore_others_ask(&plan.after, &discovery);
	discover_log_warnings(&discovery);
	show_plan(&plan, &discovery, &target);
	if (show_manifest_changes(run, &discovery, err))
		return -1;
	if (options_is_dry_run(opts)) {
		plan_print_steps(&book, &opts->print);
		print_notice("Dry run: nothing was changed.");
		return print_flush(err);
	}
	return run_playbook_begin(&opts->run, &plan, &discovery, &book, err);
}

static int cmd_rollback(const struct options *opts, struct err *err)
{
	return with_run(opts, run_keeps_data, "restore to roll back", roll_run_back, err);
}

static const struct flag rollback_flags[] = {
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Check every node and show the plan, but change nothing; client and server are the "
	  "same" },
	{ 0 },
};

const struct command rollback_command = {
	.name = "rollback",
	.usage = "[RUN]",
	.args_max = 1,
	.about = "Return to the data from before a restore",
	.details = "Stops all API servers and etcd members, puts back the data and manifests that\n"
		   "the run has kept, and starts everything again.  What was written since the\n"
		   "restore is kept, too.  Without RUN it takes the only restore, or asks which.",
	.examples = "  # Undo yesterday's restore\n"
		    "  kubectl etcd-backup rollback 20261121t104107-7f3a\n",
	.flags = { change_flags, rollback_flags, run_name_flags, report_flags, ssh_flags,
		   cluster_flags },
	.run = cmd_rollback,
};
