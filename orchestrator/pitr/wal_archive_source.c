/* wal_archive_source() of wal_archive.h: reads a chain of segments as entries. */
#include "base/log.h"
#include "pitr/wal_archive.h"
#include "store/read_ahead.h"

#include <stdlib.h>

enum { PROGRESS_MS = 5000 };

struct chain_reader {
	struct wal_source source; /* must be first */
	const struct wal_archive *archive;
	struct wal_archive newer; /* our own listing, after a segment has gone; it borrows `wal` */
	const struct wal_segment *segments;
	size_t count, at; /* `at` is the next to look at */
	const char *ca;
	const struct decoder_settings *keys;

	uint64_t next; /* the index that is wanted */
	char last_hash
		[SHA256_TEXT]; /* of the last entry that was entered; "": none since the seek */
	const struct wal_segment *open; /* the one in `entries`; or NULL */
	char open_hash[SHA256_TEXT];    /* of its last entry */
	struct buf entries;
	size_t offset;

	struct read_ahead *ahead;
	size_t newest_ahead;  /* the segment that was added last */
	size_t fetched;       /* segments since the seek */
	uint64_t progress_ms; /* when the next line is due */
};

/*
 * Asks for the segments that will be read after number i.  The longer a read has gone on, the more
 * of them, so that a short one fetches little in vain.
 */
static void fetch_ahead(struct chain_reader *r, size_t i)
{
	char name[WAL_SEGMENT_NAME];

	if (!read_ahead_count(r->ahead))
		r->newest_ahead = i;
	for (size_t k = r->newest_ahead + 1;
	     k < r->count && read_ahead_count(r->ahead) < r->fetched; k++) {
		if (r->segments[k].last <= r->segments[r->newest_ahead].last)
			continue;
		wal_segment_name(&r->segments[k], name);
		if (!read_ahead_add(r->ahead, name, r->segments[k].size))
			return;
		r->newest_ahead = k;
	}
}

static void show_progress(struct chain_reader *r, size_t i)
{
	if (r->fetched && now_ms() < r->progress_ms)
		return;
	if (r->fetched && r->archive->shows_progress)
		log_progress("the WAL in the store is read up to %s: segment %zu of %zu",
			     TIME_TEXT(r->segments[i].since), i + 1, r->count);
	r->progress_ms = deadline_in(PROGRESS_MS);
}

static int open_segment(struct chain_reader *r, size_t i, struct err *err)
{
	scoped(buf) struct buf object = BUF_SECRET(WAL_SEGMENT_MAX);
	char name[WAL_SEGMENT_NAME];

	r->open = NULL;
	buf_release(&r->entries); /* or the room of a large one is wiped for each small one */
	wal_segment_name(&r->segments[i], name);
	show_progress(r, i);
	if (read_ahead_get(r->ahead, name, &object, err)) /* its error names the object */
		return -1;
	fetch_ahead(r, i);
	r->fetched++;
	if (wal_segment_open(&object, &r->segments[i], r->ca, r->keys, &r->entries, r->open_hash,
			     err))
		return err_in(err, "log/%s", name);
	r->open = &r->segments[i];
	return 0;
}

/* Opens a segment, and skips what is before the wanted entry.  The last of those must be ours. */
static int enter_segment(struct chain_reader *r, size_t i, struct err *err)
{
	const struct wal_segment *segment = &r->segments[i];
	char overlap[SHA256_TEXT] = "", name[WAL_SEGMENT_NAME];
	struct wal_entry entry = { 0 };
	size_t offset = 0;

	if (r->open != segment && open_segment(r, i, err))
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
	memcpy(r->last_hash, r->open_hash, SHA256_TEXT);
	r->offset = offset;
	return 0;
}

/*
 * Segments may overlap, so a bad one can have a good twin.  After -1, *failed is the last one
 * tried.  *err must be clear.
 */
