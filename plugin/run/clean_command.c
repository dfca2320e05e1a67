/*
 * clean: removes the old data and the state files that an earlier run kept.
 */
#include "plugin/run/choose_run.h"
#include "plugin/run/find_run.h"

static void show_plan(const struct plan *plan, const struct earlier_run *earlier)
{
	if (earlier->record)
		print_notice("This permanently deletes what run %s (%s, %s) kept:", earlier->run,
			     earlier->record->playbook,
			     earlier->record->since ? earlier->record->since : "?");
	else
		print_notice(
			"No node has a record of run %s.  This permanently deletes what it left:",
			earlier->run);
	for (size_t i = 0; i < cluster_host_count(plan->ctx.cluster); i++)
		print_notice("  %-20s %s", cluster_host(plan->ctx.cluster, i).name,
			     old_data_text(plan->arena, &plan->nodes[i], now_unix()));
}

/* An undone run removes its records, but may leave data that it put aside. */
static bool is_forgotten(const struct earlier_run *earlier, const struct err *err)
{
	return err->code == ERR_UNSAFE && !earlier->record && !earlier->leftovers &&
	       earlier->all_nodes_asked;
}

static bool any_kept(const struct play_ctx *ctx)
{
	for (size_t i = 0; i < cluster_host_count(ctx->cluster); i++)
		if (ctx->nodes[i].old_data_bytes)
			return true;
	return false;
}

static int clean_run(const struct options *opts, const char *run, struct err *err)
{
	scoped(discovery) struct discovery discovery = { .arena = NULL };
	scoped(plan) struct plan plan = { .arena = NULL };
	struct err unknown = ERR_INIT;
	struct earlier_run target;
	struct playbook book;

	if (run_playbook_may_ask(&opts->run, err))
		return -1;
	plan_begin(&plan);
	if (find_run(&opts->plan, run, &plan, &discovery, &target, err)) {
		if (!is_forgotten(&target, err))
			return -1;
		unknown = *err;
		*err = ERR_INIT;
	}
	plan_name_run(&plan.ctx);
	plan.ctx.target_run = run;
	if (run_playbook_read(&plan, "clean", &book, err) || plan_members(&plan, &discovery, err) ||
	    run_playbook_checks(&plan.ctx, &discovery, &book, err))
		return -1;
	if (unknown.code && !any_kept(&plan.ctx)) {
		*err = unknown;
		return -1;
	}
	show_plan(&plan, &target);
	struct run_settings settings = opts->run;
	settings.yes |= opts->older_than_ms != 0; /* with_old_runs() has asked, once for all runs */
	return run_playbook_begin(&settings, &plan, &discovery, &book, err);
}

static int cmd_clean(const struct options *opts, struct err *err)
{
	if (!opts->older_than_ms)
		return with_run(opts, run_has_ended, "finished run to clean", clean_run, err);
	if (!opts->arg_count)
		return with_old_runs(opts, run_has_ended, clean_run, err);
	return err_set(err, ERR_USAGE, "clean takes RUN or --older-than, not both");
}

static const struct flag clean_flags[] = {
	{ GROUP_ACTION, "older-than", 0, FLAG_DURATION, OPTION(older_than_ms), "7d",
	  "Clean every run that has ended and is older than this" },
	{ 0 },
};

const struct command clean_command = {
	.name = "clean",
	.usage = "[RUN]",
	.args_max = 1,
	.about = "Remove the old data that a run has kept",
	.details =
		"Shows its size and age first.  Afterwards the run cannot be rolled back.\n"
		"No other command removes old data.  Without RUN it takes the only finished run,\n"
		"or lists the runs with the size of their old data and asks.",
	.examples = "  # The restore was good\n"
		    "  kubectl etcd-backup clean 20261121t104107-7f3a\n"
		    "\n"
		    "  # Every night\n"
		    "  kubectl etcd-backup clean --older-than 7d --yes\n",
	.flags = { clean_flags, change_flags, run_name_flags, ssh_flags, cluster_flags },
	.run = cmd_clean,
};
