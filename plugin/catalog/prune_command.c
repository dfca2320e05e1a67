/* prune: removes the snapshots that no rule keeps. */
#include "plugin/cli/options.h"

static int cmd_prune(const struct options *opts, struct err *err)
{
	scoped(store) struct store *store = NULL;

	if (store_options_open(&opts->store, opts->store.from, -1, &store, err))
		return -1;
	return prune_store(&opts->prune, store, opts->store.cluster_name, NULL, err);
}

static const struct flag prune_flags[] = {
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client",
	  "Show what would be removed and why, and remove nothing" },
	{ 0 },
};

const struct command prune_command = {
	.name = "prune",
	.about = "Remove old snapshots from a store",
	.details = "Keeps a snapshot when any --keep rule keeps it.  The newest snapshot is read\n"
		   "back first.  Nothing is removed when it looks wrong: much smaller than the\n"
		   "one before, a lower revision, or another etcd cluster.  The newest snapshot\n"
		   "that passed a drill always stays.",
	.examples = "  # Show what would be removed, and why\n"
		    "  kubectl etcd-backup prune --from s3://backups/prod --keep-daily 7 "
		    "--dry-run=client\n",
	.flags = { store_flags, prune_flags, keep_flags, output_flags, profile_flags, ssh_flags,
		   s3_flags },
	.run = cmd_prune,
};