static int next_listed(struct chain_reader *r, size_t *failed, struct err *err)
{
	for (size_t i = r->at; i < r->count; i++) {
		const struct wal_segment *segment = &r->segments[i];
		if (segment->last < r->next)
			continue;
		if (segment->first >= r->next && r->last_hash[0] && !err->code)
			err_set(err, ERR_CORRUPT,
				"a segment of the WAL is missing in the store, after entry %llu",
				(unsigned long long)r->next - 1);
		/* after a seek no entry is shared, so a twin need only begin as early */
		if (segment->first >= r->next && err->code &&
		    (r->last_hash[0] || segment->first > r->segments[*failed].first))
			break;
		if (!enter_segment(r, i, err)) {
			r->at = i + 1;
			return 1;
		}
		*failed = i;
		if (err->code != ERR_CORRUPT)
			break;
	}
	r->offset = SIZE_MAX;
	return err->code ? -1 : 0;
}

/*
 * Lists the store again, and goes over to that listing if this segment is gone and another covers
 * it.
 */
static bool find_replacement(struct chain_reader *r, struct wal_segment gone)
{
	const struct metadata base = { .cluster.id = gone.cluster_id, .taken_at = gone.chain };
	struct wal_archive newer = { .wal = r->archive->wal };
	const struct wal_segment *chain;
	bool is_listed = false, is_covered = false;

	wal_archive_list_again(&newer, NO_ERR);
	const size_t count = wal_archive_chain(&newer, &base, &chain);
	for (size_t i = 0; i < count; i++) {
		is_listed |= memcmp(&chain[i], &gone, sizeof(gone)) == 0;
		is_covered |= chain[i].chain == gone.chain && chain[i].first <= gone.first &&
			      chain[i].last >= gone.last;
	}
	if (is_listed || !is_covered) {
		free(newer.segments);
		return false;
	}
	free(r->newer.segments);
	r->newer = newer;
	r->segments = chain;
	r->count = count;
	r->at = 0;
	r->open = NULL;
	return true;
}

/* Small segments may be merged and removed while we read. */
static int next_segment(struct chain_reader *r, struct err *err)
{
	for (;;) {
		struct err why = ERR_INIT;
		size_t failed = 0;
		const int more = next_listed(r, &failed, &why);
		if (more >= 0)
			return more;
		if (why.code != ERR_STORE || why.cause == CAUSE_NO_ANSWER ||
		    !find_replacement(r, r->segments[failed])) {
			*err = why;
			return -1;
		}
	}
}

static int reader_next(struct wal_source *source, struct wal_entry *out, struct err *err)
{
	struct chain_reader *r = (struct chain_reader *)source;
	const int more = r->offset < r->entries.len ? 1 : next_segment(r, err);

	if (more != 1)
		return more;
	log_entry_next(&r->entries, &r->offset, out); /* wal_segment_open has checked them all */
	r->next = out->index + 1;
	return 1;
}

static void reader_seek(struct wal_source *source, uint64_t index)
{
	struct chain_reader *r = (struct chain_reader *)source;

	r->next = index;
	r->at = r->fetched = 0;
	r->last_hash[0] = '\0';
	r->offset = SIZE_MAX;
}

static void reader_free(struct wal_source *source)
{
	struct chain_reader *r = (struct chain_reader *)source;

	read_ahead_free(r->ahead);
	buf_release(&r->entries);
	free(r->newer.segments);
	free(r);
}

struct wal_source *wal_archive_source(const struct wal_archive *archive,
				      const struct metadata *base,
				      const struct decoder_settings *keys)
{
	struct chain_reader *r = mem_alloc(sizeof(*r));
	const struct wal_segment *chain;
	const size_t count = wal_archive_chain(archive, base, &chain);
	uint64_t until = 0;

	*r = (struct chain_reader){ .source = { "the store", reader_seek, reader_next,
						reader_free },
				    .archive = archive,
				    .segments = chain,
				    .ca = base->signer.ca,
				    .keys = keys,
				    .entries = BUF_SECRET(WAL_SEGMENT_MAX),
				    .ahead = read_ahead_new(archive->wal) };
	for (size_t i = 0; i < count; i++)
		until = chain[i].until > until ? chain[i].until : until;
	/* A restore by hand may keep the cluster's id, and use the same indexes again. */
	r->count = until + CLOCK_SKEW_MAX < wal_archive_base_time(base) ? 0 : count;
	return &r->source;
}
