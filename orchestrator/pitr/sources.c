#include "pitr/sources.h"

#include "pitr/cluster_wal.h"
#include "store/clusters.h"
#include "store/latest_snapshot.h"
#include "wal/lease_clock.h"

int sources_list_snapshots(struct sources *s, uint64_t timeline, struct err *err)
{
	const struct store_options *options = s->settings->store;
	scoped(store) struct store *store = NULL;
	struct catalog *catalog = &s->catalog;
	struct metadata own = { .cluster.id = 0 };
	size_t kept = 0;

	if (store_options_open(options, options->from, -1, &store, err) ||
	    catalog_read(store, catalog, err))
		return -1;
	for (size_t i = 0; timeline && i < catalog->count; i++)
		if (catalog->entries[i].metadata.cluster.id == timeline)
			own = catalog->entries[i].metadata;
	for (size_t i = 0; i < catalog->count; i++)
		if (!own.cluster.id || (catalog->entries[i].state != CATALOG_UNREAD &&
					!clusters_differ(&own, &catalog->entries[i].metadata)))
			catalog->entries[kept++] = catalog->entries[i];
	catalog->count = kept;
	s->catalog_is_read = true;
	/* "latest" sees all snapshots: those after the target also tell which are to be trusted */
	const struct catalog_entry *latest = latest_snapshot_choose(
		catalog, options->from, own.cluster.id ? NULL : options->cluster_name,
		s->settings->ignores_signature, err);
	if (!latest)
		return -1;
	s->candidates = base_candidates_from(catalog, latest);
	return 0;
}

int sources_list_archive(struct sources *s, const struct snapshot *beside, struct err *err)
{
	const char *url = s->settings->store->from;
	scoped(store) struct store *store = NULL;

	if (beside && (!url || strstr(beside->location, "://")))
		url = beside->location;
	if (store_options_open(s->settings->store, url, -1, &store, err) ||
	    wal_archive_list(store, &s->archive, err))
		return err_in(err, "%s", url);
	s->archive.shows_progress = !s->settings->quiet;
	return 0;
}

void sources_open_nodes(struct sources *s, const struct discovery *cluster)
{
	s->wal = cluster_wal_open(cluster);
	s->key_prefix = cluster ? discover_key_prefix(cluster) : OBJECT_PREFIX_DEFAULT;
}

/* The last time in the nodes' WAL of a timeline that is not after limit_ms; 0: there is none. */
static uint64_t last_seen(struct sources *s, uint64_t timeline, uint64_t limit_ms)
{
	struct lease_clock clock = { .prefix = s->key_prefix,
				     .behind_ms = wal_joined_clocks(s->wal)->behind_ms };
	struct err ignored = ERR_INIT; /* whoever goes on in that timeline meets the same error */
	struct wal_entry entry;
	uint64_t seen_ms = 0;

	wal_joined_choose(s->wal, timeline);
	for (;;) {
		const int got = wal_joined_next(s->wal, &entry, &ignored);
		if (got < 0 || (!got && !wal_joined_end(s->wal)->resumes))
			return seen_ms;
		if (!got)
			wal_joined_seek(s->wal, wal_joined_end(s->wal)->resumes);
		else if (lease_clock_read(&clock, &entry) && clock.now_ms <= limit_ms &&
			 clock.now_ms > seen_ms)
			seen_ms = clock.now_ms;
	}
}

uint64_t sources_choose_timeline(struct sources *s, struct recovery_target target, uint64_t present)
{
	struct timeline_evidence evidence = { &s->archive, present, { 0 } };
	const uint64_t by_store = timeline_choose(s->candidates, &evidence, target);
	uint64_t ids[WAL_SOURCES_MAX];
	const size_t count = wal_joined_timelines(s->wal, ids);

	if (target.kind != TARGET_TIME || (count == 1 && ids[0] == by_store))
		return by_store;
	for (size_t i = 0; i < count; i++) {
		const struct sighting seen = { ids[i], last_seen(s, ids[i], target.value) };
		if (seen.ms > evidence.on_nodes.ms)
			evidence.on_nodes = seen;
	}
	const uint64_t chosen = timeline_choose(s->candidates, &evidence, target);
	return chosen ? chosen : present;
}

