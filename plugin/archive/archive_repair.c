/*
 * archive_repair: reads the store as a restore would, and writes what is lost or damaged there once
 * more, from the member's WAL.
 */
#include "plugin/archive/archive.h"

#include "steps/paths.h"

enum {
	REFILL_BYTES = 4 * 1000 * 1000,
	/* One check reads back about this much, and the next goes on from there. */
	READ_BACK_BYTES = 1000 * 1000,
	READ_BACK_SEGMENTS = 32,
};

void stored_wal_release(struct stored_wal *stored)
{
	wal_archive_release(&stored->archive);
	catalog_release(&stored->catalog);
}

static void find_base(struct stored_wal *s, uint64_t cluster_id)
{
	s->base = NULL;
	s->newest = NULL;
	for (size_t i = 0; i < s->catalog.count && !s->base; i++) {
		const struct catalog_entry *entry = &s->catalog.entries[i];
		if (entry->state == CATALOG_OK && !entry->metadata.degraded &&
		    entry->metadata.cluster.id == cluster_id &&
		    wal_archive_span(&s->archive, &entry->metadata, &s->span))
			s->base = entry;
	}
	s->count = s->base ? wal_archive_chain(&s->archive, &s->base->metadata, &s->chain) : 0;
	for (size_t i = 0; i < s->count; i++)
		if (!s->newest || s->chain[i].last > s->newest->last)
			s->newest = &s->chain[i];
}

int stored_wal_read(const struct follower *f, struct stored_wal *out, struct err *err)
{
	if (wal_archive_list(f->store, &out->archive, err) ||
	    (out->archive.count && catalog_read(f->store, &out->catalog, err)))
		return -1;
	find_base(out, f->reader->cluster_id);
	if (wal_state_read(f->store, f->cluster_uid, &out->state, err) && err->code != ERR_CORRUPT)
		return -1;
	*err = ERR_INIT; /* a damaged one is replaced */
	return 0;
}

/* The follower's own reader must stay where it is. */
static struct wal_reader *open_reader_at(const struct follower *f, uint64_t index)
{
	scoped(mem) char *directory = path_wal(f->member->data_dir, f->member->wal_dir);
	struct wal_reader *reader =
		wal_reader_open(f->is_local ? NULL : f->node, directory, NO_ERR);

	if (reader)
		reader->source.seek(&reader->source, index);
	return reader;
}

/* The store shows that this entry is committed, even if the member has not yet marked it so. */
static bool read_entry(struct wal_reader *reader, uint64_t index, struct wal_entry *out)
{
	const int got = reader->source.next(&reader->source, out, NO_ERR);

	return got ? got == 1 && out->index == index : wal_reader_pending(reader, index, out);
}

bool follower_has_entry(const struct follower *f, uint64_t index, const char *hash)
{
	scoped(wal_reader) struct wal_reader *reader = open_reader_at(f, index);
	struct wal_entry entry;
	char own[SHA256_TEXT];

	if (!reader || !read_entry(reader, index, &entry))
		return false;
	log_entry_hash(&entry, own);
	return text_same(own, hash);
}

/*
 * Stores the entries of `range`.  Returns 1, or 0 if the member no longer has them all.  When each
 * was read is lost with its segment, but it was no later than range.until.
 */
static int store_range(const struct follower *f, struct wal_segment range, struct err *err)
{
	scoped(wal_reader) struct wal_reader *reader = open_reader_at(f, range.first);
	scoped(buf) struct buf entries = BUF_SECRET(WAL_SEGMENT_MAX);
	struct wal_segment segment = range;
	struct wal_entry entry;

	for (segment.last = range.first; segment.last <= range.last; segment.last++) {
		const size_t offset = entries.len;
		if (!reader || !read_entry(reader, segment.last, &entry))
			return 0;
		entry.seen_ms = range.until * 1000 + 999;
		if (log_entry_add(&entries, &entry))
			return 0;
		if (segment.last < range.last && (entries.len < REFILL_BYTES || !offset))
			continue;
		if (wal_segment_put(f->wal, &segment, &entries, &f->archive->target->encoder,
				    f->signer, err))
			return -1;
		buf_drop(&entries, offset);
		segment.first = segment.last;
		segment.since = segment.until;
	}
	return 1;
}

static int refill(const struct follower *f, struct wal_segment range, struct err *err)
{
	const int stored = store_range(f, range, err);

	if (stored != 1)
		return stored;
	print_warning("the WAL in the store had lost the entries %llu to %llu; they are stored "
		      "again, from %s",
		      (unsigned long long)range.first, (unsigned long long)range.last,
		      f->node->name);
	return 1;
}

static void note_loss(struct archive *a, const struct wal_segment *range)
{
	if (range->until <= a->lost_until)
		return;
	a->lost_until = range->until;
	a->gap_at = now_unix();
	print_warning("the WAL from %s to %s is lost in the store, and the member no longer has it",
		      TIME_TEXT(range->since), TIME_TEXT(range->until));
}

