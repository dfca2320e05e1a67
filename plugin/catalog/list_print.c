#include "plugin/catalog/list_print.h"

#include "store/clusters.h"

const char *list_state(const struct catalog_entry *entry)
{
	static const char *const faults[] = { [CATALOG_MISSING] = "missing",
					      [CATALOG_SIZE] = "size",
					      [CATALOG_UNTRUSTED] = "untrusted",
					      [CATALOG_UNREAD] = "unreadable" };

	if (entry->state != CATALOG_OK)
		return faults[entry->state];
	return entry->metadata.degraded ? "degraded" : entry->drilled ? "drilled" : "ok";
}

static struct tree *entry_tree(struct arena *arena, const struct catalog_entry *entry,
			       bool for_table)
{
	const struct metadata *r = &entry->metadata;
	struct tree *map = tree_map(arena), *tags = tree_list(arena);
	char label[CLUSTERS_ID];

	tree_set_string(arena, map, "name", entry->name);
	tree_set_string(arena, map, "object", entry->object);
	tree_set_string(arena, map, "state", list_state(entry));
	tree_set_string(arena, map, "error", entry->error);
	if (entry->state == CATALOG_UNREAD)
		return map;
	tree_set_string(arena, map, "takenAt", TIME_TEXT(r->taken_at));
	tree_set_string(arena, map, "cluster", r->cluster.name);
	tree_set_string(arena, map, "clusterUID", r->cluster_uid);
	tree_set_string(arena, map, "member", r->member);
	tree_set_string(arena, map, "signedBy", r->signer.name);
	tree_set_string(arena, map, "signerCA", r->signer.ca);
	tree_set_number(arena, map, "members", r->cluster.count);
	if (r->set)
		tree_set_string(arena, map, "set", r->set);
	if (r->degraded)
		tree_set_string(arena, map, "degraded", r->degraded);
	if (entry->drilled) {
		tree_set_string(arena, map, "drilledAt", TIME_TEXT(entry->drill.at));
		tree_set_number(arena, map, "drilledMembers", entry->drill.members);
	}
	if (entry->wal_until)
		tree_set_time(arena, map, "walUntil", entry->wal_until);
	tree_set_string(arena, map, "etcdVersion", r->etcd_version);
	tree_set_number(arena, map, "revision", r->revision);
	tree_set_number(arena, map, "dbSize", r->db_size);
	tree_set_number(arena, map, "storedSize", r->stored.name ? r->stored.size : r->size);
	tree_set_string(arena, map, "encryption",
			r->stored.encryption ? r->stored.encryption : "none");
	for (size_t i = 0; i < r->tag_count; i++)
		tree_add(tags, tree_new_string(arena, r->tags[i]));
	tree_set(arena, map, "tags", tags);
	tree_set_string(arena, map, "previous", r->previous);
	tree_set_bool(arena, map, "previousFound",
		      r->previous && !entry->previous_missing && !entry->previous_replaced);
	if (for_table) {
		tree_set_string(arena, map, "age", TIME_AGO(now_unix(), r->taken_at));
		tree_set_string(arena, map, "clusterID", clusters_label(r, label));
	}
	return map;
}

/* One line for each stretch of the WAL, at its oldest snapshot. */
static void print_wal_spans(const struct catalog *catalog, const char *cluster)
{
	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		if (entry->wal_since != entry->metadata.taken_at || !entry->wal_until ||
		    !clusters_selects(cluster, entry))
			continue;
		print_notice(
			"From this store alone, --at restores any point in time from %s to %s%s.",
			TIME_TEXT(entry->wal_since), TIME_TEXT(entry->wal_until),
			entry->wal_broken ? "; there a segment of the WAL is missing" : "");
	}
}

int list_print(const struct catalog *catalog, const struct store_options *store,
	       const struct print_settings *print, struct err *err)
{
	static const struct column columns[] = {
		{ "NAME", .key = "name" },
		{ "TIME", .key = "takenAt" },
		{ "SIZE", .key = "dbSize", .size = true },
		{ "REVISION", .key = "revision" },
		{ "MEMBERS", .key = "members" },
		{ "STATE", .key = "state", .good = " ok drilled " },
		{ "TAGS", .key = "tags" },
		{ "CLUSTER", .key = "cluster", .wide = true },
		{ "CLUSTER-ID", .key = "clusterID", .wide = true },
		{ "MEMBER", .key = "member", .wide = true },
		{ "SET", .key = "set", .wide = true },
		{ "ETCD", .key = "etcdVersion", .wide = true },
		{ "STORED", .key = "storedSize", .size = true, .wide = true },
		{ "ENCRYPTION", .key = "encryption", .wide = true },
		{ "SIGNED-BY", .key = "signedBy", .wide = true },
		{ "AGE", .key = "age" },
		{ 0 },
	};
	scoped(arena) struct arena *arena = arena_new();
	struct tree *items = tree_list(arena);
	bool document = output_is_document(print->output);

	for (size_t i = 0; i < catalog->count; i++)
		if (clusters_selects(store->cluster_name, &catalog->entries[i]))
			tree_add(items, entry_tree(arena, &catalog->entries[i], !document));
	if (!items->first && !document)
		print_notice("No snapshots found in %s.  Each subdirectory is a store of its own.",
			     store->from);
	if (print_items("SnapshotList", items, columns, print, err))
		return -1;
	if (!document && !print->quiet)
		print_wal_spans(catalog, store->cluster_name);
	return 0;
}
