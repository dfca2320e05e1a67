/* undelete: brings deleted objects back while the cluster serves. */
#include "plugin/undelete/undelete.h"

#include "plugin/cli/options.h"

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

static void show_undelete(struct operation_ctx *c)
{
	struct undelete *u = c->own;

	undelete_show(u);
	if (u->is_unfinished)
		print_plan_line("unfinished",
				"an earlier run was stopped: this checks its objects, too, and "
				"removes those that cannot be decrypted");
}

/* The first aid is the only change before the question: a volume would be erased meanwhile. */
static int plan_undelete(struct operation_ctx *c, struct err *err)
{
	struct undelete *u = c->own;

	if (undelete_connect(u->settings, u, err) || undelete_find(u, err) ||
	    undelete_classify(u, err))
		return -1;
	if (!u->target_count)
		return err_set(err, ERR_KUBE, "no deletion since %s was found", u->settings->since);
	if (!options_is_dry_run(c->opts))
		first_aid_give(u);
	if (undelete_check_etcd(u, err) || undelete_is_unfinished(u, &u->is_unfinished, err)) {
		undelete_show(u);
		return -1;
	}
	c->is_needless = !items_count(&u->items, VERDICT_PUT) &&
			 !items_count(&u->items, VERDICT_CANCEL) &&
			 !items_have_ending_pod(&u->items) && !u->is_unfinished;
	return 0;
}

static struct tree *describe_undelete(struct operation_ctx *c)
{
	const struct undelete *u = c->own;

	return undelete_document(u, c->stage == STAGE_APPLYING, u->arena);
}

static int apply_undelete(struct operation_ctx *c, struct err *err)
{
	const enum output output = c->opts->print.output;
	struct undelete *u = c->own;

	u->run = c->run;
	const int failed = undelete_put(u, err);
	/* The exit status is about the cluster, and not about stdout. */
	if (output_is_document(output) && (!failed || err->code == ERR_ALARM))
		print_tree(describe_undelete(c), output, NO_ERR);
	if (failed)
		return -1;
	(output_is_document(output) ? print_notice : print_line)(
		"undeleted: %zu back, %zu left out",
		items_count(&u->items, VERDICT_PUT) + items_count(&u->items, VERDICT_CANCEL),
		items_count(&u->items, VERDICT_LEFT_OUT));
	return check_outcome(u, err);
}

static int bring_back(const struct options *opts, struct undelete *u, struct err *err)
{
	static const struct operation operation = { plan_undelete, NULL, show_undelete,
						    describe_undelete, .apply = apply_undelete };
	struct operation_ctx c = { opts, &u->found, .own = u };
	const int status = operation_run(&operation, &c, err);

	if (status && c.stage != STAGE_APPLYING)
		first_aid_end(u, c.stage == STAGE_ASKING ? FIRST_AID_DECLINED : FIRST_AID_FAILED);
	if (status || !c.is_needless)
		return status;
	if (!check_outcome(u, err))
		print_notice("Nothing is left to do.");
	else if (!options_is_dry_run(opts) || err->code != ERR_ALARM)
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
	scoped(undelete) struct undelete u = { .settings = &settings };

	if (!!opts->arg_count + !!opts->history.since + !!opts->incident > 1)
		return err_set(err, ERR_USAGE, "give either names, or --since, or --incident");
	if (opts->incident && !strchr(opts->incident, '/') && opts->namespace_)
		return err_set(err, ERR_USAGE, "--incident takes all namespaces: omit -n");
	if (opts->pitr.at && !opts->arg_count)
		return err_set(err, ERR_USAGE, "--at needs the names of objects");
	if (opts->arg_count || opts->history.since || opts->incident)
		return bring_back(opts, &u, err);
	return undelete_connect(&settings, &u, err) ? -1 : undelete_list(&u, err);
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
