/*
 * rollback: restores the data that an earlier run has replaced.  To move the old directories back
 * would be faster, but revisions would go down, and clients that watch would silently miss changes.
 */
#include "plugin/restore/missing_members.h"
#include "plugin/restore/new_base.h"
#include "plugin/run/choose_run.h"
#include "plugin/run/find_run.h"
#include "service/manifests.h"

enum { LOOK_MS = 60 * 1000 };

/*
 * What was written since the run.  It can be counted only after a restore that bumped the revision.
 */
static void show_loss(const struct discovery *discovery, const struct run_state *restore)
{
	uint64_t began = restore->ctx.snapshot_revision + restore->ctx.bump_revision,
		 now = discover_newest_revision(discovery);

	if (now && restore->ctx.snapshot_revision && now >= began)
		print_plan_line("now",
				"revision %llu: %llu change%s since that restore will be undone",
				(unsigned long long)now, (unsigned long long)(now - began),
				now - began == 1 ? "" : "s");
	else if (now)
		print_plan_line("now", "revision %llu: all changes since that %s will be undone",
				(unsigned long long)now, restore->ctx.playbook);
	else
		print_plan_line("now", "no member %s; all changes since that %s will be undone",
				plan_no_answer(discovery), restore->ctx.playbook);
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
static void show_manifest_changes(const char *run, const struct discovery *discovery)
{
	struct err err = ERR_INIT;
	struct manifest_changes changes = { .run = run };
	const char *label = "manifests";

	if (fleet_run(discovery->fleet, find_manifest_changes, &changes, NULL, &err))
		print_plan_line("WARNING", "cannot tell which edits of manifests are lost: %s",
				err.text);
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++) {
		if (!changes.names[i][0])
			continue;
		print_plan_line(label, "%s: edits made since that run are lost: %s",
				cluster_host(&discovery->cluster, i).name, changes.names[i]);
		label = "";
	}
}

static void show_rollback(struct operation_ctx *c)
{
	struct plan *plan = c->plan;
	const struct discovery *discovery = c->view;
	const struct earlier_run *earlier = c->own;
	const struct cluster *cluster = &discovery->cluster;

	print_notice("This returns cluster \"%s\" (%zu etcd member%s) to its data from before the "
		     "%s of %s (run %s).",
		     cluster->name, cluster->count, cluster->count == 1 ? "" : "s",
		     earlier->record->ctx.playbook,
		     earlier->record->since ? earlier->record->since : "?", earlier->run);
	show_loss(discovery, earlier->record);
	print_plan_line("old data", "revision %llu, %s, from %s",
			(unsigned long long)plan->ctx.snapshot_revision,
			SIZE_TEXT(plan->ctx.db_size), plan->snapshot.shown);
	after_restore_show(plan, discovery, c->opts->print.output == OUTPUT_WIDE);
	plan_show_downtime(&plan->ctx);
	print_plan_line("on failure", PLAN_ON_FAILURE);
	print_plan_line("undo later", "with another rollback, if the current data is intact");
	show_manifest_changes(earlier->run, discovery);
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
	if (stopped.record->ctx.survivor) {
		err_set(err, ERR_UNSAFE, "the data from before run %s had no quorum", run);
		return err_hint(err, "to go back in time: kubectl etcd-backup restore --at TIME");
	}
	if (stopped.record->ctx.partial) {
		err_set(err, ERR_UNSAFE, "run %s has changed only files, and not etcd's data", run);
		return err_hint(err, "the old files are on its nodes, in " RUNS "/%s", run);
	}
	if (stopped.record->ctx.join) {
		err_set(err, ERR_UNSAFE,
			"run %s has replaced a member: the cluster's data was not changed, so "
			"there is nothing to roll back",
			run);
		return err_hint(err, "to list the runs: kubectl etcd-backup runs");
	}
	if (!stopped.locked ||
	    !stopped.committed) /* the plan refuses a run that is not committed */
		return 0;
	if (find_run_context(&opts->run, &plan, &discovery, &stopped, &book, err) ||
	    find_run_check_target(&discovery.cluster, &stopped, err) ||
	    plan_check_old_data(&plan, run, discovery.fleet, err))
		return -1;
	find_run_show(&discovery, &stopped);
	print_notice("This run is unfinished, and past its point of no return.  It must be "
		     "finished first; then you confirm the rollback.");
	if (options_is_dry_run(opts))
		return err_set(err, ERR_UNSAFE,
			       "a dry run cannot check more while run %s is unfinished",
			       stopped.run);
	if (operation_ask(&(struct operation_ctx){ opts, .view = &discovery }, err) ||
	    earlier_run_check_unchanged(&discovery, &stopped, err))
		return -1;
	return run_playbook_end(&plan, &discovery, &book, err);
}

