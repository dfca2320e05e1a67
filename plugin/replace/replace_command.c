/* replace: gives one control plane a new etcd member, or a new machine, while the others serve. */
#include "plugin/cli/options.h"
#include "plugin/replace/replace.h"
#include "plugin/restore/plan_document.h"

/* What the plan says of the old data needs the node, so even a client dry run makes the checks. */
static int plan_replace(struct operation_ctx *c, struct err *err)
{
	const struct options *opts = c->opts;
	const struct replace_settings settings = { &opts->plan, opts->args[0], opts->with,
						   opts->ignores_history,
						   opts->rebuild.ignores_pods };
	struct replace *r = c->own;

	if (replace_plan(&settings, r, err))
		return -1;
	c->book = r->book;
	preflight_nodes(&r->plan.ctx, c->view, &c->book, &c->checks);
	if (c->checks.first.code)
		return 0;
	if (replace_find_kept_data(&settings, r, err))
		return -1;
	if (r->history == HISTORY_CONTAINED)
		preflight_add(&c->checks, "history", &ERR_INIT);
	else
		preflight_skip(&c->checks, "history", "no old data was shown to be the cluster's");
	operation_plan_profile(c, replace_list_nodes(r));
	tree_set_bool(r->plan.arena, r->join, "moved",
		      r->donor && !text_same(r->facts.address, r->facts.blank.address));
	return 0;
}

static void show_replace(struct operation_ctx *c)
{
	replace_show(c->own);
}

static struct tree *describe_replace(struct operation_ctx *c)
{
	const struct replace *r = c->own;
	struct arena *arena = r->plan.arena;
	struct tree *document = tree_map(arena);

	tree_set_kind(arena, document, "ReplacePlan");
	tree_set_string(arena, document, "node", r->facts.node);
	tree_set_string(arena, document, "filesFrom", r->donor);
	tree_set_shared(arena, document, "peers", tree_get(r->join, "peers"));
	tree_set_shared(arena, document, "removes", tree_get(r->join, "old"));
	for (const struct tree *at = plan_document(c->plan, &c->book, &c->checks)->first; at;
	     at = at->next)
		if (!text_among(at->key, " kind apiVersion snapshot otherHosts "))
			tree_set_shared(arena, document, at->key, at);
	return document;
}

static const char *tell_result(const struct plan *plan)
{
	const struct play_node *host = &plan->nodes[0];

	if (host->error.code)
		return arena_printf(plan->arena, "%s is a member again, but it needs attention",
				    host->member->node);
	return arena_printf(plan->arena, "%s is a member again: it votes and has %s%s",
			    host->member->node,
			    host->hash_refused ? "caught up" : "the same data as the others",
			    host->has_api ? ", and its API server is ready" : "");
}

static void end_replace(const struct plan_settings *settings, struct plan *plan,
			const struct discovery *view)
{
	(void)settings;
	if (tree_is_true(plan->ctx.join, "moved"))
		print_notice("Its address is new: put %s into your load balancer, and into "
			     "whatever else lists the control planes.",
			     view->hosts[0].node.address);
	if (plan->type.on_blank_hosts && !tree_is_true(plan->ctx.join, "hadData"))
		return;
	print_notice("Its old data is in %s/.before-%s.", plan->nodes[0].member->data_dir,
		     plan->ctx.run);
	if (!run_is_part(plan->ctx.run))
		print_notice("To delete that data: kubectl etcd-backup runs clean %s",
			     plan->ctx.run);
}

const struct operation replace_operation = { plan_replace,          NULL,
					     show_replace,          describe_replace,
					     .result = tell_result, .end = end_replace };

static int plan_rejoin(struct operation_ctx *c, struct err *err)
{
	const struct replace *r = c->own;
	const int failed = plan_replace(c, err);

	c->is_needless = r->choice.is_healthy;
	c->needs_no_question = true;
	if (c->is_needless)
		*err = ERR_INIT;
	else if (failed)
		return -1;
	return r->donor ? err_set(err, ERR_UNSAFE, "it was reset since the plan") : 0;
}

int replace_rejoin(const struct options *opts, struct err *err)
{
	static const struct operation rejoin = { .plan = plan_rejoin, .is_routine = true };
	scoped(replace) struct replace r = { .peers = NULL };

	return operation_run(&rejoin, &(struct operation_ctx){ opts, &r.own, &r.plan, .own = &r },
			     err);
}

static int cmd_replace(const struct options *opts, struct err *err)
{
	scoped(replace) struct replace r = { .peers = NULL };
	struct operation_ctx c = { opts, &r.own, &r.plan, .own = &r };

	if (!*opts->args[0] || strpbrk(opts->args[0], ",="))
		return err_set(err, ERR_USAGE, "repair node takes the name of one node");
	if (opts->with && (!strchr(opts->with, '=') || strchr(opts->with, ',')))
		return err_set(err, ERR_USAGE, "--with takes one NAME=ADDRESS");
	return operation_run(&replace_operation, &c, err);
}

static const struct flag replace_flags[] = {
	{ GROUP_ACTION, "with", 0, FLAG_TEXT, OPTION(with), "NAME=ADDRESS",
	  "NODE is gone for good, and this blank host takes its place" },
	{ GROUP_ACTION, "yes", 'y', FLAG_BOOL, OPTION(run.yes), NULL,
	  "Do not ask for confirmation" },
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Make every check and show the plan; a blank host pulls the images that it lacks.  "
	  "client and server are the same" },
	{ GROUP_ACTION, "assume-down", 0, FLAG_BOOL, OPTION(without.assume_down), NULL,
	  "With --with: assume that NODE is down, even if this cannot be checked" },
	{ GROUP_STORE, "from", 0, FLAG_TEXT, OPTION(store.from), "URL",
	  "The store that new WAL must reach afterwards.  If the API is down, its newest snapshot "
	  "gives the nodes' addresses" },
	{ GROUP_STORE, "encrypt-to", 0, FLAG_TEXTS, OPTION(save.encrypt_to), "age1...",
	  "Encrypt the WAL that the archive has missed for this age recipient; may be repeated" },
	{ GROUP_STORE, "recipients-file", 0, FLAG_TEXT, OPTION(save.recipients_file), "FILE",
	  "The same for the age recipients in this file, one per line" },
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "wide|json|yaml|name",
	  "wide: more detail; json, yaml: the plan of --dry-run; name: only the run's name" },
	{ 0 },
};

const struct command repair_node_command = {
	.name = "repair node",
	.old_name = "replace",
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
		    "  kubectl etcd-backup repair node cp-3\n"
		    "\n"
		    "  # The machine is gone\n"
		    "  kubectl etcd-backup repair node cp-3 --with cp-4=10.0.0.14\n",
	.flags = { replace_flags, ignore_flags, ssh_flags, cluster_flags, s3_flags },
	.ignorable = { "pods", "history" },
	.run = cmd_replace,
};
