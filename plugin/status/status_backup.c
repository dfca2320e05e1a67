/* status_backup: which snapshots of a store status speaks of. */
#include "plugin/status/status.h"

#include "plugin/catalog/growth.h"
#include "store/clusters.h"

static void find_snapshots(const struct metadata *own, const struct catalog *catalog,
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
		if (clusters_differ(own, &entry->metadata))
			continue;
		if (entry->wal_until && !out->wal)
			out->wal = entry;
		else if (entry->wal_until && !out->earlier_wal &&
			 entry->wal_since != out->wal->wal_since)
			out->earlier_wal = entry;
		if (entry->state == CATALOG_OK && own->cluster.id &&
		    entry->metadata.cluster.id == own->cluster.id &&
		    (!out->furthest || entry->metadata.revision > out->furthest->metadata.revision))
			out->furthest = entry;
		if (!out->with_mounts && entry->metadata.cluster.members[0].data_mount)
			out->with_mounts = entry;
		if (entry->report_error && !out->report_unreadable)
			out->report_unreadable = entry;
		if (entry->drilled && entry->state == CATALOG_OK &&
		    (!out->drilled || entry->drill.at > out->drilled->drill.at))
			out->drilled = entry;
		if (good && entry->state == CATALOG_OK &&
		    entry->metadata.taken_at + GROWTH_S >= good->metadata.taken_at)
			out->before = entry;
		if (good)
			continue;
		if (entry->state != CATALOG_OK)
			bad = bad ? bad : entry;
		else if (entry->metadata.degraded)
			degraded = degraded ? degraded : entry;
		else
			good = entry;
	}
	out->newest = good ? good : degraded ? degraded : bad;
	/* if one save took a good and a degraded one at the same time, the good one counts */
	if (degraded && (!good || degraded->metadata.taken_at > good->metadata.taken_at))
		out->degraded = degraded;
	if (bad && bad < out->newest)
		out->newer_damaged = bad;
}

/* Under one cluster id, a later snapshot has a lower revision only if the cluster was set back. */
static const struct catalog_entry *find_abandoned(const struct metadata *own,
						  const struct catalog *catalog)
{
	const struct metadata *lowest = NULL;

	for (size_t i = 0; own->cluster.id && i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		const struct metadata *m = &entry->metadata;
		if (entry->state != CATALOG_OK || m->degraded || m->cluster.id != own->cluster.id ||
		    clusters_differ(own, m))
			continue;
		if (!lowest || m->revision < lowest->revision)
			lowest = m;
		else if (m->revision > lowest->revision &&
			 m->taken_at + m->took_ms / 1000 + CLOCK_SKEW_MAX < lowest->taken_at)
			return entry;
	}
	return NULL;
}

void status_find_backup(const struct metadata *own, bool emptied, const struct catalog *catalog,
			struct backup_status *out)
{
	const struct metadata *former = NULL;
	bool has_own = false;

	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		if (entry->state != CATALOG_OK)
			continue;
		has_own |= own->cluster_uid &&
			   text_same(own->cluster_uid, entry->metadata.cluster_uid);
		if (!former && clusters_replaced(own, &entry->metadata))
			former = &entry->metadata;
	}
	out->replaced = former && (emptied || !has_own);
	find_snapshots(out->replaced ? former : own, catalog, out);
	out->abandoned = find_abandoned(own, catalog);
}

/*
 * The first entry from which the nodes have the whole WAL; 0: none was read.  A member that joined
 * later lacks early entries that the others have.  One that was down for long has old files with a
 * gap after them, so only what no member has purged counts.
 */
static uint64_t wal_start(const struct status *s)
{
	uint64_t first = 0, purged = 0;

	for (const struct node_status *n = s->nodes; n < s->nodes + s->found->cluster.count; n++) {
		if (n->wal_first && (!first || n->wal_first < first))
			first = n->wal_first;
		purged = n->wal_purged > purged ? n->wal_purged : purged;
	}
	return first && purged > first ? purged : first;
}

void status_find_span(struct status *s, const struct catalog *catalog)
{
	struct backup_status *b = &s->backup;
	const uint64_t start = wal_start(s), timeline = s->found->cluster.id;

	if (!b->newest || b->newest->state != CATALOG_OK || b->replaced)
		return;
	for (const struct catalog_entry *e = b->newest; e < catalog->entries + catalog->count;
	     e++) {
		const struct metadata *m = &e->metadata;
		/* a restore by hand may keep the cluster's id, but its indexes begin again */
		if (b->base && m->cluster.id == timeline &&
		    m->raft_applied > b->base->metadata.raft_applied)
			break;
		if (start && e->state == CATALOG_OK && !m->degraded && m->cluster.id == timeline &&
		    m->raft_applied + 1 >= start)
			b->base = e;
	}
	if (b->base)
		return;
	const struct metadata *newest = &b->newest->metadata;
	if (!start) {
		b->no_base = "no member's WAL was read";
	} else if (newest->cluster.id != timeline) {
		b->no_base = "the newest snapshot is of another timeline, from before a restore or "
			     "rollback";
		b->out_of_reach = true;
	} else if (!newest->raft_applied || newest->degraded) {
		b->no_base = "the newest snapshot does not say where in the WAL it was taken";
	} else {
		b->no_base = "the nodes' WAL no longer reaches back to the newest snapshot";
		b->out_of_reach = true;
	}
}
