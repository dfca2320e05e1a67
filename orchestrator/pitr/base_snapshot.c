#include "pitr/base_snapshot.h"

struct base_candidates base_candidates_from(const struct catalog *catalog,
					    const struct catalog_entry *latest)
{
	return (struct base_candidates){ latest, catalog->entries + catalog->count,
					 latest->metadata.signer.ca != NULL };
}

static bool is_usable(struct base_candidates candidates, const struct catalog_entry *entry,
		      uint64_t timeline)
{
	return entry->state == CATALOG_OK && !entry->metadata.degraded &&
	       (entry->metadata.signer.ca || !candidates.must_be_signed) &&
	       (!timeline || entry->metadata.cluster.id == timeline);
}

/* takenAt is cut to the second, so the snapshot may have all of that second. */
bool base_snapshot_is_before(const struct metadata *metadata, struct recovery_target target)
{
	return target.kind == TARGET_LAST ||
	       (target.kind == TARGET_TIME ? (metadata->taken_at + 1) * 1000
					   : metadata->revision) <= target.value;
}

const struct catalog_entry *base_snapshot_choose(struct base_candidates candidates,
						 struct recovery_target target, uint64_t timeline)
{
	for (const struct catalog_entry *e = candidates.first; e != candidates.end; e++)
		if (is_usable(candidates, e, timeline) &&
		    base_snapshot_is_before(&e->metadata, target))
			return e;
	return NULL;
}

const struct catalog_entry *base_snapshot_oldest(struct base_candidates candidates,
						 uint64_t timeline)
{
	for (const struct catalog_entry *e = candidates.end; e != candidates.first; e--)
		if (is_usable(candidates, e - 1, timeline))
			return e - 1;
	return NULL;
}

size_t base_snapshots_for_revision(struct base_candidates candidates, uint64_t revision,
				   struct revision_base out[REVISION_BASES_MAX])
{
	size_t count = 0;

	for (const struct catalog_entry *e = candidates.first;
	     e != candidates.end && count < REVISION_BASES_MAX; e++) {
		const struct metadata *own = &e->metadata;
		if (!is_usable(candidates, e, 0) || own->revision > revision)
			continue;
		const struct base_candidates newer = { candidates.first, e,
						       candidates.must_be_signed };
		const struct catalog_entry *next = base_snapshot_oldest(newer, own->cluster.id);
		/* the members of one save differ a little, in any order */
		const bool is_last =
			!next || (next->metadata.revision < own->revision &&
				  !(own->set && text_same(own->set, next->metadata.set)));
		if (is_last || next->metadata.revision > revision)
			out[count++] =
				(struct revision_base){ e, !is_last || own->revision == revision };
	}
	return count;
}

uint64_t timeline_choose(struct base_candidates candidates,
			 const struct timeline_evidence *evidence, struct recovery_target target)
{
	const struct catalog_entry *newest = base_snapshot_choose(candidates, target, 0);
	const uint64_t limit_ms = target.kind == TARGET_TIME ? target.value : UINT64_MAX;
	struct sighting last = { 0 };

	if (target.kind == TARGET_LAST && evidence->present)
		return evidence->present;
	if (newest)
		last = (struct sighting){ newest->metadata.cluster.id,
					  newest->metadata.taken_at * 1000 };
	if (target.kind == TARGET_REVISION)
		return last.timeline;
	/* After a rollback no snapshot may show that the old timeline goes on, but its WAL does. */
	for (size_t i = 0; i < evidence->archive->count; i++) {
		const struct wal_segment *segment = &evidence->archive->segments[i];
		/* the target may lie within a large segment */
		const uint64_t at =
			segment->until * 1000 <= limit_ms ? segment->until : segment->since;
		const struct sighting seen = { segment->cluster_id, at * 1000 };
		/* a WAL without any snapshot may be that of another cluster in the same store */
		if (seen.ms > last.ms && seen.ms <= limit_ms &&
		    (seen.timeline == last.timeline ||
		     base_snapshot_oldest(candidates, seen.timeline)))
			last = seen;
	}
	return evidence->on_nodes.ms > last.ms ? evidence->on_nodes.timeline : last.timeline;
}
