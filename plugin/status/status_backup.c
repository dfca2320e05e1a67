/*
 * status_backup: which snapshots of a store status speaks of.
 */
#include "plugin/status/status.h"

#include "plugin/catalog/growth.h"
#include "store/clusters.h"

static void find_snapshots(const struct recipe *own, const struct catalog *catalog,
			   struct backup_status *out)
{
	const struct catalog_entry *good = NULL, *degraded = NULL, *bad = NULL;

	/* the newest first; once a good one is found, only drills of older ones matter */
	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		if (entry->state == CATALOG_UNREAD) {
			out->unreadable++;
			continue;
		}
		if (clusters_differ(own, &entry->recipe))
			continue;
		if (entry->log_until && !out->log)
			out->log = entry;
		else if (entry->log_until && !out->earlier_log &&
			 entry->log_since != out->log->log_since)
			out->earlier_log = entry;
		if (entry->report_trouble && !out->report_unreadable)
			out->report_unreadable = entry;
		if (entry->drilled && entry->state == CATALOG_OK &&
		    (!out->drilled || entry->drill.at > out->drilled->drill.at))
			out->drilled = entry;
		if (good && entry->state == CATALOG_OK &&
		    entry->recipe.taken_at + GROWTH_S >= good->recipe.taken_at)
			out->before = entry;
		if (good)
			continue;
		if (entry->state != CATALOG_OK)
			bad = bad ? bad : entry;
		else if (entry->recipe.degraded)
			degraded = degraded ? degraded : entry;
		else
			good = entry;
	}
	out->newest = good ? good : degraded ? degraded : bad;
	/* if one save took a good and a degraded one at the same time, the good one counts */
	if (degraded && (!good || degraded->recipe.taken_at > good->recipe.taken_at))
		out->degraded = degraded;
	if (bad && bad < out->newest)
		out->newer_damaged = bad;
}

void status_find_backup(const struct recipe *own, bool emptied, const struct catalog *catalog,
			struct backup_status *out)
{
	const struct recipe *former = NULL;
	bool has_own = false;

	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		if (entry->state != CATALOG_OK)
			continue;
		has_own |=
			own->cluster_uid && text_same(own->cluster_uid, entry->recipe.cluster_uid);
		if (!former && clusters_replaced(own, &entry->recipe))
			former = &entry->recipe;
	}
	out->replaced = former && (emptied || !has_own);
	find_snapshots(out->replaced ? former : own, catalog, out);
}
