/*
 * list: the snapshots of a store, newest first.
 */
#include "base/mem.h"
#include "pitr/wal_archive.h"
#include "plugin/catalog/growth.h"
#include "plugin/catalog/list_print.h"
#include "plugin/cli/options.h"
#include "store/clusters.h"
#include "store/overview.h"
#include "store/store.h"

/* Without --max-age, a save is late after 1.5 times the usual interval. */
static bool is_save_late(const struct options *opts, const struct cluster_overview *c, uint64_t now)
{
	uint64_t limit = opts->max_age_ms ? opts->max_age_ms / 1000 : c->interval * 3 / 2;

	return !c->last_save || (limit && c->last_save + limit < now);
}

static bool is_drill_late(const struct options *opts, const struct cluster_overview *c,
			  uint64_t now)
{
	return opts->max_drill_age_ms && c->last_drill + opts->max_drill_age_ms / 1000 < now;
}

static struct tree *cluster_tree(struct arena *arena, const struct options *opts,
				 const struct cluster_overview *c, uint64_t now)
{
	struct tree *map = tree_map(arena), *late = tree_list(arena);

	tree_set_string(arena, map, "name", c->name);
	tree_set_time(arena, map, "lastSave", c->last_save);
	tree_set_number(arena, map, "intervalSeconds", c->interval);
	tree_set_time(arena, map, "lastDrill", c->last_drill);
	tree_set_number(arena, map, "saves", c->saves);
	tree_set_number(arena, map, "size", c->size);
	if (c->growth_known)
		tree_set_signed(arena, map, "growthPerDay", c->growth);
	tree_set_number(arena, map, "storedSize", c->stored);
	if (is_save_late(opts, c, now))
		tree_add(late, tree_new_string(arena, "save"));
	if (is_drill_late(opts, c, now))
		tree_add(late, tree_new_string(arena, "drill"));
	tree_set(arena, map, "late", late);
	return map;
}

static void set_ago(struct arena *arena, struct tree *map, const char *key, uint64_t now,
		    uint64_t before)
{
	char ago[16];

	time_ago(now, before, ago);
	tree_set_string(arena, map, key, before ? ago : NULL);
}

/* What only the table shows. */
static void add_table_values(const struct options *opts, struct arena *arena, struct tree *map,
			     const struct cluster_overview *c, uint64_t now)
{
	char growth[GROWTH_TEXT];

	if (output_is_document(opts->print.output))
		return;
	set_ago(arena, map, "saveAge", now, c->last_save);
	set_ago(arena, map, "drillAge", now, c->last_drill);
	set_ago(arena, map, "interval", now, c->interval ? now - c->interval : 0);
	growth_text(c->growth, growth);
	if (c->growth_known)
		tree_set_string(arena, map, "growth", growth);
}

static int print_clusters(const struct options *opts, struct tree *items, struct err *err)
{
	static const struct column columns[] = { { "CLUSTER", .key = "name" },
						 { "LAST-SAVE", .key = "saveAge" },
						 { "EVERY", .key = "interval" },
						 { "LAST-DRILL", .key = "drillAge" },
						 { "SAVES", .key = "saves" },
						 { "SIZE", .key = "size", .size = true },
						 { "GROWTH", .key = "growth" },
						 { "STORED", .key = "storedSize", .size = true },
						 { "LATE", .key = "late", .good = " <none> " },
						 { 0 } };

	if (!items->first && !output_is_document(opts->print.output))
		print_notice("No clusters found in %s.", opts->store.from);
	return print_items("ClusterList", items, columns, &opts->print, err);
}

/*
 * Prints late clusters first.  -1: ALARM if --max-age or --max-drill-age is given and a cluster is
 * late; or an error of the store or of print_flush().
 */
static int list_clusters(const struct options *opts, struct store *store, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct tree *items = tree_list(arena);
	uint64_t now = now_unix(), late = 0;
	struct overview found;

	if (overview_read(store, arena, &found, err))
		return -1;
	for (int fine = 0; fine < 2; fine++) {
		for (size_t i = 0; i < found.count; i++) {
			const struct cluster_overview *c = &found.clusters[i];
			if (fine == (is_save_late(opts, c, now) || is_drill_late(opts, c, now)))
				continue;
			late += !fine;
			tree_add(items, cluster_tree(arena, opts, c, now));
			add_table_values(opts, arena, items->last, c, now);
		}
	}
	if (print_clusters(opts, items, err))
		return -1;
	if (found.unnamed)
		print_notice("Skipped %zu snapshot(s) with no cluster and time in the name (from "
			     "save FILE); list without --all-clusters shows them",
			     found.unnamed);
	if (!opts->max_age_ms && !opts->max_drill_age_ms)
		return 0;
	if (!found.count) /* a monitor with a wrong prefix must not stay green */
		return err_set(err, ERR_ALARM, "no snapshots found for any cluster");
	return late ? err_set(err, ERR_ALARM, "%llu of %zu clusters are late",
			      (unsigned long long)late, found.count)
		    : 0;
}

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
		char age[16];
		time_ago(now_unix(), stray->at, age);
		print_warning(
			"%s (%llu bytes, %s old) is not referenced by any metadata: left by a "
			"save or prune that was killed, or by one that is running now; it is "
			"never removed automatically",
			stray->name, (unsigned long long)stray->size, age);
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

	if (opts->all_clusters && (opts->check || opts->store.cluster_name))
		return err_set(
			err, ERR_USAGE,
			"--all-clusters does not read metadata files, so it cannot be used with %s",
			opts->check ? "--check" : "--cluster");
	if (!opts->all_clusters && (opts->max_age_ms || opts->max_drill_age_ms))
		return err_set(err, ERR_USAGE,
			       "%s needs --all-clusters; for a single cluster, use status",
			       opts->max_age_ms ? "--max-age" : "--max-drill-age");
	if (store_options_open(&opts->store, opts->store.from, -1, &store, err))
		return -1;
	if (opts->all_clusters)
		return list_clusters(opts, store, err);
	if (catalog_read(store, &catalog, err))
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
	  "unreadable "
	  "or wrongly signed, or an earlier snapshot was replaced" },
	{ GROUP_ACTION, "all-clusters", 0, FLAG_BOOL, OPTION(all_clusters), NULL,
	  "One line per cluster in the store and its subdirectories: last save and drill, size, "
	  "growth, and whether a save or drill is late" },
	{ GROUP_ACTION, "max-age", 0, FLAG_DURATION, OPTION(max_age_ms), "26h",
	  "With --all-clusters: exit with 3 when a cluster's last save is older" },
	{ GROUP_ACTION, "max-drill-age", 0, FLAG_DURATION, OPTION(max_drill_age_ms), "8d",
	  "With --all-clusters: exit with 3 when a cluster's last drill is older, or there is "
	  "none" },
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
		    "  kubectl etcd-backup list --from /srv/backups --check\n"
		    "\n"
		    "  # Two hundred clusters: which of them has no fresh backup?\n"
		    "  kubectl etcd-backup list --from s3://backups --all-clusters\n",
	.flags = { store_flags, list_flags, output_flags, ssh_flags, s3_flags },
	.run = cmd_list,
};