/*
 * Two archivers that start together each begin a chain, and the one that began first may be the one
 * that goes on.  An earlier chain that had ended before the snapshot's own began does not count: a
 * restore by hand may lie between them.
 */
static bool outlasts_span(const struct wal_segment *segment, const struct metadata *base,
			  uint64_t own_chain, uint64_t reached)
{
	return segment->chain < own_chain && segment->until > own_chain &&
	       segment->until >= wal_archive_base_time(base) && segment->last > reached;
}

/* The last entry that the snapshot's own chain reaches without a hole; 0: it has none after it. */
static uint64_t span_end(const struct wal_archive *archive, const struct metadata *base)
{
	struct wal_span span = { .count = 0 };
	uint64_t end = 0;

	wal_archive_span(archive, base, &span);
	for (size_t i = 0; i < span.count; i++)
		end = span.segments[i].last > end ? span.segments[i].last : end;
	return end;
}

void sources_use_archive(struct sources *s, const struct metadata *base)
{
	const struct wal_segment *own;
	const uint64_t own_chain = wal_archive_chain(&s->archive, base, &own) ? own->chain : 0;
	const uint64_t reached = span_end(&s->archive, base);
	struct metadata other = *base;

	s->keys = (struct decoder_settings){ &s->settings->keys->identities,
					     &s->settings->keys->passphrase, MEMORY_MAX };
	wal_joined_drop_stores(s->wal);
	other.took_ms = 0;
	/* the source that is added last is read first */
	for (size_t i = s->archive.count; i--;) {
		const struct wal_segment *segment = &s->archive.segments[i];
		if (segment->cluster_id != base->cluster.id || segment->chain == other.taken_at ||
		    (segment->chain <= base->taken_at &&
		     !outlasts_span(segment, base, own_chain, reached)))
			continue;
		other.taken_at = segment->chain;
		wal_joined_add(s->wal, wal_archive_source(&s->archive, &other, &s->keys),
			       base->cluster.id);
	}
	if (s->archive.count)
		wal_joined_add(s->wal, wal_archive_source(&s->archive, base, &s->keys),
			       base->cluster.id);
}

struct wal_range sources_near_target(const struct wal_archive *archive, uint64_t timeline,
				     const struct etcd_db_info *base, struct recovery_target target,
				     bool is_live)
{
	enum { NEAR_S = 11 * 60 }; /* `archive` takes a checkpoint every ten minutes */
	uint64_t at = wal_archive_end(archive, timeline), until = UINT64_MAX;

	if (target.kind == TARGET_LAST && is_live)
		return wal_archive_range(archive, timeline, at, until);
	if (target.kind == TARGET_TIME) {
		until = target.value / 1000 + NEAR_S;
		at = target.value / 1000 < at ? target.value / 1000 : at;
	}
	if (target.kind == TARGET_REVISION) { /* an entry makes one revision at most */
		const uint64_t least = base->consistent_index + target.value - base->revision;
		for (size_t i = 0; i < archive->count; i++) {
			const struct wal_segment *segment = &archive->segments[i];
			if (segment->cluster_id == timeline && segment->last >= least &&
			    segment->since < at)
				at = segment->since;
		}
	}
	return wal_archive_range(archive, timeline, at > NEAR_S ? at - NEAR_S : 0, until);
}

bool sources_may_continue(const struct sources *s, const struct metadata *base)
{
	uint64_t ids[WAL_SOURCES_MAX];
	bool found = false;

	for (size_t i = wal_joined_timelines(s->wal, ids); i--;)
		found |= ids[i] == base->cluster.id;
	for (size_t i = 0; i < s->archive.count; i++)
		found |= s->archive.segments[i].cluster_id == base->cluster.id;
	return found;
}

const char *sources_revision_suffix(const struct sources *s, const struct snapshot *base,
				    struct arena *arena)
{
	struct revision_base bases[REVISION_BASES_MAX];

	return base_snapshots_for_revision(s->candidates, UINT64_MAX, bases) > 1
		       ? arena_printf(arena, "@%s", base->name)
		       : "";
}

void sources_release(struct sources *s)
{
	wal_joined_free(s->wal);
	wal_archive_release(&s->archive);
	catalog_release(&s->catalog);
}
