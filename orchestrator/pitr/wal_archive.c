#include "pitr/wal_archive.h"

#include <stdlib.h>

enum { SEGMENTS_MAX = 2000000 }; /* half a year, if something changes all the time */

struct store *wal_archive_open(struct store *store, struct err *err)
{
	return store_open_below(store, "log", err);
}

static int add_segment(void *arg, const struct store_object *object, struct err *err)
{
	struct wal_archive *archive = arg;
	struct wal_segment segment;

	if (!wal_segment_parse_name(object->name, &segment))
		return 0;
	if (archive->count == SEGMENTS_MAX)
		return err_set(err, ERR_STORE, "the WAL has more than %d segments", SEGMENTS_MAX);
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
	const uint64_t one[] = { x->cluster_id, x->chain, x->first, x->last },
		       other[] = { y->cluster_id, y->chain, y->first, y->last };

	for (size_t i = 0; i < 4; i++)
		if (one[i] != other[i])
			return one[i] < other[i] ? -1 : 1;
	return 0;
}

int wal_archive_list(struct store *store, struct wal_archive *out, struct err *err)
{
	*out = (struct wal_archive){ .wal = wal_archive_open(store, err) };
	if (!out->wal)
		return -1;
	if (store_list(out->wal, "", add_segment, out, err)) {
		out->count = 0;
		if (err->cause != CAUSE_MISSING)
			return err_in(err, "cannot list the WAL");
		*err = ERR_INIT;
	}
	if (out->count)
		qsort(out->segments, out->count, sizeof(*out->segments), by_place);
	return 0;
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

/* A snapshot has the state of when it began. */
static uint64_t began_at(const struct metadata *base)
{
	const uint64_t took = base->took_ms / 1000;

	return base->taken_at > took ? base->taken_at - took : 0;
}

bool wal_archive_span(const struct wal_archive *archive, const struct metadata *base,
		      struct wal_span *out)
{
	const struct wal_segment *segment;
	size_t left = wal_archive_chain(archive, base, &segment);

	for (; left && segment->until < began_at(base); left--)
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

struct log_reader {
	struct wal_source source; /* must be first */
	struct store *wal;
	const struct wal_segment *segments;
	size_t count, at; /* `at` is the next to look at */
	const char *ca;
	const struct decoder_settings *keys;
	uint64_t next;               /* the index that is wanted */
	char last_hash[SHA256_TEXT]; /* of the last entry in `entries`; "": none since the seek */
	struct buf entries;
	size_t offset;
};

/* Reads a segment, and skips what is before the wanted entry.  The last of those must be ours. */
static int enter_segment(struct log_reader *r, const struct wal_segment *segment, struct err *err)
{
	char last_hash[SHA256_TEXT], overlap[SHA256_TEXT] = "", name[WAL_SEGMENT_NAME];
	struct wal_entry entry = { 0 };
	size_t offset = 0;

	if (wal_segment_get(r->wal, segment, r->ca, r->keys, &r->entries, last_hash, err))
		return -1;
	for (uint64_t index = segment->first; index < r->next; index++)
		log_entry_next(&r->entries, &offset, &entry);
	if (r->last_hash[0])
		log_entry_hash(&entry, overlap);
	if (!text_same(overlap, r->last_hash)) {
		wal_segment_name(segment, name);
		return err_set(err, ERR_CORRUPT,
			       "log/%s is of another timeline: its entry %llu differs from that "
			       "of the segment before",
			       name, (unsigned long long)entry.index);
	}
	memcpy(r->last_hash, last_hash, sizeof(last_hash));
	r->offset = offset;
	return 0;
}

/* Two processes may have shipped the same entries, so a bad segment can have a good twin. */
static int next_segment(struct log_reader *r, struct err *err)
{
	struct err bad = ERR_INIT;

	for (size_t i = r->at; i < r->count; i++) {
		const struct wal_segment *segment = &r->segments[i];
		if (segment->last < r->next)
			continue;
		if (segment->first >= r->next && r->last_hash[0] && !bad.code)
			err_set(&bad, ERR_CORRUPT,
				"a segment of the WAL is missing in the store, after entry %llu",
				(unsigned long long)r->next - 1);
		if (segment->first >= r->next && bad.code)
			break;
		if (!enter_segment(r, segment, &bad)) {
			r->at = i + 1;
			return 1;
		}
		if (bad.code != ERR_CORRUPT)
			break;
	}
	buf_clear(&r->entries);
	if (!bad.code)
		return 0;
	*err = bad;
	return -1;
}

static int reader_next(struct wal_source *source, struct wal_entry *out, struct err *err)
{
	struct log_reader *r = (struct log_reader *)source;
	const int more = r->offset < r->entries.len ? 1 : next_segment(r, err);

	if (more != 1)
		return more;
	log_entry_next(&r->entries, &r->offset, out); /* wal_segment_get has checked them all */
	r->next = out->index + 1;
	return 1;
}

static void reader_seek(struct wal_source *source, uint64_t index)
{
	struct log_reader *r = (struct log_reader *)source;

	r->next = index;
	r->at = 0;
	r->last_hash[0] = '\0';
	buf_clear(&r->entries);
}

static void reader_free(struct wal_source *source)
{
	buf_release(&((struct log_reader *)source)->entries);
	free(source);
}

struct wal_source *wal_archive_source(const struct wal_archive *archive,
				      const struct metadata *base,
				      const struct decoder_settings *keys)
{
	struct log_reader *r = mem_alloc(sizeof(*r));
	uint64_t until = 0;

	*r = (struct log_reader){ .source = { "the store", reader_seek, reader_next, reader_free },
				  .wal = archive->wal,
				  .ca = base->signer.ca,
				  .keys = keys,
				  .entries = BUF_SECRET(WAL_SEGMENT_MAX) };
	r->count = wal_archive_chain(archive, base, &r->segments);
	for (size_t i = 0; i < r->count; i++)
		until = r->segments[i].until > until ? r->segments[i].until : until;
	/* A restore by hand may keep the cluster's id, and use the same indexes again. */
	if (until + CLOCK_SKEW_MAX < began_at(base))
		r->count = 0;
	return &r->source;
}
