/* runs: lists the runs, and removes the old data and the state files that one has kept. */
#include "plugin/run/choose_run.h"
#include "plugin/run/parts.h"

static void show_clean(struct operation_ctx *c)
{
	const struct earlier_run *earlier = c->own;
	const struct plan *plan = c->plan;

	if (earlier->record)
		print_notice("This permanently deletes what run %s (%s, %s) kept:", earlier->run,
			     earlier->record->ctx.playbook,
			     earlier->record->since ? earlier->record->since : "?");
	else
		print_notice(
			"No node has a record of run %s.  This permanently deletes what it left:",
			earlier->run);
	for (size_t i = 0; i < cluster_host_count(plan->ctx.cluster); i++)
		print_notice("  %-20s %s", cluster_host(plan->ctx.cluster, i).name,
			     old_data_text(plan->arena, &plan->nodes[i], now_unix()));
}

static bool any_kept(const struct play_ctx *ctx)
{
	for (size_t i = 0; i < cluster_host_count(ctx->cluster); i++)
		if (ctx->nodes[i].old_data_bytes)
			return true;
	return false;
}

/* The journal names only the hosts of the run itself, and its parts have kept data on others. */
static int find_with_parts(struct operation_ctx *c, struct earlier_run *target, struct err *err)
{
	if (find_run(&c->opts->plan, target->run, c->plan, c->view, target, err))
		return -1;
	const char *asked = cluster_hosts_text(&c->view->cluster, 0, c->plan->arena);
	const char *hosts = parts_hosts(&target->record->ctx, asked, c->plan->arena);
	if (!hosts || c->opts->discover.nodes || !target->journal.header)
		return 0;
	discovery_release(c->view);
	c->view->named_nodes = hosts;
	if (!find_run(&c->opts->plan, target->run, c->plan, c->view, target, err))
		return 0;
	if (!discover_is_unreachable(err))
		return -1;
	return err_hint(err, "if that node is gone for good, give runs clean --without NODE; "
			     "if it has moved, name all in --nodes");
}

static int plan_clean(struct operation_ctx *c, struct err *err)
{
	struct earlier_run *target = c->own;
	struct plan *plan = c->plan;
	struct err unknown = ERR_INIT;

	plan_begin(plan);
	if (find_with_parts(c, target, err)) {
		/* An undone run removes its records, but may leave data that it put aside. */
		if (err->code != ERR_UNSAFE || target->record || target->leftovers ||
		    !target->all_nodes_asked)
			return -1;
		unknown = *err;
		*err = ERR_INIT;
	}
	run_name_new(&plan->ctx);
	plan->ctx.target_run = target->run;
	c->needs_no_question = c->opts->older_than_ms; /* it was asked once for all runs */
	if (run_playbook_read(plan, "clean", &c->book, err) || plan_members(plan, c->view, err) ||
	    run_playbook_checks(&plan->ctx, c->view, &c->book, err))
		return -1;
	if (!unknown.code || any_kept(&plan->ctx))
		return 0;
	*err = unknown;
	return -1;
}

const struct operation clean_operation = { .plan = plan_clean, .show = show_clean };

static int clean_run(const struct options *opts, const char *run, struct err *err)
{
	return operate_on_run(&clean_operation, opts, run, err);
}

static int plan_old_runs(struct operation_ctx *c, struct err *err)
{
	struct run_list *runs, *old = c->own;

	if (list_runs_find(&c->opts->discover, c->view, &runs, err))
		return -1;
	choose_fitting_runs(runs, run_has_ended, c->opts->older_than_ms, old);
	c->is_needless = !old->count;
	if (c->is_needless)
		print_notice("No finished run is that old.");
	return c->is_needless ? 0 : list_runs_offer(&c->opts->print, c->view->arena, old, err);
}

/* Takes the oldest first, and stops at the first failure. */
static int clean_old_runs(struct operation_ctx *c, struct err *err)
{
	const struct run_list *old = c->own;
	int status = 0;

	for (size_t i = old->count; !status && i-- > 0;)
		status = clean_run(c->opts, old->list[i].earlier.run, err);
	return status;
}

static int cmd_clean(const struct options *opts, struct err *err)
{
	static const struct operation of_old_runs = { plan_old_runs, .apply = clean_old_runs,
						      .locks_itself = true };
	scoped(discovery) struct discovery view = { .arena = NULL };
	struct run_list old;

	if (!opts->older_than_ms)
		return with_run(opts, run_has_ended, "finished run to clean", clean_run, err);
	if (!opts->arg_count)
		return operation_run(&of_old_runs,
				     &(struct operation_ctx){ opts, &view, .own = &old }, err);
	return err_set(err, ERR_USAGE, "runs clean takes RUN or --older-than, not both");
}

static const struct flag clean_flags[] = {
	{ GROUP_ACTION, "older-than", 0, FLAG_DURATION, OPTION(older_than_ms), "7d",
	  "Clean every run that has ended and is older than this" },
	{ 0 },
};

const struct command runs_clean_command = {
	.name = "runs clean",
	.old_name = "clean",
	.usage = "[RUN]",
	.args_max = 1,
	.about = "Remove the old data that a run has kept",
	.details =
		"Shows its size and age first.  Afterwards the run cannot be rolled back.\n"
		"No other command removes old data.  Without RUN it takes the only finished run,\n"
		"or lists the runs with the size of their old data and asks.",
	.examples = "  # The restore was good\n"
		    "  kubectl etcd-backup runs clean 20261121t104107-7f3a\n"
		    "\n"
		    "  # Every night\n"
		    "  kubectl etcd-backup runs clean --older-than 7d --yes\n",
	.flags = { clean_flags, change_flags, run_name_flags, ssh_flags, cluster_flags },
	.run = cmd_clean,
};

static int cmd_runs(const struct options *opts, struct err *err)
{
	scoped(discovery) struct discovery view = { .arena = NULL };
	struct run_list *runs;

	if (list_runs_find(&opts->discover, &view, &runs, err))
		return -1;
	return list_runs_print(&opts->print, view.arena, runs, err);
}

const struct command runs_command = {
	.name = "runs",
	.usage = "[clean]",
	.about = "List the restores and repairs that the nodes know",
	.details =
		"Shows how far each run has come, what it still needs, and how much old data it\n"
		"keeps.  resume finishes a run, and runs clean removes its old data.",
	.examples = "  # Who began which run, and when?\n"
		    "  kubectl etcd-backup runs -o wide\n",
	.flags = { output_flags, store_flags, ssh_flags, cluster_flags, s3_flags },
	.run = cmd_runs,
};
