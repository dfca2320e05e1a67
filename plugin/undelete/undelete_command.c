/*
 * undelete: brings deleted objects back while the cluster serves.
 */
#include "plugin/undelete/undelete.h"

#include "plugin/cli/options.h"
#include "plugin/cli/prompt.h"

static bool only_lists(const struct options *opts)
{
	return !opts->arg_count && !opts->history.since && !opts->incident;
}

static int check_options(const struct options *opts, struct err *err)
{
	if (!!opts->arg_count + !!opts->history.since + !!opts->incident > 1)
		return err_set(err, ERR_USAGE, "give either names, or --since, or --incident");
	if (opts->incident && !strchr(opts->incident, '/') && opts->namespace_)
		return err_set(err, ERR_USAGE, "--incident takes all namespaces: omit -n");
	if (opts->pitr.at && !opts->arg_count)
		return err_set(err, ERR_USAGE, "--at needs the names of objects");
	if (only_lists(opts) || opts->run.yes || options_is_dry_run(opts) || prompt_possible())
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

/* It is a success only if all that was asked for is as it was. */
static int check_outcome(const struct undelete *u, struct err *err)
{
	bool exists = false;

	for (size_t i = 0; i < u->items.count; i++)
		exists |= u->items.list[i]->requested &&
			  u->items.list[i]->verdict != VERDICT_LEFT_OUT;
	return exists ? undelete_report_shortfalls(u, err)
		      : err_set(err, ERR_KUBE, "nothing can be brought back");
}

static int carry_out(const struct options *opts, struct undelete *u, struct err *err)
{
	struct err ignored = ERR_INIT; /* the exit status is about the cluster, not about stdout */

	if (undelete_confirm(u, &opts->run, err)) {
		first_aid_end(u, FIRST_AID_DECLINED);
		return -1;
	}
	const int failed = undelete_put(u, err);
	if (!failed || err->code == ERR_ALARM)
		print_document(u, true, &ignored);
	if (failed)
		return -1;
	(output_is_document(opts->print.output) ? print_notice : print_line)(
		"undeleted: %zu back, %zu left out",
		items_count(&u->items, VERDICT_PUT) + items_count(&u->items, VERDICT_CANCEL),
		items_count(&u->items, VERDICT_LEFT_OUT));
	return check_outcome(u, err);
}

static int plan_and_carry_out(const struct options *opts, struct undelete *u, struct err *err)
{
	const bool dry_run = options_is_dry_run(opts);
	bool unfinished = false;

	if (undelete_find(u, err) || undelete_classify(u, err))
		return -1;
	if (!u->target_count)
		return err_set(err, ERR_KUBE, "no deletion since %s was found",
			       opts->history.since);
	if (!dry_run)
		first_aid_give(u);
	const bool refused =
		undelete_check_etcd(u, err) || undelete_is_unfinished(u, &unfinished, err);
	const bool has_work = items_count(&u->items, VERDICT_PUT) ||
			      items_count(&u->items, VERDICT_CANCEL) ||
			      items_have_ending_pod(&u->items) || unfinished;

	if (!dry_run || !output_is_document(opts->print.output) || refused)
		undelete_show(u);
	if (refused) {
		first_aid_end(u, FIRST_AID_FAILED);
		return -1;
	}
	if (unfinished)
		print_plan_line("unfinished",
				"an earlier run was stopped: this checks its objects, too, and "
				"removes those that cannot be decrypted");
	if (has_work && !dry_run)
		return carry_out(opts, u, err);
	if (print_document(u, false, err))
		return -1;
	if (has_work)
		return 0;
	if (!check_outcome(u, err))
		print_notice("Nothing is left to do.");
	else if (!dry_run || err->code != ERR_ALARM)
		return -1;
	else if (err->hint[0]) /* a dry run was asked for the plan, and has given it */
		print_notice("hint: %s", err->hint);
	return 0;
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
		.incident = opts->incident,
		.exclude = &opts->exclude,
	};
	scoped(undelete) struct undelete u = { .arena = NULL };

	if (check_options(opts, err) || undelete_connect(&settings, &u, err))
		return -1;
	return only_lists(opts) ? undelete_list(&u, err) : plan_and_carry_out(opts, &u, err);
}

static const struct flag undelete_flags[] = {
	{ GROUP_ACTION, "namespace", 'n', FLAG_TEXT, OPTION(namespace_), "NAMESPACE",
	  "Of the named objects (default: default); without names: only this one" },
	{ GROUP_ACTION, "since", 0, FLAG_TEXT, OPTION(history.since), "TIME",
	  "Instead of names: all that was deleted since then, such as 10m or 14:02" },
	{ GROUP_ACTION, "incident", 0, FLAG_TEXT, OPTION(incident), "WHICH",
	  "Instead of names: the whole burst of deletions that has one at this revision, or that "
	  "of this RESOURCE/NAME" },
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
	.details =
		"Puts the very objects back into etcd, as they were before the deletion, with\n"
		"all that was deleted with them.  Cancels a deletion that is still under way.\n"
		"For five minutes etcd's own history has the objects; after that it needs\n"
		"--from.  Shows a plan and asks.  Exits with status 3 if an object is not as it\n"
		"was.  Without arguments, lists the latest incidents: bursts of deletions.",
	.examples = "  # What was deleted?\n"
		    "  kubectl etcd-backup undelete --ssh-user root\n"
		    "\n"
		    "  # A namespace with its content\n"
		    "  kubectl etcd-backup undelete namespace/shop --ssh-user root\n"
		    "\n"
		    "  # Undo `helm uninstall shop -n prod`\n"
		    "  kubectl etcd-backup undelete release/shop -n prod --ssh-user root\n"
		    "\n"
		    "  # Everything that Argo CD or Flux pruned in the last 10 minutes\n"
		    "  kubectl etcd-backup undelete --since 10m --ssh-user root\n",
	.flags = { undelete_flags, replay_flags, snapshot_flags, document_flags, cluster_flags,
		   ssh_flags, s3_flags },
	.run = cmd_undelete,
};