/* Only the nodes have the old data, so even a client dry run makes all checks. */
static int plan_rollback(struct operation_ctx *c, struct err *err)
{
	const struct options *opts = c->opts;
	struct plan_settings settings = opts->plan;
	struct earlier_run *target = c->own;
	struct plan *plan = c->plan;

	plan_begin(plan);
	if (find_run(&opts->plan, target->run, plan, c->view, target, err) ||
	    missing_members_unseen(&opts->without, c->view, &plan->left_out, err) ||
	    find_run_check_other_hosts(&opts->without, c->view, target, err) ||
	    find_run_check_target(&c->view->cluster, target, err))
		return -1;
	c->view->cluster.name = target->record->cluster;
	run_name_new(&plan->ctx);
	plan->ctx.target_run = target->run;
	plan->ctx.new_files = target->record->ctx.new_files;
	if (run_playbook_read(plan, "rollback", &c->book, err) ||
	    plan_members(plan, c->view, err) || plan_open_kept(&settings, plan, c->view, err))
		return -1;
	plan_keep(plan, "newBase", new_base_plan(&opts->save, &opts->discover, plan));
	settings.ignores_origin = true; /* the restore may have brought another cluster's data */
	return preflight_restore(&settings, plan, c->view, &c->book, &c->checks, err);
}

const struct operation rollback_operation = { plan_rollback,
					      .show = show_rollback,
					      .document = restore_describe,
					      .end = after_restore_end,
					      .finish = restore_finish,
					      .wait = going_back_wait };

static int roll_run_back(const struct options *opts, const char *run, struct err *err)
{
	if (operation_check_flags(&rollback_operation, opts, err) ||
	    end_stopped_run(opts, run, err))
		return -1;
	return operate_on_run(&rollback_operation, opts, run, err);
}

static int cmd_rollback(const struct options *opts, struct err *err)
{
	return with_run(opts, run_keeps_data, "restore to roll back", roll_run_back, err);
}

static const struct flag rollback_flags[] = {
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Check every node and show the plan, but change nothing; client and server are the "
	  "same" },
	{ GROUP_STORE, "from", 0, FLAG_TEXT, OPTION(store.from), "URL",
	  "The store that gets a new snapshot at the end" },
	{ GROUP_ACTION, "etcd", 0, FLAG_TEXT, OPTION(pitr.etcd), "FILE",
	  "Apply the end of the old WAL on the local machine, with this etcd (default: on a "
	  "node)" },
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "wide|json|yaml|name",
	  "wide: more detail; json, yaml: the plan of --dry-run; name: only the run's name" },
	{ 0 },
};

const struct command rollback_command = {
	.name = "rollback",
	.usage = "[RUN]",
	.args_max = 1,
	.about = "Return to the data from before a restore",
	.details = "Restores the data and manifests that the run has kept, on all members at once\n"
		   "and with bumped revisions, so no client needs a restart.  The data that this\n"
		   "replaces is kept, too.  Without RUN it takes the only restore, or asks which.",
	.examples = "  # Undo yesterday's restore\n"
		    "  kubectl etcd-backup rollback 20261121t104107-7f3a\n",
	.flags = { change_flags, rollback_flags, going_back_flags, ignore_flags, restoring_flags,
		   new_base_flags, report_flags, ssh_flags, cluster_flags, s3_flags },
	.ignorable = { "alarms", "version", "encryption", "unlisted-members", "volumes",
		       "writers" },
	.run = cmd_rollback,
};
