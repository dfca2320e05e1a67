/*
 * restore-files and renew-certs: repair the files of control planes, and leave etcd's data alone.
 */
#include "plugin/cli/options.h"
#include "plugin/files/files.h"
#include "plugin/restore/plan_document.h"

static int print_document(const struct options *opts, const struct files *files,
			  const struct playbook *book, const struct preflight *checks,
			  struct err *err)
{
	struct arena *arena = files->plan.arena;
	const struct tree *usual = files->count ? plan_document(&files->plan, book, checks) : NULL;
	struct tree *document = tree_map(arena);

	tree_set_kind(arena, document, "FilesPlan");
	tree_set_string(arena, document, "cluster", files->discovery.cluster.name);
	tree_set(arena, document, "nodes", files_document(files));
	for (const struct tree *at = usual ? usual->first : NULL; at; at = at->next)
		if (text_among(at->key, " playbook playbookSHA256 steps checks "))
			tree_set_shared(arena, document, at->key, at);
	return print_tree(document, opts->print.output, err) || preflight_end(checks, err) ? -1 : 0;
}

static int repair(const struct options *opts, const char *playbook, bool renews, struct err *err)
{
	const struct files_settings settings = { &opts->plan, opts->args, opts->arg_count,
						 opts->kubeadm_config, renews };
	scoped(files) struct files files = { .count = 0 };
	struct playbook book;

	if (options_is_dry_run(opts) && opts->print.output == OUTPUT_NAME)
		return err_set(err, ERR_USAGE, "a dry run has no name: use -o json or -o yaml");
	if ((!options_is_dry_run(opts) && run_playbook_may_ask(&opts->run, err)) ||
	    files_plan(&settings, &files, err) ||
	    run_playbook_read(&files.plan, playbook, &book, err))
		return -1;

	/* Check every host that gets files. */
	struct preflight checks = { .arena = files.plan.arena };
	if (files.count)
		preflight_nodes(&files.plan.ctx, &files.discovery, &book, &checks);
	if (output_is_document(opts->print.output))
		return print_document(opts, &files, &book, &checks, err);
	if (!files.count) {
		print_notice("No file is missing or wrong that a pod needs: nothing was changed.");
		return 0;
	}
	if (options_is_dry_run(opts))
		preflight_print(&checks, &opts->print);
	if (preflight_end(&checks, err))
		return -1;

	/* Show what they get, and ask. */
	files_show(&settings, &files, opts->print.output == OUTPUT_WIDE);
	if (options_is_dry_run(opts)) {
		plan_print_steps(&book, &opts->print);
		print_notice("Dry run: nothing was changed.");
		return print_flush(err);
	}
	const int status =
		run_playbook_begin(&opts->run, &files.plan, &files.discovery, &book, err);
	return status ? status : files_check_again(&files, err);
}

static int cmd_restore_files(const struct options *opts, struct err *err)
{
	return repair(opts, "restore-files", false, err);
}

static int cmd_renew_certs(const struct options *opts, struct err *err)
{
	return repair(opts, "renew-certs", true, err);
}

static const struct flag files_flags[] = {
	{ GROUP_ACTION, "yes", 'y', FLAG_BOOL, OPTION(run.yes), NULL,
	  "Do not ask for confirmation" },
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Check the nodes and show the plan, but change nothing; client and server are the same" },
	{ GROUP_ACTION, "kubeadm-config", 0, FLAG_TEXT, OPTION(kubeadm_config), "FILE",
	  "kubeadm's ClusterConfiguration (default: the one in etcd's data, or else in the "
	  "store)" },
	{ GROUP_STORE, "from", 0, FLAG_TEXT, OPTION(store.from), "URL",
	  "The store with the control plane's files, for what no node has any more" },
	{ GROUP_STORE, "identity", 0, FLAG_TEXTS, OPTION(keys.identity_files), "FILE",
	  "File with age identities to decrypt with; may be repeated" },
	{ GROUP_STORE, "passphrase-file", 0, FLAG_TEXT, OPTION(keys.passphrase_file), "FILE",
	  "File with the passphrase; /dev/fd/N is an open descriptor" },
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "wide|json|yaml|name",
	  "wide: every file; json, yaml: the plan of --dry-run; name: only the run's name" },
	{ 0 },
};

const struct command restore_files_command = {
	.name = "restore-files",
	.usage = "[NODE...]",
	.args_max = CLUSTER_MEMBERS_MAX,
	.about = "Put back lost certificates, keys and manifests",
	.details =
		"Finds what is missing or wrong among the PKI, the kubeconfigs, the four "
		"manifests\n"
		"and the encryption configuration.  Takes it from another control plane, or else\n"
		"from the store; kubeadm makes each node's own certificates.  An encryption key\n"
		"is added to those that are there.  etcd's data is not changed.\n"
		"\n"
		"The pods that need it restart, one node at a time where etcd serves.  The old\n"
		"files are kept.  Without NODE it takes all nodes that need it.  Exits with 3 if\n"
		"the files are in place, but the cluster still does not work.",
	.examples =
		"  # What is missing, and where would it come from?\n"
		"  kubectl etcd-backup restore-files --dry-run=client\n"
		"\n"
		"  # /etc/kubernetes/pki is gone on every node\n"
		"  kubectl etcd-backup restore-files --from s3://backups/prod --identity key.txt\n",
	.flags = { files_flags, ssh_flags, cluster_flags, s3_flags },
	.run = cmd_restore_files,
};

const struct command renew_certs_command = {
	.name = "renew-certs",
	.usage = "[NODE...]",
	.args_max = CLUSTER_MEMBERS_MAX,
	.about = "Renew the control planes' certificates with kubeadm",
	.details =
		"Runs kubeadm with the cluster's own configuration, also when all certificates\n"
		"have expired and the API is down.  kubelet's is renewed too, if it has expired.\n"
		"It cannot renew a CA, nor what an external CA has issued.\n"
		"\n"
		"The pods restart, one node at a time where etcd serves.  The old files are kept.\n"
		"Without NODE it takes all control planes.  Exits with 3 if the certificates\n"
		"are new, but the cluster still does not work.",
	.examples = "  # Before they expire\n"
		    "  kubectl etcd-backup renew-certs\n"
		    "\n"
		    "  # After they have expired\n"
		    "  kubectl etcd-backup renew-certs --nodes "
		    "cp-1=10.0.0.11,cp-2=10.0.0.12,cp-3=10.0.0.13\n",
	.flags = { files_flags, ssh_flags, cluster_flags, s3_flags },
	.run = cmd_renew_certs,
};
