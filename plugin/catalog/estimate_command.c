/* estimate: forecasts the growth of the database and the store from the stored metadata files. */
#include "plugin/catalog/growth.h"
#include "plugin/cli/options.h"
#include "store/clusters.h"

/* The intact snapshots of one cluster. */
struct kept {
	const struct metadata *newest, *before; /* `before`: the oldest of the last 30 days */
	uint64_t count, bytes;
};

static struct kept find_kept(const struct catalog *catalog, const size_t *first, size_t cluster)
{
	struct kept kept = { .newest = NULL };

	for (size_t i = 0; i < catalog->count; i++) {
		const struct metadata *r = &catalog->entries[i].metadata;
		if (first[i] != cluster || catalog->entries[i].state != CATALOG_OK)
			continue;
		if (!kept.newest)
			kept.newest = r;
		if (r->taken_at + GROWTH_S >= kept.newest->taken_at)
			kept.before = r;
		kept.count++;
		kept.bytes +=
			(r->stored.name ? r->stored.size : r->size) + r->control_plane_files.size;
	}
	return kept;
}

/* The size of the same number of snapshots after `days`, if they grow like the database. */
static uint64_t projected_bytes(const struct kept *kept, const struct growth *g, uint64_t days)
{
	const double more = g->per_day > 0 ? (double)g->per_day * (double)days : 0;

	return (uint64_t)((double)kept->bytes * (1 + more / (double)(g->used ? g->used : 1)));
}

static struct tree *cluster_tree(struct arena *arena, const struct kept *kept, bool for_table)
{
	const struct metadata *r = kept->newest;
	const struct growth g = growth_between(kept->before, r);
	struct tree *map = tree_map(arena);
	char label[CLUSTERS_ID], speed[GROWTH_TEXT];

	tree_set_string(arena, map, "cluster", r->cluster.name);
	tree_set_string(arena, map, "clusterID", clusters_label(r, label));
	tree_set_string(arena, map, "takenAt", TIME_TEXT(r->taken_at));
	tree_set_number(arena, map, "dbSize", r->db_size);
	tree_set_number(arena, map, "dbSizeInUse", g.used);
	tree_set_number(arena, map, "quota", g.quota);
	if (g.known)
		tree_set_signed(arena, map, "growthPerDay", g.per_day);
	if (g.days_left != UINT64_MAX)
		tree_set_number(arena, map, "quotaReachedInDays", g.days_left);
	tree_set_number(arena, map, "snapshots", kept->count);
	tree_set_number(arena, map, "storedSize", kept->bytes);
	if (g.known) {
		tree_set_number(arena, map, "storedSizeIn30Days", projected_bytes(kept, &g, 30));
		tree_set_number(arena, map, "storedSizeIn365Days", projected_bytes(kept, &g, 365));
	}
	if (for_table && g.known)
		tree_set_string(arena, map, "growth", growth_text(g.per_day, speed));
	if (for_table && g.days_left != UINT64_MAX)
		tree_set_string(arena, map, "fullIn",
				arena_printf(arena, "%llud", (unsigned long long)g.days_left));
	return map;
}

static int print_estimates(const struct options *opts, const struct catalog *catalog,
			   struct err *err)
{
	static const struct column columns[] = {
		{ "CLUSTER", .key = "cluster" },
		{ "CLUSTER-ID", .key = "clusterID", .wide = true },
		{ "USED", .key = "dbSizeInUse", .size = true },
		{ "QUOTA", .key = "quota", .size = true },
		{ "GROWTH", .key = "growth" },
		{ "FULL-IN", .key = "fullIn" },
		{ "SNAPSHOTS", .key = "snapshots" },
		{ "STORED", .key = "storedSize", .size = true },
		{ "IN-30D", .key = "storedSizeIn30Days", .size = true },
		{ "IN-1Y", .key = "storedSizeIn365Days", .size = true },
		{ 0 },
	};
	scoped(arena) struct arena *arena = arena_new();
	const size_t *first = clusters_group(arena, catalog);
	const bool document = output_is_document(opts->print.output);
	struct tree *items = tree_list(arena);

	for (size_t i = 0; i < catalog->count; i++) {
		const struct kept kept = find_kept(catalog, first, i);
		if (kept.newest && clusters_selects(opts->store.cluster_name, &catalog->entries[i]))
			tree_add(items, cluster_tree(arena, &kept, !document));
	}
	return items->first || document
		       ? print_items("EstimateList", items, columns, &opts->print, err)
		       : err_set(err, ERR_STORE, "no intact snapshot in %s", opts->store.from);
}

static int cmd_estimate(const struct options *opts, struct err *err)
{
	scoped(store) struct store *store = NULL;
	scoped(catalog) struct catalog catalog = { .arena = NULL };

	if (store_options_open(&opts->store, opts->store.from, -1, &store, err) ||
	    catalog_read(store, &catalog, err))
		return -1;
	return print_estimates(opts, &catalog, err);
}

const struct command estimate_command = {
	.name = "estimate",
	.about = "Show how fast etcd and its backups grow",
	.details =
		"Shows when etcd will reach its quota, and how much space the current number of\n"
		"snapshots will need.  Reads only the metadata files in the store, not the nodes.",
	.examples = "  kubectl etcd-backup estimate --from s3://backups/prod\n",
	.flags = { store_flags, output_flags, profile_flags, ssh_flags, s3_flags },
	.run = cmd_estimate,
};
