/*
 * undelete: brings deleted objects back while the cluster serves.
 */
#include "plugin/undelete/undelete.h"

#include "plugin/cli/options.h"
#include "plugin/cli/prompt.h"

static int check_options(const struct options *opts, struct err *err)
{
	if (opts->history.since && opts->arg_count)
		return err_set(err, ERR_USAGE, "give either names or --since");
	if (opts->pitr.at && !opts->arg_count)
		return err_set(err, ERR_USAGE, "--at needs the names of objects");
	if ((!opts->arg_count && !opts->history.since) || opts->run.yes ||
	    options_is_dry_run(opts) || prompt_possible())
		return 0;
	return err_set(err, ERR_UNSAFE,
		       "undelete needs --yes when standard input is not a terminal");
}

static int print_document(const struct undelete *u, bool done, struct err *err)
{
	const enum output output = u->settings->print->output;
	scoped(arena) struct arena *arena = arena_new();

	return output_is_document(output)
		       ? print_tree(undelete_document(u, done, arena), output, err)
		       : 0;
}

/* It is a success only if something of what was asked for exists. */
static int check_any_exists(const struct undelete *u, struct err *err)
{
	bool exists = false;

	for (size_t i = 0; i < u->target_count; i++)
		exists |= u->targets[i].item && u->targets[i].item->verdict != VERDICT_LEFT_OUT;
	return exists ? 0 : err_set(err, ERR_KUBE, "nothing can be brought back");
}

static int carry_out(const struct options *opts, struct undelete *u, struct err *err)
{
	struct err ignored = ERR_INIT; /* the exit status is about the cluster, not about stdout */

	if (run_playbook_ask(&opts->run, u->found.cluster.name, err))
		return -1;
	const int failed = undelete_put(u, err);
	if (!failed || err->code == ERR_ALARM)
		print_document(u, true, &ignored);
	if (!failed && !undelete_count(u, VERDICT_PUT) && check_any_exists(u, err))
		return -1;
	if (!failed)
		(output_is_document(opts->print.output) ? print_notice : print_line)(
			"undeleted: %zu back, %zu left out",
			undelete_count(u, VERDICT_PUT) + undelete_count(u, VERDICT_REPLACE),
			undelete_count(u, VERDICT_LEFT_OUT));
	return failed;
}

static int cmd_undelete(const struct options *opts, struct err *err)
{
	const struct undelete_settings settings = {
		.discover = &opts->discover,
		.snapshot = &opts->snapshot,
		.pitr = &opts->pitr,
		.print = &opts->print,
		.names = opts->args,
		.name_count = opts->arg_count,
		.namespace_ = opts->namespace_,
		.since = opts->history.since,
		.exclude = &opts->exclude,
	};
	scoped(undelete) struct undelete u = { .arena = NULL };
	bool unfinished = false;

	if (check_options(opts, err) || undelete_connect(&settings, &u, err))
		return -1;
	if (!opts->arg_count && !opts->history.since)
		return undelete_list(&u, err);
	if (undelete_find(&u, err) || undelete_classify_at_rest(&u, err))
		return -1;
	const bool refused =
		undelete_check_etcd(&u, err) || undelete_is_unfinished(&u, &unfinished, err);
	const bool has_work = undelete_count(&u, VERDICT_PUT) ||
			      undelete_count(&u, VERDICT_REPLACE) || unfinished;

	if (!u.target_count && !refused)
		return err_set(err, ERR_KUBE, "no deletion since %s was found",
			       opts->history.since);
	if (!options_is_dry_run(opts) || !output_is_document(opts->print.output) || refused)
		undelete_show(&u);
	if (refused)
		return -1;
	if (unfinished)
		print_plan_line("unfinished",
				"an earlier run was stopped: this checks its objects, too, and "
				"removes those that cannot be decrypted.  The leading "
				"kube-controller-manager is restarted");
	if (has_work && !options_is_dry_run(opts))
		return carry_out(opts, &u, err);
	if (print_document(&u, false, err) || (!has_work && check_any_exists(&u, err)))
		return -1;
	if (!has_work)
		print_notice("Nothing is left to do.");
	return 0;
}

static const struct flag undelete_flags[] = {
	{ GROUP_ACTION, "namespace", 'n', FLAG_TEXT, OPTION(namespace_), "NAMESPACE",
	  "Of the named objects (default: default); without names: only this one" },
	{ GROUP_ACTION, "since", 0, FLAG_TEXT, OPTION(history.since), "TIME",
	  "Instead of names: all that was deleted since then, such as 10m or 14:02" },
	{ GROUP_ACTION, "at", 0, FLAG_TEXT, OPTION(at), "POINT",
	  "Take the objects as they were at this time or revision (default: just before their "
	  "newest deletion)" },
	{ GROUP_ACTION, "exclude", 0, FLAG_TEXTS, OPTION(exclude), "RESOURCE[/NAME]",
	  "Leave these out; may be repeated" },
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Only show the plan" },
	{ GROUP_ACTION, "yes", 'y', FLAG_BOOL, OPTION(run.yes), NULL,
	  "Do not ask for confirmation" },
	{ 0 },
};

const struct command undelete_command = {
	.name = "undelete",
	.usage = "[RESOURCE/NAME...]",
	.args_max = TEXTS_MAX,
	.about = "Bring deleted objects back, while the cluster serves",
	.details = "Puts the very objects back into etcd, as they were before the deletion, with\n"
		   "all that was deleted with them.  Overwrites nothing.  For five minutes etcd's\n"
		   "own history has them; after that it needs --from.  Shows a plan and asks.\n"
		   "Without arguments, lists what was deleted lately.",
	.examples = "  # What was deleted?\n"
		    "  kubectl etcd-backup undelete --ssh-user root\n"
		    "\n"
		    "  # A namespace with its content\n"
		    "  kubectl etcd-backup undelete namespace/shop --ssh-user root\n"
		    "\n"
		    "  # All that a prune took\n"
		    "  kubectl etcd-backup undelete --since 10m -n shop --ssh-user root\n",
	.flags = { undelete_flags, replay_flags, snapshot_flags, document_flags, cluster_flags,
		   ssh_flags, s3_flags },
	.run = cmd_undelete,
};
