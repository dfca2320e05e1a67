/*
 * repair files and repair certs: repair the files of control planes, and leave etcd's data alone.
 */
#include "cluster/fingerprints.h"
#include "cluster/member_state.h"
#include "plugin/cli/options.h"
#include "plugin/files/files.h"
#include "plugin/rebuild/rebuild.h"
#include "plugin/restore/plan_document.h"
#include "plugin/restore/restart_kubelets.h"
#include "plugin/run/find_run.h"
#include "plugin/run/parts.h"

static struct files_settings read_settings(const struct options *opts)
{
	return (struct files_settings){ &opts->plan,
					opts->args,
					opts->arg_count,
					opts->kubeadm_config,
					text_same(opts->command, "repair certs"),
					text_same(opts->command, "repair address"),
					opts->data_dir };
}

static int plan_files(struct operation_ctx *c, struct err *err)
{
	const struct files_settings settings = read_settings(c->opts);
	struct files *files = c->own;

	if (files_plan(&settings, files, err))
		return -1;
	c->is_needless = !files->count;
	if (settings.moves) {
		operation_plan_profile(c, NULL); /* files_plan() has noted the nodes. */
		plan_keep(c->plan, "workers",
			  tree_new_string(c->plan->arena, c->opts->rebuild.workers));
	}
	return run_playbook_read(c->plan,
				 settings.renews  ? "repair-certs"
				 : settings.moves ? "repair-address"
						  : "repair-files",
				 &c->book, err);
}

static int check_files(struct operation_ctx *c, struct err *err)
{
	if (c->opts->rebuild.workers &&
	    kubelets_call("--workers", c->opts->rebuild.workers, c->view, rebuild_check_worker,
			  arena_strdup(c->plan->arena, pki_fingerprints_cluster_ca(c->view)), err))
		return -1;
	if (!c->is_needless)
		preflight_nodes(&c->plan->ctx, c->view, &c->book, &c->checks);
	return 0;
}

static void show_files(struct operation_ctx *c)
{
	const struct files_settings settings = read_settings(c->opts);

	if (c->is_needless)
		print_notice("%s: nothing was changed.",
			     settings.moves ? "No control plane of kubeadm's has lost its address"
					    : "No file is missing or wrong that a pod needs");
	else
		files_show(&settings, c->own, c->opts->print.output == OUTPUT_WIDE);
}

static struct tree *describe_files(struct operation_ctx *c)
{
	struct arena *arena = c->plan->arena;
	const struct tree *usual =
		c->is_needless ? NULL : plan_document(c->plan, &c->book, &c->checks);
	struct tree *document = tree_map(arena);

	tree_set_kind(arena, document, "FilesPlan");
	tree_set_string(arena, document, "cluster", c->view->cluster.name);
	tree_set(arena, document, "nodes", files_document(c->own));
	for (const struct tree *at = usual ? usual->first : NULL; at; at = at->next)
		if (text_among(at->key, " playbook playbookSHA256 steps checks "))
			tree_set_shared(arena, document, at->key, at);
	return document;
}

/* The run is only on the hosts that needed it. */
static int reopen_files(struct plan *plan, struct discovery *view, struct earlier_run *earlier,
			struct err *err)
{
	struct cluster hosts = find_run_other_hosts(earlier, plan->arena);
	bool keep[CLUSTER_MEMBERS_MAX] = { false };

	for (size_t i = 0; i < cluster_host_count(&view->cluster); i++)
		keep[i] = earlier->states[i].begun ||
			  cluster_by_name(&hosts, view->hosts[i].node.name);
	find_run_keep_hosts(view, earlier, keep);
	return files_plan_hosts(plan, view, err);
}

static int finish_files(struct operation_ctx *c, struct err *err)
{
	return files_check_again(c->plan, c->view, err);
}

const struct operation files_operation = { plan_files,
					   check_files,
					   show_files,
					   describe_files,
					   .reopen = reopen_files,
					   .result = files_result,
					   .end = files_end,
					   .finish = finish_files };

