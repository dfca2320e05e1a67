/* restore: puts one snapshot back on every member at once. */
#include "plugin/cli/options.h"
#include "plugin/restore/new_base.h"
#include "plugin/restore/plan_document.h"

/* A client dry run asks only the Kubernetes API. */
static int plan_restore(struct operation_ctx *c, struct err *err)
{
	const struct options *opts = c->opts;
	const bool is_client = text_same(opts->dry_run, "client");
	struct plan *plan = c->plan;

	if (opts->args[0] && !opts->print.quiet)
		log_progress("reading %s", opts->args[0]);
	if (plan_open(&opts->plan, opts->args[0], plan, is_client ? NULL : c->view, err) ||
	    plan_read_keys(plan, err) || run_playbook_read(plan, "restore", &c->book, err))
		return -1;
	plan->own = *(const struct tree **)c->own;
	if (!plan->own)
		plan_keep(plan, "newBase", new_base_plan(&opts->save, &opts->discover, plan));
	plan->ctx.keeps_running = is_client && opts->plan.keeps_running;
	if (is_client && plan_from_api(&opts->discover, plan, c->view, err))
		return -1;
	return is_client && opts->plan.file ? plan_compare(plan, opts->plan.file, err) : 0;
}

static int check_restore(struct operation_ctx *c, struct err *err)
{
	if (!c->opts->print.quiet)
		log_progress("checking every node");
	return preflight_restore(&c->opts->plan, c->plan, c->view, &c->book, &c->checks, err);
}

static void show_restore(struct operation_ctx *c)
{
	if (c->checks.count)
		plan_look_further(&c->opts->plan, c->plan, c->view);
	plan_show(c->plan, c->view, c->opts->print.output == OUTPUT_WIDE);
}

struct tree *restore_describe(struct operation_ctx *c)
{
	return plan_document(c->plan, &c->book, &c->checks);
}

int restore_finish(struct operation_ctx *c, struct err *err)
{
	const struct tree *ignored = c->plan->ctx.ignored_checks;

	(void)err;
	/* Otherwise the store may be another cluster's, whose latest snapshot this would be. */
	if (!tree_get(ignored, "origin") && !tree_get(ignored, "signature"))
		new_base_save(&c->opts->save, &c->opts->discover, c->plan);
	return 0;
}

const struct operation restore_operation = { plan_restore,
					     check_restore,
					     show_restore,
					     restore_describe,
					     .end = after_restore_end,
					     .finish = restore_finish,
					     .wait = going_back_wait };

int restore_run(const struct options *opts, const struct tree *own, struct err *err)
{
	scoped(discovery) struct discovery view = { .needs = NEED_NOTHING };
	scoped(plan) struct plan plan = { .arena = NULL };

	return operation_run(&restore_operation,
			     &(struct operation_ctx){ opts, &view, &plan, .own = &own }, err);
}

static int cmd_restore(const struct options *opts, struct err *err)
{
	return restore_run(opts, NULL, err);
}

static const struct flag restore_flags[] = {
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Show what would be done, and change nothing; client asks only the API, server also "
	  "looks at every node" },
	{ GROUP_ACTION, "plan", 0, FLAG_TEXT, OPTION(plan.file), "FILE",
	  "Stop unless cluster and snapshot are as in this plan, made by --dry-run=server -o "
	  "yaml" },
	{ GROUP_ACTION, "etcd", 0, FLAG_TEXT, OPTION(pitr.etcd), "FILE",
	  "With --at: replay on the local machine, with this etcd (default: on a node)" },
	{ GROUP_ACTION, "with-files", 0, FLAG_BOOL, OPTION(plan.with_files), NULL,
	  "Also put back the manifests that were saved with the snapshot, to undo an upgrade" },
	{ GROUP_ACTION, "keep-alarms", 0, FLAG_BOOL, OPTION(plan.keep_alarms), NULL,
	  "Keep a NOSPACE alarm of the snapshot (default: clear it when there is room)" },
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "wide|json|yaml|name",
	  "wide: more detail; json, yaml: the plan of --dry-run; name: only the run's name" },
	{ GROUP_OUTPUT, "no-headers", 0, FLAG_BOOL, OPTION(print.no_headers), NULL,
	  "Print the tables of --dry-run without headers" },
	{ 0 },
};

const struct command restore_command = {
	.name = "restore",
	.usage = "SNAPSHOT",
	.args_min = 1,
	.args_max = 1,
	.about = "Restore a snapshot on all etcd members at once",
	.details =
		"Checks every node, and restores the snapshot beside the live data while the\n"
		"cluster serves.  Then stops all API servers and etcd members, swaps the data,\n"
		"starts everything again and checks that the members agree.\n"
		"\n"
		"Until etcd serves the restored data, a failure, Ctrl-C or --timeout undoes all\n"
		"changes.  The old data is kept: rollback returns to it.\n"
		"\n"
		"SNAPSHOT is a file, a URL, or a name in the store of --from, where latest is\n"
		"the newest.  It may be compressed and encrypted.  --at goes on from it in\n"
		"etcd's WAL, and can choose it itself.  At the end a new snapshot goes into\n"
		"that store.",
	.examples =
		"  # Restore; asks for the cluster's name\n"
		"  kubectl etcd-backup restore prod.db --ssh-user root\n"
		"\n"
		"  # Restore when the API is down\n"
		"  kubectl etcd-backup restore prod.db --nodes "
		"cp-1=10.0.0.11,cp-2=10.0.0.12,cp-3=10.0.0.13\n"
		"\n"
		"  # The data is damaged: lose nothing\n"
		"  kubectl etcd-backup restore --at last --from s3://backups/prod\n"
		"\n"
		"  # Go back in time by an ordinary rollout\n"
		"  kubectl etcd-backup restore --at 14:02 --keep-running\n"
		"\n"
		"  # Go back to before an upgrade\n"
		"  kubectl etcd-backup restore --at 14:02 --from s3://backups/prod --with-files\n"
		"\n"
		"  # Look at every node, and change nothing\n"
		"  kubectl etcd-backup restore prod.db --dry-run=server\n"
		"\n"
		"  # Write a plan, and restore only while it still holds\n"
		"  kubectl etcd-backup restore prod.db --dry-run=server -o yaml > plan.yaml\n"
		"  kubectl etcd-backup restore prod.db --plan plan.yaml --yes\n",
	.flags = { change_flags, pitr_flags, restore_flags, going_back_flags, ignore_flags,
		   restoring_flags, snapshot_flags, new_base_flags, skip_hash_flags, report_flags,
		   ssh_flags, cluster_flags, s3_flags },
	.ignorable = { "origin", "signature", "alarms", "version", "encryption", "unlisted-members",
		       "volumes", "writers" },
	.run = cmd_restore,
};
