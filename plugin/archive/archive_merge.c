/*
 * Small segments get a change into the store within seconds, but a day has 14,400 of them.  We have
 * no key to read them back, so we keep their entries, and store those once more as one segment.
 * The small ones are removed only after that one was read back, so a process may die at any point.
 *
 * A large segment must not span a time in which another timeline served, because its name is taken
 * as evidence of when this one did (timeline_choose).
 */
#include "plugin/archive/archive.h"

#include "pitr/prune_wal.h"

#include <stdlib.h>

enum {
	LARGE_S = 3600,
	LARGE_BYTES = 7 * 1000 * 1000, /* with one more small segment it fits into 8 MiB */
	SMALL_S = 10 * 60, /* no small segment spans more, unless shipping had stopped */
	WORTH_PARTS = 8,
	TIDY_S = 15 * 60,
	REFUSED_S = 24 * 3600,
	REMOVED_AT_ONCE = 50, /* over SFTP each takes a round trip, and shipping waits meanwhile */
};

static void forget_parts(struct merger *m)
{
	buf_release(&m->entries);
	m->parts = 0;
}

static void forget_listing(struct merger *m)
{
	free(m->listed.segments); /* its store is the follower's */
	free(m->goes);
	m->listed = (struct wal_archive){ .count = 0 };
	m->goes = NULL;
}

void merger_release(struct merger *merger)
{
	forget_parts(merger);
	forget_listing(merger);
}

/* `part` begins with the entry that the one before ends with. */
static void add_part(struct merger *m, const struct wal_segment *part, const struct buf *entries)
{
	struct wal_entry shared;
	size_t offset = 0;

	if (m->parts++) {
		log_entry_next(entries, &offset, &shared);
	} else {
		m->large = *part;
		m->entries = (struct buf)BUF_SECRET(WAL_SEGMENT_MAX);
	}
	m->large.last = part->last;
	m->large.until = part->until;
	if (buf_add(&m->entries, entries->data + offset, entries->len - offset))
		forget_parts(m);
}

static void store_large(struct follower *f, size_t least_parts)
{
	struct merger *m = &f->merger;
	struct err why = ERR_INIT;

	if (m->parts >= least_parts &&
	    wal_segment_put(f->wal, &m->large, &m->entries, &f->archive->target->encoder, f->signer,
			    &why) &&
	    why.code != ERR_CANCELLED)
		print_warning("%zu small segments are not merged: %s", m->parts, why.text);
	forget_parts(m);
}

static void remove_merged(struct follower *f)
{
	struct merger *m = &f->merger;
	const uint64_t now = f->segment.until;
	struct err why = ERR_INIT;

	if (!m->goes && now >= m->tidy_at) {
		m->tidy_at = now + TIDY_S;
		m->listed.wal = f->wal;
		if (wal_archive_list_again(&m->listed, &why))
			log_at(1, "%s", why.text);
		m->goes = mem_zalloc(m->listed.count + 1);
		prune_wal_find_merged(&m->listed, f->segment.cluster_id, follower_ca(f), now,
				      m->goes);
	}
	const ssize_t removed =
		m->goes ? prune_wal_remove(&m->listed, m->goes, REMOVED_AT_ONCE, &why) : 0;
	if (removed < 0 && why.code != ERR_CANCELLED) {
		print_warning("%s; prune will remove the small segments that were merged",
			      why.text);
		m->tidy_at = why.cause == CAUSE_NO_ANSWER ? m->tidy_at : now + REFUSED_S;
	}
	if (removed < REMOVED_AT_ONCE)
		forget_listing(m);
}

void merge_add(struct follower *f)
{
	struct merger *m = &f->merger;

	if (!m->tidy_at) { /* the first segment stays: it spans the time in which we did not look */
		m->tidy_at = f->segment.until + TIDY_S;
		return;
	}
	add_part(m, &f->segment, &f->entries);
	if (m->entries.len >= LARGE_BYTES || m->large.until >= m->large.since + LARGE_S)
		store_large(f, 2);
	else
		remove_merged(f);
}

void merge_finish(struct follower *f)
{
	store_large(f, WORTH_PARTS);
}

/* The first of the small segments that end the span, and follow each other without any overlap. */
static size_t find_leftovers(const struct wal_span *span, const struct catalog *catalog)
{
	const struct wal_segment *segments = span->segments;
	uint64_t after = span->until > 2 * LARGE_S ? span->until - 2 * LARGE_S : 0, reached = 0;
	size_t first = 0;

	for (size_t i = 0; i < catalog->count; i++) {
		const struct metadata *other = &catalog->entries[i].metadata;
		if (other->cluster.id != segments->cluster_id && other->taken_at > after)
			after = other->taken_at;
	}
	for (size_t i = 0; i < span->count; i++) {
		if (segments[i].first != reached || segments[i].since <= after ||
		    segments[i].until > segments[i].since + SMALL_S)
			first = i + 1;
		reached = segments[i].last > reached ? segments[i].last : reached;
	}
	return first;
}

/*
 * Reads the entries of a segment from the member.  `entries` has the first one, unless it is empty.
 * We know only that they were written before the segment's end.  False: the member lacks one.
 */
static bool read_part(struct follower *f, const struct wal_segment *part, struct buf *entries,
		      size_t *last_offset)
{
	struct wal_source *source = &f->reader->source;
	struct wal_entry entry;

	if (!entries->len)
		source->seek(source, part->first);
	for (uint64_t index = part->first + (entries->len > 0); index <= part->last; index++) {
		if (source->next(source, &entry, NO_ERR) != 1 || entry.index != index)
			return false;
		entry.seen_ms = (part->until + 1) * 1000;
		*last_offset = entries->len;
		if (log_entry_add(entries, &entry))
			return false;
	}
	return true;
}

void merge_leftovers(struct follower *f, const struct wal_span *span, const struct catalog *catalog)
{
	scoped(buf) struct buf entries = BUF_SECRET(WAL_SEGMENT_MAX);
	const struct wal_segment *part = span->segments + find_leftovers(span, catalog),
				 *end = span->segments + span->count;
	char ours[SHA256_TEXT] = "", stored[SHA256_TEXT];
	struct merger *m = &f->merger;
	struct wal_entry last;
	size_t offset = 0;

	if (end - part < WORTH_PARTS)
		return;
	for (; part < end && read_part(f, part, &entries, &offset); part++) {
		if (m->entries.len >= LARGE_BYTES + SEGMENT_BYTES)
			forget_parts(m);
		add_part(m, part, &entries);
		if (offset >= SEGMENT_BYTES) /* that one is large already */
			forget_parts(m);
		buf_drop(&entries, offset);
		offset = 0;
		log_entry_next(&entries, &(size_t){ 0 }, &last);
		log_entry_hash(&last, ours);
	}
	/*
	 * The member may be of another timeline.  If the last entry is the same, all before it are.
	 */
	if (m->parts &&
	    !wal_segment_get(f->wal, part - 1, follower_ca(f), NULL, NULL, stored, NO_ERR) &&
	    text_same(ours, stored))
		store_large(f, 2);
	forget_parts(m);
}
