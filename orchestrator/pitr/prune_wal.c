#include "pitr/prune_wal.h"

#include <stdio.h>

/* The oldest recovery point that is kept.  Months and years count as long ones. */
static uint64_t oldest_point(const struct catalog *catalog, const struct retention_span *keep)
{
	const uint64_t days = keep->years * 366ull + keep->months * 31ull + keep->days,
		       seconds = (days * 24 + keep->hours) * 3600;

	for (size_t i = 0; i < catalog->count; i++) {
		const uint64_t newest = catalog->entries[i].metadata.taken_at;
		if (!catalog->entries[i].dated_in_future)
			return newest > seconds ? newest - seconds : 0;
	}
	return 0;
}

/*
 * Whether the snapshot is the base of a point in time from `oldest` on.  That ends where the WAL does, or
 * at the next base in its chain.
 */
static bool is_needed(const struct wal_archive *archive, const struct catalog *catalog, size_t i,
		      uint64_t oldest)
{
	const struct metadata *base = &catalog->entries[i].metadata;
	struct wal_span span, other;

	if (base->degraded || !wal_archive_span(archive, base, &span) || span.until < oldest)
		return false;
	for (size_t k = 0; k < i; k++) {
		const struct metadata *later = &catalog->entries[k].metadata;
		if (later->taken_at <= oldest && !later->degraded &&
		    wal_archive_span(archive, later, &other) &&
		    other.segments + other.count == span.segments + span.count)
			return false;
	}
	return true;
}

void prune_wal_keep_bases(const struct wal_archive *archive, const struct catalog *catalog,
			  const struct retention_span *keep, struct retention_verdict *verdicts)
{
	const uint64_t oldest = oldest_point(catalog, keep);
	const struct wal_segment **ends =
		arena_alloc(catalog->arena, (catalog->count + 1) * sizeof(void *));

	for (size_t i = catalog->count; i--;) { /* of those with the same WAL, only the oldest */
		struct wal_span span;
		bool is_first = true;
		if (!is_needed(archive, catalog, i, oldest) ||
		    !wal_archive_span(archive, &catalog->entries[i].metadata, &span))
			continue;
		ends[i] = span.segments + span.count;
		for (size_t k = i + 1; k < catalog->count; k++)
			is_first &= ends[k] != ends[i];
		if (!is_first)
			continue;
		const size_t len = strlen(verdicts[i].reasons);
		snprintf(verdicts[i].reasons + len, RETENTION_REASONS - len, "%sbase of the WAL",
			 len ? ", " : "");
		verdicts[i].keep = true;
	}
}

size_t prune_wal_decide(const struct wal_archive *archive, const struct catalog *catalog,
			const struct retention_span *keep, const struct retention_verdict *verdicts,
			bool goes[])
{
	const uint64_t oldest = keep ? oldest_point(catalog, keep) : 0;
	size_t going = 0;

	for (int stays = 0; stays < 2; stays++) {
		for (size_t i = 0; i < catalog->count; i++) {
			const struct metadata *base = &catalog->entries[i].metadata;
			const struct wal_segment *segment;
			size_t count = wal_archive_chain(archive, base, &segment);
			if (stays && (!verdicts[i].keep ||
				      (keep && !is_needed(archive, catalog, i, oldest))))
				continue;
			/* The WAL is checked against the entries just before its base. */
			for (; count; count--, segment++)
				if (!stays ||
				    segment->until + CLOCK_SKEW_MAX + base->took_ms / 1000 >=
					    base->taken_at)
					goes[segment - archive->segments] = !stays;
		}
	}
	for (size_t i = 0; i < archive->count; i++)
		going += goes[i];
	return going;
}

int prune_wal_remove(const struct wal_archive *archive, const bool goes[], struct err *err)
{
	char name[WAL_SEGMENT_NAME];

	for (size_t i = 0; i < archive->count; i++) {
		wal_segment_name(&archive->segments[i], name);
		if (goes[i] && store_remove(archive->wal, name, err))
			return err_in(err, "log/%s", name);
	}
	return 0;
}
