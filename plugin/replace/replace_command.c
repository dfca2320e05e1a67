/*
 * replace: gives one control plane a new etcd member, or a new machine, while the others serve.
 * cmd_replace() is its flow.
 */
#include "plugin/cli/options.h"
#include "plugin/cli/progress.h"
#include "plugin/replace/replace.h"
#include "plugin/restore/plan_document.h"

#include <string.h>

static int check_flags(const struct options *opts, struct err *err)
{
	if (!*opts->args[0] || strpbrk(opts->args[0], ",="))
		return err_set(err, ERR_USAGE, "replace takes the name of one node");
	if (opts->with && (!strchr(opts->with, '=') || strchr(opts->with, ',')))
		return err_set(err, ERR_USAGE, "--with takes one NAME=ADDRESS");
	if (options_is_dry_run(opts) && opts->print.output == OUTPUT_NAME)
		return err_set(err, ERR_USAGE, "a dry run has no name: use -o json or -o yaml");
	if (!options_is_dry_run(opts) && output_is_document(opts->print.output))
		return err_set(err, ERR_USAGE,
			       "-o json and -o yaml print the plan: add --dry-run=client");
	return options_is_dry_run(opts) ? 0 : run_playbook_may_ask(&opts->run, err);
}

static int print_document(const struct options *opts, const struct replace *r,
			  const struct preflight *checks, struct err *err)
{
	struct arena *arena = r->plan.arena;
	const struct tree *usual = plan_document(&r->plan, &r->book, checks);
	struct tree *document = tree_map(arena);

	tree_set_kind(arena, document, "ReplacePlan");
	tree_set_string(arena, document, "node", r->facts.node);
	tree_set_string(arena, document, "filesFrom", r->donor);
	tree_set_shared(arena, document, "peers", tree_get(r->plan.ctx.join, "peers"));
	tree_set_shared(arena, document, "removes", tree_get(r->plan.ctx.join, "old"));
	for (const struct tree *at = usual->first; at; at = at->next)
		if (!text_among(at->key, " kind apiVersion snapshot otherHosts "))
			tree_set_shared(arena, document, at->key, at);
	return print_tree(document, opts->print.output, err) || preflight_end(checks, err) ? -1 : 0;
}

static int cmd_replace(const struct options *opts, struct err *err)
{
	const struct replace_settings settings = { .plan = &opts->plan,
						   .node = opts->args[0],
						   .with = opts->with,
						   .force_split = opts->force_split,
						   .force_pods = opts->rebuild.force_pods };
	scoped(replace) struct replace r = { .peers = NULL };

	if (check_flags(opts, err) || replace_plan(&settings, &r, err))
		return -1;

	struct preflight checks = { .arena = r.plan.arena };
	preflight_nodes(&r.plan.ctx, &r.own, &r.book, &checks);
	if (output_is_document(opts->print.output))
		return print_document(opts, &r, &checks, err);
	if (options_is_dry_run(opts))
		preflight_print(&checks, &opts->print);
	if (preflight_end(&checks, err) || replace_find_kept_data(&settings, &r, err))
		return -1;

	replace_show(&r);
	if (options_is_dry_run(opts)) {
		plan_print_steps(&r.book, &opts->print);
		print_notice("Dry run: nothing was changed.");
		return print_flush(err);
	}
	const int status = run_playbook_begin(&opts->run, &r.plan, &r.own, &r.book, err);
	if (status && status != err_status(ERR_ALARM))
		return status;
	replace_update_profile(opts->discover.known, &r);
	if (r.donor && !text_same(r.facts.address, r.facts.blank.address))
		print_notice(
			"Its address is new: put %s into your load balancer, and into whatever "
			"else lists the control planes.",
			r.facts.blank.address);
	return status;
}

static const struct flag replace_flags[] = {
	{ GROUP_ACTION, "with", 0, FLAG_TEXT, OPTION(with), "NAME=ADDRESS",
	  "NODE is gone for good, and this blank host takes its place" },
	{ GROUP_ACTION, "yes", 'y', FLAG_BOOL, OPTION(run.yes), NULL,
	  "Do not ask for confirmation" },
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Make every check and show the plan; a blank host pulls the images that it lacks.  "
	  "client "
	  "and server are the same" },
	{ GROUP_ACTION, "assume-down", 0, FLAG_BOOL, OPTION(without.assume_down), NULL,
	  "With --with: assume that NODE is down, even if this cannot be checked" },
	{ GROUP_ACTION, "force-pods", 0, FLAG_BOOL, OPTION(rebuild.force_pods), NULL,
	  "Accept other static pods, such as kube-vip, that lack their image or network "
	  "interface" },
	{ GROUP_ACTION, "force-split", 0, FLAG_BOOL, OPTION(force_split), NULL,
	  "Replace a member that has data which the others lack; that data is kept" },
	{ GROUP_STORE, "from", 0, FLAG_TEXT, OPTION(store.from), "URL",
	  "If the API is down, take the nodes' addresses from the newest snapshot in this store" },
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "wide|json|yaml|name",
	  "wide: more detail; json, yaml: the plan of --dry-run; name: only the run's name" },
	{ 0 },
};

const struct command replace_command = {
	.name = "replace",
	.usage = "NODE",
	.args_min = 1,
	.args_max = 1,
	.about = "Replace one broken or lost control plane, while the others serve",
	.details = "Gives NODE a new etcd member, which copies the data from the others and votes\n"
		   "only when it has caught up.  They must have a quorum.  No snapshot is needed,\n"
		   "nothing is lost, and the API stays up.  The old data is kept on the node.\n"
		   "\n"
		   "A node that was reset, or the blank host of --with, first gets the keys and\n"
		   "manifests of a healthy control plane over SSH.  It needs a container runtime,\n"
		   "kubelet and kubeadm.",
	.examples = "  # Its member is damaged, emptied or removed; or the node was reset\n"
		    "  kubectl etcd-backup replace cp-3\n"
		    "\n"
		    "  # The machine is gone\n"
		    "  kubectl etcd-backup replace cp-3 --with cp-4=10.0.0.14\n",
	.flags = { replace_flags, ssh_flags, cluster_flags, s3_flags },
	.run = cmd_replace,
};
