#include "pitr/wal_archive.h"

#include <stdlib.h>

struct store *wal_archive_open(struct store *store, struct err *err)
{
	return store_open_below(store, "log", err);
}

static int add_segment(void *arg, const struct store_object *object, struct err *err)
{
	struct wal_archive *archive = arg;
	struct wal_segment segment;

	(void)err;
	if (!wal_segment_parse_name(object->name, &segment))
		return 0;
	if (!(archive->count & (archive->count - 1))) /* 0, or a power of two: it is full */
		archive->segments =
			mem_grow(archive->segments, (2 * archive->count + 1) * sizeof(segment));
	segment.size = object->size;
	archive->segments[archive->count++] = segment;
	return 0;
}

static int by_place(const void *a, const void *b)
{
	const struct wal_segment *x = a, *y = b;
	const uint64_t one[] = { x->cluster_id, x->chain, x->first, ~x->last },
		       other[] = { y->cluster_id, y->chain, y->first, ~y->last };

	for (size_t i = 0; i < 4; i++)
		if (one[i] != other[i])
			return one[i] < other[i] ? -1 : 1;
	return 0;
}

int wal_archive_list_again(struct wal_archive *archive, struct err *err)
{
	archive->count = 0;
	if (store_list(archive->wal, "", add_segment, archive, err)) {
		archive->count = 0;
		if (err->cause != CAUSE_MISSING)
			return err_in(err, "cannot list the WAL");
		*err = ERR_INIT;
	}
	if (archive->count)
		qsort(archive->segments, archive->count, sizeof(*archive->segments), by_place);
	return 0;
}

int wal_archive_list(struct store *store, struct wal_archive *out, struct err *err)
{
	*out = (struct wal_archive){ .wal = wal_archive_open(store, err) };
	return out->wal ? wal_archive_list_again(out, err) : -1;
}

void wal_archive_release(struct wal_archive *archive)
{
	store_close(archive->wal);
	free(archive->segments);
	*archive = (struct wal_archive){ .count = 0 };
}

size_t wal_archive_chain(const struct wal_archive *archive, const struct metadata *base,
			 const struct wal_segment **first)
{
	size_t count = 0;

	*first = NULL;
	for (size_t i = 0; i < archive->count; i++) {
		const struct wal_segment *segment = &archive->segments[i];
		if (segment->cluster_id != base->cluster.id || segment->chain > base->taken_at)
			continue;
		if (!*first || (*first)->chain != segment->chain) {
			*first = segment;
			count = 0;
		}
		count++;
	}
	return count;
}

uint64_t wal_archive_base_time(const struct metadata *base)
{
	const uint64_t took = base->took_ms / 1000;

	return base->taken_at > took ? base->taken_at - took : 0;
}

bool wal_archive_span(const struct wal_archive *archive, const struct metadata *base,
		      struct wal_span *out)
{
	const struct wal_segment *segment;
	size_t left = wal_archive_chain(archive, base, &segment);

	for (; left && segment->until < wal_archive_base_time(base); left--)
		segment++;
	if (!left)
		return false;
	*out = (struct wal_span){ .segments = segment, .until = base->taken_at };
	uint64_t reached = segment->since <= base->taken_at ? segment->first : 0;
	for (; out->count < left && segment->first <= reached; segment++, out->count++) {
		reached = segment->last > reached ? segment->last : reached;
		out->until = segment->until > out->until ? segment->until : out->until;
	}
	out->broken = out->count < left;
	return true;
}

uint64_t wal_archive_end(const struct wal_archive *archive, uint64_t timeline)
{
	uint64_t end = 0;

	for (size_t i = 0; i < archive->count; i++)
		if (archive->segments[i].cluster_id == timeline && archive->segments[i].until > end)
			end = archive->segments[i].until;
	return end;
}

struct wal_range wal_archive_range(const struct wal_archive *archive, uint64_t timeline,
				   uint64_t since, uint64_t until)
{
	struct wal_range range = { 0 };
	const uint64_t end = wal_archive_end(archive, timeline);

	for (size_t i = 0; i < archive->count; i++) {
		const struct wal_segment *segment = &archive->segments[i];
		if (segment->cluster_id != timeline || segment->since > until ||
		    segment->until < (since < end ? since : end))
			continue;
		if (!range.last || segment->first < range.first)
			range.first = segment->first;
		if (segment->last > range.last)
			range.last = segment->last;
	}
	return range;
}

int wal_archive_mark(struct store *store, struct catalog *catalog, struct err *err)
{
	scoped(wal_archive) struct wal_archive archive = { .count = 0 };
	const struct wal_segment **ends =
		arena_alloc(catalog->arena, (catalog->count + 1) * sizeof(void *));

	if (wal_archive_list(store, &archive, err))
		return -1;
	for (size_t i = catalog->count; i--;) { /* the oldest first */
		struct catalog_entry *entry = &catalog->entries[i];
		struct wal_span span;
		if (entry->state != CATALOG_OK || entry->metadata.degraded ||
		    !wal_archive_span(&archive, &entry->metadata, &span))
			continue;
		ends[i] = span.count ? span.segments + span.count : NULL;
		entry->wal_since = entry->metadata.taken_at;
		entry->wal_until = span.until;
		entry->wal_broken = span.broken;
		for (size_t k = i + 1; ends[i] && k < catalog->count; k++)
			if (ends[k] == ends[i])
				entry->wal_since = catalog->entries[k].wal_since;
	}
	return 0;
}
