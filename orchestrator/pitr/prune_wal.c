#include "pitr/prune_wal.h"

#include "base/log.h"

#include <stdio.h>

/* Months and years count as long ones. */
static uint64_t span_seconds(const struct retention_span *keep)
{
	const uint64_t days = keep->years * 366ull + keep->months * 31ull + keep->days;

	return (days * 24 + keep->hours) * 3600;
}

/* The oldest recovery point that is kept. */
static uint64_t oldest_point(const struct catalog *catalog, const struct retention_span *keep)
{
	const uint64_t seconds = span_seconds(keep);

	for (size_t i = 0; i < catalog->count; i++) {
		const uint64_t newest = catalog->entries[i].metadata.taken_at;
		if (!catalog->entries[i].dated_in_future)
			return newest > seconds ? newest - seconds : 0;
	}
	return 0;
}

/*
 * Whether the snapshot is the base of a point in time from `oldest` on.  That ends where the WAL
 * does, or at the next base in its chain.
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

/*
 * Of those with the same WAL, the oldest would be enough for now.  But it can go, and its WAL with
 * it, only when a later one has become as old.  So one stays for each quarter of the span.
 */
void prune_wal_keep_bases(const struct wal_archive *archive, const struct catalog *catalog,
			  const struct retention_span *keep, struct retention_verdict *verdicts)
{
	const uint64_t oldest = oldest_point(catalog, keep), apart = span_seconds(keep) / 4;
	const struct wal_segment **ends =
		arena_alloc(catalog->arena, (catalog->count + 1) * sizeof(void *));

	for (size_t i = catalog->count; i--;) { /* the oldest first */
		struct wal_span span;
		bool is_near = false;
		if (!is_needed(archive, catalog, i, oldest) ||
		    !wal_archive_span(archive, &catalog->entries[i].metadata, &span))
			continue;
		for (size_t k = i + 1; k < catalog->count; k++)
			is_near |= ends[k] == span.segments + span.count &&
				   catalog->entries[i].metadata.taken_at <
					   catalog->entries[k].metadata.taken_at + apart;
		if (is_near)
			continue;
		ends[i] = span.segments + span.count;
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

size_t prune_wal_keep_unread(const struct wal_archive *archive, const struct catalog *catalog,
			     const struct retention_span *keep, uint64_t taken_at, bool goes[])
{
	const uint64_t oldest = keep ? oldest_point(catalog, keep) : 0;
	size_t kept = 0;

	for (size_t i = 0; i < catalog->count; i++) {
		const struct metadata *later = &catalog->entries[i].metadata;
		if (!later->degraded && later->taken_at > taken_at && later->taken_at <= oldest)
			return 0;
	}
	for (size_t i = 0; i < archive->count; i++) {
		if (archive->segments[i].until + CLOCK_SKEW_MAX < taken_at)
			continue;
		kept += goes[i];
		goes[i] = false;
	}
	return kept;
}

/* Its times count, too: they tell which snapshots a segment goes on from. */
static bool covers(const struct wal_segment *large, const struct wal_segment *small)
{
	return large->cluster_id == small->cluster_id && large->chain == small->chain &&
	       large->first <= small->first && large->last >= small->last &&
	       large->since <= small->since && large->until >= small->until;
}

static bool is_intact(const struct wal_archive *archive, const struct wal_segment *large,
		      const char *ca)
{
	struct err why = ERR_INIT;
	char hash[SHA256_TEXT];

	if (!wal_segment_get(archive->wal, large, ca, NULL, NULL, hash, &why))
		return true;
	log_warning("%s; the small segments that it covers stay", why.text);
	return false;
}

size_t prune_wal_find_merged(const struct wal_archive *archive, uint64_t timeline, const char *ca,
			     uint64_t now, bool goes[])
{
	const struct wal_segment *segments = archive->segments;
	size_t going = 0;

	for (size_t i = 0, end; i < archive->count; i = end) {
		size_t staying = 0;
		for (end = i + 1; end < archive->count && covers(&segments[i], &segments[end]);
		     end++)
			staying += !goes[end];
		if (!staying || goes[i] || segments[i].cluster_id != timeline ||
		    segments[i].until + PRUNE_WAL_GRACE_S > now ||
		    !is_intact(archive, &segments[i], ca))
			continue;
		memset(goes + i + 1, true, end - i - 1);
		going += staying;
	}
	return going;
}

size_t prune_wal_find_all_merged(const struct wal_archive *archive, const struct catalog *catalog,
				 bool goes[])
{
	size_t going = 0;

	for (size_t i = 0; i < catalog->count; i++) {
		const struct metadata *own = &catalog->entries[i].metadata;
		size_t newest = 0;
		while (catalog->entries[newest].metadata.cluster.id != own->cluster.id)
			newest++;
		if (newest == i)
			going += prune_wal_find_merged(archive, own->cluster.id, own->signer.ca,
						       now_unix(), goes);
	}
	return going;
}

ssize_t prune_wal_remove(const struct wal_archive *archive, bool goes[], size_t max,
			 struct err *err)
{
	scoped(mem) char *texts = mem_alloc((size_t)STORE_BATCH_MAX * WAL_SEGMENT_NAME);
	const char *names[STORE_BATCH_MAX];
	size_t removed = 0;

	for (size_t i = 0; i < archive->count && removed < max;) {
		size_t count = 0;
		for (; i < archive->count && count < STORE_BATCH_MAX && removed + count < max;
		     i++) {
			char *name = texts + count * WAL_SEGMENT_NAME;
			if (!goes[i])
				continue;
			wal_segment_name(&archive->segments[i], name);
			names[count++] = name;
			goes[i] = false;
		}
		if (store_remove_all(archive->wal, names, count, err))
			return err_in(err, "cannot remove segments of the WAL");
		removed += count;
	}
	return (ssize_t)removed;
}
