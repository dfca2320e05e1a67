/* rebuild: makes blank hosts the control planes of a cluster whose own are gone. */
#include "base/file.h"
#include "plugin/cli/options.h"
#include "plugin/cli/profile.h"
#include "plugin/restore/plan_document.h"

static int check_flags(const struct options *opts, struct err *err)
{
	const char *kubeconfig = opts->rebuild.admin_kubeconfig;

	if (!opts->discover.nodes)
		return err_set(err, ERR_USAGE, "rebuild needs --nodes NAME=ADDRESS,...");
	if (opts->rebuild.is_rehearsal && opts->rebuild.workers)
		return err_set(err, ERR_USAGE,
			       "--rehearsal cannot be combined with --workers: they would leave "
			       "the real cluster");
	if (kubeconfig && !file_is_missing(kubeconfig))
		return err_set(err, ERR_USAGE, "--admin-kubeconfig: %s exists already", kubeconfig);
	return 0;
}

/* Proves the snapshot and the keys, and makes every host's files, in memory. */
static int plan_rebuild(struct operation_ctx *c, struct err *err)
{
	const struct options *opts = c->opts;
	const bool asks = !text_same(opts->dry_run, "client");

	if (opts->arg_count && !opts->print.quiet)
		log_progress("reading %s", opts->args[0]);
	if (rebuild_open(&opts->rebuild, opts->args[0], asks, c->plan, c->own, err) ||
	    run_playbook_read(c->plan, "rebuild", &c->book, err))
		return -1;
	return rebuild_plan(&opts->rebuild, c->own, c->plan, c->view, &c->checks, err);
}

static int check_rebuild(struct operation_ctx *c, struct err *err)
{
	const struct options *opts = c->opts;

	(void)err;
	if (c->checks.first
		    .code) /* files that are not trusted must not even name an image to pull */
		return 0;
	if (!opts->print.quiet)
		log_progress("checking every host");
	rebuild_check(&opts->rebuild, c->own, c->plan, c->view, &c->book, &c->checks);
	/*
	 * Only a profile with a CA is known to be of this cluster.  A rehearsal must not replace
	 * its nodes, and without a kubeconfig nobody has asked whether the old API is gone.
	 */
	if (opts->profile.known.cluster_ca && !opts->rebuild.is_rehearsal &&
	    profile_context(&opts->kube, c->plan->arena).ca)
		operation_plan_profile(c, known_cluster_list(c->view, c->plan->arena));
	return 0;
}

static void show_rebuild(struct operation_ctx *c)
{
	rebuild_show(c->own, c->plan, c->view, !text_same(c->opts->dry_run, "client"),
		     c->opts->print.output == OUTPUT_WIDE);
}

static struct tree *describe_rebuild(struct operation_ctx *c)
{
	const struct rebuild *rebuild = c->own;
	struct tree *document = plan_document(c->plan, &c->book, &c->checks);

	tree_set_string(c->plan->arena, document, "server", rebuild->server);
	tree_set_string(c->plan->arena, document, "ca", rebuild->archive.cluster_ca);
	tree_set(c->plan->arena, document, "images", rebuild->play.nodes[0].images);
	return document;
}

static void end_rebuild(const struct plan_settings *settings, struct plan *plan,
			const struct discovery *view)
{
	rebuild_end(plan, view);
	after_restore_end(settings, plan, view);
}

const struct operation rebuild_operation = { plan_rebuild, check_rebuild, show_rebuild,
					     describe_rebuild, .end = end_rebuild };

static int cmd_rebuild(const struct options *opts, struct err *err)
{
	scoped(rebuild) struct rebuild rebuild = { .arena = NULL };
	scoped(discovery) struct discovery view = { .arena = NULL };
	scoped(plan) struct plan plan = { .arena = NULL };
	struct operation_ctx c = { opts, &view, &plan, .own = &rebuild };

	return check_flags(opts, err) ? -1 : operation_run(&rebuild_operation, &c, err);
}

static const struct flag rebuild_flags[] = {
	{ GROUP_ACTION, "yes", 'y', FLAG_BOOL, OPTION(run.yes), NULL,
	  "Do not ask for confirmation" },
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Show what would be done; client reads only the backup, server also checks every "
	  "host, and pulls the images that it lacks" },
	{ GROUP_ACTION, "admin-kubeconfig", 0, FLAG_TEXT, OPTION(rebuild.admin_kubeconfig), "FILE",
	  "Afterwards, write an administrator's kubeconfig to this new file" },
	{ GROUP_ACTION, "assume-down", 0, FLAG_BOOL, OPTION(without.assume_down), NULL,
	  "Assume that whatever answers at the old addresses is not an old control plane" },
	{ GROUP_ACTION, "etcd", 0, FLAG_TEXT, OPTION(pitr.etcd), "FILE",
	  "With --at: replay on the local machine, with this etcd (default: on a host)" },
	{ GROUP_ACTION, "pki", 0, FLAG_TEXT, OPTION(rebuild.pki), "DIR",
	  "A copy of an old control plane's /etc/kubernetes (default: the files saved with the "
	  "snapshot)" },
	{ GROUP_ACTION, "rehearsal", 0, FLAG_BOOL, OPTION(rebuild.is_rehearsal), NULL,
	  "Make only a copy: it runs no job of schedule, and never writes to a store or prunes "
	  "one" },
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "wide|json|yaml|name",
	  "wide: more detail; json, yaml: the plan of --dry-run; name: only the run's name" },
	{ 0 },
};

const struct command rebuild_command = {
	.name = "rebuild",
	.usage = "SNAPSHOT",
	.args_min = 1,
	.args_max = 1,
	.about = "Rebuild the control planes on blank hosts, when all are gone",
	.details = "The hosts of --nodes need a container runtime, kubelet and kubeadm, and may\n"
		   "have the old names and addresses or new ones.  They get the saved keys and\n"
		   "manifests, new certificates, and the snapshot.  No API server starts before\n"
		   "the data is there.  Workers come back, and their pods run on.\n"
		   "\n"
		   "Until etcd serves the restored data, a failure, Ctrl-C or --timeout makes the\n"
		   "hosts blank again.  While any control plane is left, use recover.",
	.examples = "  # From the store alone\n"
		    "  kubectl etcd-backup rebuild latest --from s3://backups/prod --identity "
		    "key.txt \\\n"
		    "    --nodes cp-a=10.0.1.11,cp-b=10.0.1.12,cp-c=10.0.1.13\n"
		    "\n"
		    "  # From a snapshot of etcdctl, and a copy of /etc/kubernetes\n"
		    "  kubectl etcd-backup rebuild snapshot.db --pki ./kubernetes --nodes "
		    "cp-a=10.0.1.11\n",
	.flags = { rebuild_flags, worker_flags, ignore_flags, pitr_flags, restoring_flags,
		   snapshot_flags, skip_hash_flags, report_flags, ssh_flags, cluster_flags,
		   s3_flags },
	.ignorable = { "signature", "alarms", "version", "encryption", "pki", "pods" },
	.run = cmd_rebuild,
};
