/*
 * rebuild: makes blank hosts the control planes of a cluster whose own are gone.  cmd_rebuild() is
 * its flow.
 */
#include "base/file.h"
#include "plugin/cli/options.h"
#include "plugin/cli/profile.h"
#include "plugin/cli/progress.h"
#include "plugin/restore/plan_document.h"

static int check_flags(const struct options *opts, struct err *err)
{
	const char *kubeconfig = opts->rebuild.admin_kubeconfig;

	if (!opts->discover.nodes)
		return err_set(err, ERR_USAGE, "rebuild needs --nodes NAME=ADDRESS,...");
	if (opts->rebuild.is_rehearsal && opts->rebuild.workers)
		return err_set(
			err, ERR_USAGE,
			"--rehearsal cannot be combined with --workers: they would leave the "
			"real cluster");
	if (kubeconfig && !file_is_missing(kubeconfig))
		return err_set(err, ERR_USAGE, "--admin-kubeconfig: %s exists already", kubeconfig);
	if (options_is_dry_run(opts) && opts->print.output == OUTPUT_NAME)
		return err_set(err, ERR_USAGE, "a dry run has no name: use -o json or -o yaml");
	return options_is_dry_run(opts) ? 0 : run_playbook_may_ask(&opts->run, err);
}

static int print_document(const struct options *opts, const struct rebuild *rebuild,
			  const struct plan *plan, const struct playbook *book,
			  const struct preflight *checks, struct err *err)
{
	struct tree *document = plan_document(plan, book, checks);

	tree_set_string(plan->arena, document, "server", rebuild->server);
	tree_set_string(plan->arena, document, "ca", rebuild->archive.cluster_ca);
	tree_set(plan->arena, document, "images", rebuild->play.nodes[0].images);
	return print_tree(document, opts->print.output, err) || preflight_end(checks, err) ? -1 : 0;
}

/*
 * Only a profile with a CA has been checked to be of this cluster.  A copy must not replace its
 * nodes, and without a kubeconfig, as in `make drill`, nobody has asked whether the old API is gone.
 */
static void update_profile(const struct options *opts, const struct discovery *rebuilt)
{
	const struct known_cluster *known = &opts->profile.known;

	if (known->found && known->cluster_ca && !opts->rebuild.is_rehearsal &&
	    profile_context(&opts->kube, rebuilt->arena).ca)
		known->found(known->found_arg, rebuilt);
}

static int cmd_rebuild(const struct options *opts, struct err *err)
{
	scoped(rebuild) struct rebuild rebuild = { .arena = NULL };
	scoped(discovery) struct discovery discovery = { .arena = NULL };
	scoped(plan) struct plan plan = { .arena = NULL };
	const struct progress progress = { .quiet = opts->print.quiet };
	const bool asks = !text_same(opts->dry_run, "client");
	struct preflight checks;
	struct playbook book;

	if (check_flags(opts, err))
		return -1;

	/* Prove the snapshot and the keys, and make every host's files, in memory. */
	if (opts->arg_count)
		progress_line(&progress, "reading %s", opts->args[0]);
	if (rebuild_open(&opts->rebuild, opts->args[0], asks, &plan, &rebuild, err) ||
	    run_playbook_read(&plan, "rebuild", &book, err) ||
	    rebuild_plan(&opts->rebuild, &rebuild, &plan, &discovery, &checks, err))
		return -1;

	/* Files that are not trusted must not even name an image to pull. */
	if (asks && !checks.first.code) {
		progress_line(&progress, "checking every host");
		rebuild_check(&opts->rebuild, &rebuild, &plan, &discovery, &book, &checks);
	}
	if (output_is_document(opts->print.output))
		return print_document(opts, &rebuild, &plan, &book, &checks, err);
	if (options_is_dry_run(opts))
		preflight_print(&checks, &opts->print);
	if (preflight_end(&checks, err))
		return -1;

	/* Show what will be made, and ask. */
	discover_log_warnings(&discovery);
	rebuild_show(&rebuild, &plan, &discovery, asks, opts->print.output == OUTPUT_WIDE);
	if (options_is_dry_run(opts)) {
		plan_print_steps(&book, &opts->print);
		print_notice("Dry run: nothing was changed.");
		return print_flush(err);
	}
	const int status = run_playbook_begin(&opts->run, &plan, &discovery, &book, err);
	if (!status || status == err_status(ERR_ALARM))
		update_profile(opts, &discovery);
	return status;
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
	{ GROUP_ACTION, "force-signer", 0, FLAG_BOOL, OPTION(snapshot.force_signer), NULL,
	  "Accept a snapshot that is signed under another etcd CA, and so may be forged" },
	{ GROUP_ACTION, "force-pki", 0, FLAG_BOOL, OPTION(snapshot.force_pki), NULL,
	  "Accept control plane files whose CAs or keys are not those of the snapshot" },
	{ GROUP_ACTION, "force-pods", 0, FLAG_BOOL, OPTION(rebuild.force_pods), NULL,
	  "Accept other static pods, such as kube-vip, that lack their image or network "
	  "interface" },
	{ GROUP_ACTION, "force-version", 0, FLAG_BOOL, OPTION(plan.force_version), NULL,
	  "Accept manifests of an older Kubernetes than the data's" },
	{ GROUP_ACTION, "force-encryption", 0, FLAG_BOOL, OPTION(plan.force_encryption), NULL,
	  "Accept data that is encrypted with a key that an API server lacks" },
	{ GROUP_ACTION, "force-corrupt", 0, FLAG_BOOL, OPTION(plan.force_corrupt), NULL,
	  "Accept a snapshot with a CORRUPT alarm, and clear the alarm" },
	{ GROUP_ACTION, "pki", 0, FLAG_TEXT, OPTION(rebuild.pki), "DIR",
	  "A copy of an old control plane's /etc/kubernetes (default: the files saved with the "
	  "snapshot)" },
	{ GROUP_ACTION, "rehearsal", 0, FLAG_BOOL, OPTION(rebuild.is_rehearsal), NULL,
	  "Make only a copy: it runs no job of schedule, and never writes to a store or prunes "
	  "one" },
	{ GROUP_ACTION, "workers", 0, FLAG_TEXT, OPTION(rebuild.workers), "NAME=ADDRESS,...",
	  "If the API moves to another address, point the kubelets of these nodes to it" },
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
	.flags = { rebuild_flags, pitr_flags, restoring_flags, snapshot_flags, skip_hash_flags,
		   report_flags, ssh_flags, cluster_flags, s3_flags },
	.run = cmd_rebuild,
};
