#include "pitr/prune_wal.h"

#include <stdio.h>

/* The oldest moment that is kept.  Months and years count as long ones. */
static uint64_t oldest_moment(const struct catalog *catalog, const struct retention_span *keep)
{
	const uint64_t days = keep->years * 366ull + keep->months * 31ull + keep->days,
		       seconds = (days * 24 + keep->hours) * 3600;

	for (size_t i = 0; i < catalog->count; i++) {
		const uint64_t newest = catalog->entries[i].recipe.taken_at;
		if (!catalog->entries[i].dated_in_future)
			return newest > seconds ? newest - seconds : 0;
	}
	return 0;
}

/*
 * Whether the snapshot is the base of a moment from `oldest` on.  That ends where the log does, or
 * at the next base in its series.
 */
static bool is_needed(const struct log_archive *archive, const struct catalog *catalog, size_t i,
		      uint64_t oldest)
{
	const struct recipe *base = &catalog->entries[i].recipe;
	struct log_span span, other;

	if (base->degraded || !log_archive_span(archive, base, &span) || span.until < oldest)
		return false;
	for (size_t k = 0; k < i; k++) {
		const struct recipe *later = &catalog->entries[k].recipe;
		if (later->taken_at <= oldest && !later->degraded &&
		    log_archive_span(archive, later, &other) &&
		    other.pieces + other.count == span.pieces + span.count)
			return false;
	}
	return true;
}

void prune_log_keep_bases(const struct log_archive *archive, const struct catalog *catalog,
			  const struct retention_span *keep, struct retention_verdict *verdicts)
{
	const uint64_t oldest = oldest_moment(catalog, keep);
	const struct log_piece **ends =
		arena_alloc(catalog->arena, (catalog->count + 1) * sizeof(void *));

	for (size_t i = catalog->count; i--;) { /* of those with the same log, only the oldest */
		struct log_span span;
		bool is_first = true;
		if (!is_needed(archive, catalog, i, oldest) ||
		    !log_archive_span(archive, &catalog->entries[i].recipe, &span))
			continue;
		ends[i] = span.pieces + span.count;
		for (size_t k = i + 1; k < catalog->count; k++)
			is_first &= ends[k] != ends[i];
		if (!is_first)
			continue;
		const size_t len = strlen(verdicts[i].reasons);
		snprintf(verdicts[i].reasons + len, RETENTION_REASONS - len, "%sbase of the log",
			 len ? ", " : "");
		verdicts[i].keep = true;
	}
}

size_t prune_log_decide(const struct log_archive *archive, const struct catalog *catalog,
			const struct retention_span *keep, const struct retention_verdict *verdicts,
			bool goes[])
{
	const uint64_t oldest = keep ? oldest_moment(catalog, keep) : 0;
	size_t going = 0;

	for (int stays = 0; stays < 2; stays++) {
		for (size_t i = 0; i < catalog->count; i++) {
			const struct recipe *base = &catalog->entries[i].recipe;
			const struct log_piece *piece;
			size_t count = log_archive_series(archive, base, &piece);
			if (stays && (!verdicts[i].keep ||
				      (keep && !is_needed(archive, catalog, i, oldest))))
				continue;
			/* The log is checked against the entries just before its base. */
			for (; count; count--, piece++)
				if (!stays ||
				    piece->until + CLOCK_SKEW_MAX + base->took_ms / 1000 >=
					    base->taken_at)
					goes[piece - archive->pieces] = !stays;
		}
	}
	for (size_t i = 0; i < archive->count; i++)
		going += goes[i];
	return going;
}

int prune_log_remove(const struct log_archive *archive, const bool goes[], struct err *err)
{
	char name[LOG_PIECE_NAME];

	for (size_t i = 0; i < archive->count; i++) {
		log_piece_name(&archive->pieces[i], name);
		if (goes[i] && store_remove(archive->log, name, err))
			return err_in(err, "log/%s", name);
	}
	return 0;
}
