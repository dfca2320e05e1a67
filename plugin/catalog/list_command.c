/* list: the snapshots of a store, newest first. */
#include "pitr/wal_archive.h"
#include "plugin/catalog/list_print.h"
#include "plugin/cli/options.h"
#include "store/clusters.h"

/* Prints the --check warnings for one snapshot.  Returns true if it is damaged. */
static bool check_snapshot(const struct catalog_entry *entry)
{
	if (entry->error)
		print_warning("%s: %s", entry->name, entry->error);
	else if (entry->previous_missing || entry->previous_replaced)
		print_warning("%s: the previous snapshot, %s, %s", entry->name,
			      entry->metadata.previous,
			      entry->previous_missing ? "is missing (pruned or lost)"
						      : "was replaced by another snapshot");
	if (entry->state != CATALOG_UNREAD && entry->metadata.degraded)
		print_warning("%s is degraded: %s", entry->name, entry->metadata.degraded);
	if (entry->report_error)
		print_warning("%s: cannot tell whether it was drilled: %s", entry->name,
			      entry->report_error);
	if (entry->dated_in_future)
		print_warning("%s is dated in the future, because a clock was wrong: latest "
			      "prefers others, and prune always keeps it",
			      entry->name);
	return entry->error || entry->previous_replaced;
}

/* --check.  -1 (CORRUPT): at least one snapshot is not as its metadata says. */
static int check_catalog(const struct catalog *catalog, const struct options *opts, struct err *err)
{
	size_t bad = 0;

	for (size_t i = 0; i < catalog->count; i++)
		if (clusters_selects(opts->store.cluster_name, &catalog->entries[i]))
			bad += check_snapshot(&catalog->entries[i]);
	for (size_t i = 0; i < catalog->stray_count; i++) {
		const struct store_object *stray = &catalog->strays[i];
		print_warning("%s (%llu bytes, %s old) is not referenced by any metadata: left by "
			      "a save or prune that was killed, or by one that is running now; it "
			      "is never removed automatically",
			      stray->name, (unsigned long long)stray->size,
			      TIME_AGO(now_unix(), stray->at));
	}
	return bad ? err_set(err, ERR_CORRUPT, "%zu of %zu snapshots failed the check", bad,
			     catalog->count)
		   : 0;
}

static int cmd_list(const struct options *opts, struct err *err)
{
	scoped(store) struct store *store = NULL;
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	struct err no_log = ERR_INIT;

	if (store_options_open(&opts->store, opts->store.from, -1, &store, err) ||
	    catalog_read(store, &catalog, err))
		return -1;
	if (opts->print.output != OUTPUT_NAME && wal_archive_mark(store, &catalog, &no_log))
		print_warning("%s", no_log.text);
	if (list_print(&catalog, &opts->store, &opts->print, err))
		return -1;
	return opts->check ? check_catalog(&catalog, opts, err) : 0;
}

static const struct flag list_flags[] = {
	{ GROUP_ACTION, "check", 0, FLAG_BOOL, OPTION(check), NULL,
	  "Exit with 6 when a snapshot is missing or has the wrong size, a metadata file is "
	  "unreadable or wrongly signed, or an earlier snapshot was replaced" },
	{ 0 },
};

const struct command list_command = {
	.name = "list",
	.about = "Show the snapshots in a store, newest first",
	.details = "Reads the metadata files in the store, and checks that each snapshot exists "
		   "and has\n"
		   "the right size.  Use verify to check a snapshot's contents.",
	.examples = "  # What is in the bucket?\n"
		    "  kubectl etcd-backup list --from s3://backups/prod\n"
		    "\n"
		    "  # Is anything missing?\n"
		    "  kubectl etcd-backup list --from /srv/backups --check\n",
	.flags = { store_flags, list_flags, output_flags, profile_flags, ssh_flags, s3_flags },
	.run = cmd_list,
};