/* Without a quorum, only a restore can change the list of members. */
static int restore_members(struct operation_ctx *c, struct err *err)
{
	scoped(discovery) struct discovery now = { .arena = NULL };
	const struct found_run *run;
	struct options restore;

	operation_part_options(c, &c->plan->ctx, (struct part_command){ "restore", .at = "last" },
			       &restore);
	if (!restore.discover.nodes)
		return 0;
	if (parts_find(&restore.discover, restore.plan.part_of, &now, &run, err))
		return -1;
	bool is_done = run->has_finished_part;
	for (size_t i = 0; i < now.cluster.count; i++)
		is_done |= member_serves(&now.hosts[i]);
	if (is_done)
		return 0;

	const int status = restore_run(&restore, NULL, err);
	if (status && parts_was_cut_off(status, err->code))
		return -1;
	if (status)
		c->plan->nodes[0].error = *err;
	*err = ERR_INIT;
	return 0;
}

static int delegate_address(struct operation_ctx *c, const struct step_type *step, struct err *err)
{
	if (text_same(step->name, "restore-members"))
		return restore_members(c, err);
	rebuild_end(c->plan, c->view);
	return 0;
}

const struct operation address_operation = { .reopen = reopen_files,
					     .delegate = delegate_address,
					     .result = files_result,
					     .end = files_end,
					     .finish = finish_files,
					     .must_finish = true };

static int cmd_files(const struct options *opts, struct err *err)
{
	scoped(files) struct files files = { .count = 0 };
	struct operation_ctx c = { opts, &files.discovery, &files.plan, .own = &files };

	return operation_run(&files_operation, &c, err);
}

static const struct flag files_flags[] = {
	{ GROUP_ACTION, "yes", 'y', FLAG_BOOL, OPTION(run.yes), NULL,
	  "Do not ask for confirmation" },
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Check the nodes and show the plan, but change nothing; client omits the checks" },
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

static const struct flag data_flags[] = {
	{ GROUP_ACTION, "data-dir", 0, FLAG_TEXT, OPTION(data_dir), "DIR",
	  "Make the only member, which has lost its data, use that in this directory of its node" },
	{ 0 },
};

const struct command repair_files_command = {
	.name = "repair files",
	.old_name = "restore-files",
	.usage = "[NODE...]",
	.args_max = CLUSTER_MEMBERS_MAX,
	.about = "Put back lost certificates, keys and manifests",
	.details =
		"Finds what is missing or wrong among the PKI, the kubeconfigs, the four "
		"manifests\n"
		"and the encryption configuration.  Takes it from another control plane, or else\n"
		"from the store; kubeadm makes each node's own certificates.  A manifest that was\n"
		"moved away is put back, unless you name the node; without a store, kubeadm makes\n"
		"one of which there is no copy.  An encryption key is added to those that are "
		"there.\n"
		"\n"
		"The pods that need it restart, one node at a time where etcd serves.  The old\n"
		"files are kept.  Without NODE it takes all nodes that need it.  Exits with 3 if\n"
		"the files are in place, but the cluster still does not work.",
	.examples =
		"  # What is missing, and where would it come from?\n"
		"  kubectl etcd-backup repair files --dry-run=client\n"
		"\n"
		"  # /etc/kubernetes/pki is gone on every node\n"
		"  kubectl etcd-backup repair files --from s3://backups/prod --identity key.txt\n",
	.flags = { files_flags, data_flags, ssh_flags, cluster_flags, s3_flags },
	.run = cmd_files,
};

const struct command repair_certs_command = {
	.name = "repair certs",
	.old_name = "renew-certs",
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
		    "  kubectl etcd-backup repair certs\n"
		    "\n"
		    "  # After they have expired\n"
		    "  kubectl etcd-backup repair certs --nodes "
		    "cp-1=10.0.0.11,cp-2=10.0.0.12,cp-3=10.0.0.13\n",
	.flags = { files_flags, ssh_flags, cluster_flags, s3_flags },
	.run = cmd_files,
};

const struct command repair_address_command = {
	.name = "repair address",
	.about = "Make the cluster follow control planes whose IP address has changed",
	.details =
		"If a host can get its old address back, do that instead.\n"
		"\n"
		"Replaces the address in the manifests, kubeconfigs, kubelet's flags, "
		"certificates,\n"
		"peer URLs, ConfigMaps and the profile, and restarts kube-proxy.  The new one is\n"
		"that of --nodes if the host has it, or else that of its default route.",
	.examples = "  # The only control plane has moved\n"
		    "  kubectl etcd-backup repair address --nodes cp-1=10.0.1.11 --workers "
		    "w-1=10.0.1.21\n",
	.flags = { files_flags, worker_flags, new_base_flags, ssh_flags, cluster_flags, s3_flags },
	.run = cmd_files,
};
