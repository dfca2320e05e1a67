/*
 * restore: puts one snapshot back on every member at once.  Its flow is in run/run_restore.c.
 */
#include "plugin/cli/options.h"
#include "plugin/restore/plan_document.h"
#include "plugin/restore/preflight.h"
#include "plugin/run/run_restore.h"

#include <string.h>

/*
 * Shows what a restore would do.  --dry-run=server makes the checks of a restore, and prints them
 * also when some fail; --dry-run=client asks only the Kubernetes API.
 */
static int dry_run(const struct options *opts, struct plan *plan, struct discovery *discovery,
		   const struct playbook *book, struct err *err)
{
	const bool checked = strcmp(opts->dry_run, "server") == 0;
	struct preflight checks = { .count = 0 };
	bool failed =
		checked ? preflight_restore(&opts->plan, plan, discovery, book, &checks, err) != 0
			: plan_from_api(&opts->discover, plan, discovery, err) ||
				  (opts->plan.file && plan_compare(plan, opts->plan.file, err));

	if (failed && !checks.count)
		return -1;
	if (!failed)
		discover_log_warnings(discovery);
	if (output_is_document(opts->print.output)) {
		struct err ignored = ERR_INIT; /* the check that failed is the error */
		const struct tree *document = plan_document(plan, book, checked ? &checks : NULL);
		int unprinted = print_tree(document, opts->print.output, failed ? &ignored : err);
		return failed || unprinted ? -1 : 0;
	}
	if (!failed && checked)
		plan_look_further(&opts->plan, plan, discovery);
	if (!failed)
		plan_show(plan, discovery, opts->print.output == OUTPUT_WIDE);
	if (checked)
		preflight_print(&checks, &opts->print);
	if (failed)
		return -1;
	plan_print_steps(book, &opts->print);
	print_notice("Dry run: nothing was changed.%s",
		     opts->print.output == OUTPUT_WIDE ? ""
						       : "  -o wide also shows the minor steps.");
	return print_flush(err);
}

static int cmd_restore(const struct options *opts, struct err *err)
{
	if (!options_is_dry_run(opts))
		return run_restore(&opts->run, &opts->save, opts->args[0], err);
	scoped(discovery) struct discovery discovery = { .needs = NEED_NOTHING };
	scoped(plan) struct plan plan = { .arena = NULL };
	const bool needs_nodes = !text_same(opts->dry_run, "client");
	struct playbook book;

	if (opts->print.output == OUTPUT_NAME)
		return err_set(err, ERR_USAGE, "a dry run has no name: use -o json or -o yaml");
	if (run_restore_open(&opts->run, opts->args[0], &plan, needs_nodes ? &discovery : NULL,
			     &book, err))
		return -1;
	return dry_run(opts, &plan, &discovery, &book, err);
}

static const struct flag restore_flags[] = {
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Show what would be done, and change nothing; client asks only the API, server also "
	  "looks at every node" },
	{ GROUP_ACTION, "plan", 0, FLAG_TEXT, OPTION(plan.file), "FILE",
	  "Stop unless cluster and snapshot are as in this plan, made by --dry-run=server -o "
	  "yaml" },
	{ GROUP_ACTION, "etcd", 0, FLAG_TEXT, OPTION(pitr.etcd), "FILE",
	  "With --at: replay on the local machine, with this etcd (default: on a node)" },
	{ GROUP_ACTION, "with-files", 0, FLAG_BOOL, OPTION(plan.with_files), NULL,
	  "Also put back the manifests that were saved with the snapshot, to undo an upgrade" },
	{ GROUP_ACTION, "force-unlisted-member", 0, FLAG_BOOL, OPTION(plan.force_unlisted_member),
	  NULL, "Make a node a member again although the other members do not list it" },
	{ GROUP_ACTION, "force-version", 0, FLAG_BOOL, OPTION(plan.force_version), NULL,
	  "Accept manifests of an older Kubernetes than the data's" },
	{ GROUP_ACTION, "force-encryption", 0, FLAG_BOOL, OPTION(plan.force_encryption), NULL,
	  "Accept data that is encrypted with a key that an API server lacks" },
	{ GROUP_ACTION, "force-corrupt", 0, FLAG_BOOL, OPTION(plan.force_corrupt), NULL,
	  "Accept a snapshot with a CORRUPT alarm, and clear the alarm" },
	{ GROUP_ACTION, "keep-alarms", 0, FLAG_BOOL, OPTION(plan.keep_alarms), NULL,
	  "Keep a NOSPACE alarm of the snapshot (default: clear it when there is room)" },
	{ GROUP_ACTION, "bump-revision", 0, FLAG_CHOICE, OPTION(plan.bump_revision), "true|false",
	  "Bump revision numbers, so that controllers notice the change (default: true, where "
	  "etcdutl can)" },
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "wide|json|yaml|name",
	  "wide: more detail; json, yaml: the plan of --dry-run; name: only the run's name" },
	{ GROUP_OUTPUT, "no-headers", 0, FLAG_BOOL, OPTION(print.no_headers), NULL,
	  "Print the tables of --dry-run without headers" },
	{ 0 },
};

const struct command restore_command = {
	.name = "restore",
	.usage = "SNAPSHOT",
	.args_min = 1,
	.args_max = 1,
	.about = "Restore a snapshot on all etcd members at once",
	.details =
		"Checks every node, and restores the snapshot beside the live data while the\n"
		"cluster serves.  Then stops all API servers and etcd members, swaps the data,\n"
		"starts everything again and checks that the members agree.\n"
		"\n"
		"Until etcd serves the restored data, a failure, Ctrl-C or --timeout undoes all\n"
		"changes.  The old data is kept: rollback returns to it.\n"
		"\n"
		"SNAPSHOT is a file, a URL, or a name in the store of --from, where latest is\n"
		"the newest.  It may be compressed and encrypted.  --at goes on from it in\n"
		"etcd's WAL, and can choose it itself.  At the end a new snapshot goes into\n"
		"that store.",
	.examples =
		"  # Restore; asks for the cluster's name\n"
		"  kubectl etcd-backup restore prod.db --ssh-user root\n"
		"\n"
		"  # Restore when the API is down\n"
		"  kubectl etcd-backup restore prod.db --nodes "
		"cp-1=10.0.0.11,cp-2=10.0.0.12,cp-3=10.0.0.13\n"
		"\n"
		"  # The data is damaged: lose nothing\n"
		"  kubectl etcd-backup restore --at last --from s3://backups/prod\n"
		"\n"
		"  # Go back to before an upgrade\n"
		"  kubectl etcd-backup restore --at 14:02 --from s3://backups/prod --with-files\n"
		"\n"
		"  # Look at every node, and change nothing\n"
		"  kubectl etcd-backup restore prod.db --dry-run=server\n"
		"\n"
		"  # Write a plan, and restore only while it still holds\n"
		"  kubectl etcd-backup restore prod.db --dry-run=server -o yaml > plan.yaml\n"
		"  kubectl etcd-backup restore prod.db --plan plan.yaml --yes\n",
	.flags = { change_flags, pitr_flags, restore_flags, origin_flags, restoring_flags,
		   snapshot_flags, new_base_flags, skip_hash_flags, report_flags, ssh_flags,
		   cluster_flags, s3_flags },
	.run = cmd_restore,
};