int stored_wal_fill_holes(const struct follower *f, struct stored_wal *s, struct err *err)
{
	const struct wal_segment *reached = s->chain;
	bool has_filled = false;

	for (const struct wal_segment *at = s->chain; at < s->chain + s->count; at++) {
		const struct wal_segment hole = { .cluster_id = at->cluster_id,
						  .chain = at->chain,
						  .first = reached->last,
						  .last = at->first,
						  .since = reached->until,
						  .until = at->since };
		reached = at->last > reached->last ? at : reached;
		if (hole.last <= hole.first)
			continue;
		const int filled = refill(f, hole, err);
		if (filled < 0)
			return -1;
		if (!filled)
			note_loss(f->archive, &hole);
		has_filled |= filled;
	}
	if (!has_filled)
		return 0;
	wal_archive_release(&s->archive);
	const int failed = wal_archive_list(f->store, &s->archive, err);
	find_base(s, f->reader->cluster_id);
	return failed;
}

const struct wal_segment *stored_wal_before_gap(const struct stored_wal *s)
{
	const struct wal_segment *at, *end = NULL;

	if (!s->base)
		return NULL;
	const struct metadata earlier = { .cluster.id = s->chain->cluster_id,
					  .taken_at = s->chain->chain - 1 };
	for (size_t left = wal_archive_chain(&s->archive, &earlier, &at); left; left--, at++)
		end = !end || at->last > end->last ? at : end;
	return end && end->last < s->chain->first ? end : NULL;
}

int stored_wal_close_gap(const struct follower *f, const struct stored_wal *s,
			 const struct wal_segment *before, struct err *err)
{
	const struct wal_segment *after = s->chain;
	const struct wal_segment gap = { .cluster_id = before->cluster_id,
					 .chain = before->chain,
					 .first = before->last,
					 .last = after->first,
					 .since = before->until,
					 .until = after->since > before->until ? after->since
									       : before->until };
	char before_hash[SHA256_TEXT], after_hash[SHA256_TEXT];
	struct wal_state state = s->state;
	int stored = 0;

	if (wal_segment_get(f->wal, before, follower_ca(f), NULL, NULL, before_hash, err) ||
	    wal_segment_get(f->wal, after, follower_ca(f), NULL, NULL, after_hash, err))
		return -1;
	if (follower_has_entry(f, before->last, before_hash) &&
	    follower_has_entry(f, after->last, after_hash))
		stored = store_range(f, gap, err);
	if (stored != 1)
		return stored ? -1
			      : err_set(err, ERR_UNSAFE, "the entries were not found on %s",
					f->node->name);
	state.overlaps = true;
	return state.chain == after->chain ? wal_state_write(f->store, f->cluster_uid, &state, err)
					   : 0;
}

static bool has_twin(const struct stored_wal *s, const struct wal_segment *segment)
{
	for (const struct wal_segment *at = s->chain; at < s->chain + s->count; at++)
		if (at->first <= segment->first && at->last >= segment->last &&
		    at->until > segment->until)
			return true;
	return false;
}

/* An object is never overwritten, so the good one gets another name, and readers try both. */
static int replace_damaged(const struct follower *f, const struct stored_wal *s,
			   const struct wal_segment *damaged, struct err *err)
{
	struct wal_segment twin = *damaged;
	char name[WAL_SEGMENT_NAME];

	if (has_twin(s, damaged))
		return 0;
	twin.until++;
	const int filled = refill(f, twin, err);
	if (filled < 0)
		return -1;
	if (!filled)
		return err_set(err, ERR_CORRUPT,
			       "a segment is damaged, and the member no longer has it");
	wal_segment_name(damaged, name);
	store_remove(f->wal, name, NO_ERR);
	return 0;
}

/* A prune may be running.  If it was not that, the next check finds the hole. */
static bool is_gone(const struct follower *f, const struct wal_segment *segment)
{
	struct store_object object;
	char name[WAL_SEGMENT_NAME];
	bool found;

	wal_segment_name(segment, name);
	return !store_find(f->wal, name, &object, &found, NO_ERR) && !found;
}

int stored_wal_read_back(const struct follower *f, const struct stored_wal *s, struct err *err)
{
	uint64_t *const done = &f->archive->read_back_to;
	uint64_t bytes = 0, count = 0;

	if (*done >= s->newest->last)
		*done = 0;
	for (const struct wal_segment *at = s->span.segments; at < s->span.segments + s->span.count;
	     at++) {
		char hash[SHA256_TEXT];
		struct err why = ERR_INIT;
		if (at->last <= *done)
			continue;
		if (bytes >= READ_BACK_BYTES || count++ == READ_BACK_SEGMENTS)
			return 0;
		bytes += at->size;
		*done = at->last;
		if (!wal_segment_get(f->wal, at, follower_ca(f), NULL, NULL, hash, &why))
			continue;
		if (why.code == ERR_STORE && is_gone(f, at))
			continue;
		*err = why;
		if (why.code != ERR_CORRUPT || replace_damaged(f, s, at, err))
			return -1;
		*err = ERR_INIT;
	}
	*done = 0;
	return 0;
}
