#include "store/search_snapshots.h"

#include "store/clusters.h"
#include "store/signers.h"

int search_one_snapshot(const struct snapshot *snapshot, const struct snapshot_search *search,
			struct err *err)
{
	scoped(bolt_map) struct bolt_map map = { 0 };
	scoped(etcd_db) struct etcd_db db = { 0 };
	struct etcd_db_info info;

	if (bolt_map_hold(snapshot->file.fd, snapshot->file.db_size, &map, err) ||
	    etcd_db_read(&map, &db, &info, err))
		return -1;
	return search->look(search->arg, snapshot, &db, err);
}

static bool is_wanted(struct snapshot_search *search, const struct catalog_entry *entry)
{
	const struct metadata *metadata = &entry->metadata;

	if (entry->state == CATALOG_UNTRUSTED ||
	    (entry->state == CATALOG_OK && clusters_differ(search->like, metadata))) {
		search->foreign++;
		return false;
	}
	return entry->state == CATALOG_OK && !metadata->degraded &&
	       !text_same(entry->name, search->skip) &&
	       (!search->until || metadata->taken_at <= search->until) &&
	       (!search->until_revision || metadata->revision <= search->until_revision);
}

int search_snapshots(const struct snapshot_settings *settings, struct snapshot_search *search,
		     struct err *err)
{
	scoped(store) struct store *store = NULL;
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	int found = 0;

	if (store_options_open(settings->store, settings->store->from, -1, &store, err))
		return -1;
	if (catalog_read(store, &catalog, err))
		return err_in(err, "%s", settings->store->from);
	if (search->cas)
		signers_distrust(&catalog, search->cas, false);
	for (size_t i = 0; i < catalog.count && !found && search->opened < SEARCH_SNAPSHOTS_MAX;
	     i++) {
		scoped(snapshot) struct snapshot snapshot = { .file.fd = -1 };
		const char *name = catalog.entries[i].name;
		if (!is_wanted(search, &catalog.entries[i]))
			continue;
		search->opened++;
		if (!settings->quiet)
			log_notice("Looking into %s.", name);
		found = snapshot_open(settings, name, &snapshot, err)
				? -1
				: search_one_snapshot(&snapshot, search, err);
		if (found < 0 && err->code == ERR_CORRUPT) {
			log_warning("%s", err->text);
			*err = ERR_INIT;
			found = 0;
		}
	}
	return found;
}
