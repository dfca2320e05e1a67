#include "pitr/wal_archive.h"

#include <stdlib.h>

enum { PIECES_MAX = 2000000 }; /* half a year, if something changes all the time */

struct store *log_archive_open(struct store *store, struct err *err)
{
	return store_open_below(store, "log", err);
}

static int add_piece(void *arg, const struct store_object *object, struct err *err)
{
	struct log_archive *archive = arg;
	struct log_piece piece;

	if (!log_piece_parse_name(object->name, &piece))
		return 0;
	if (archive->count == PIECES_MAX)
		return err_set(err, ERR_STORE, "the log has more than %d pieces", PIECES_MAX);
	if (!(archive->count & (archive->count - 1))) /* 0, or a power of two: it is full */
		archive->pieces =
			mem_grow(archive->pieces, (2 * archive->count + 1) * sizeof(piece));
	piece.size = object->size;
	archive->pieces[archive->count++] = piece;
	return 0;
}

static int by_place(const void *a, const void *b)
{
	const struct log_piece *x = a, *y = b;
	const uint64_t one[] = { x->cluster_id, x->series, x->first, x->last },
		       other[] = { y->cluster_id, y->series, y->first, y->last };

	for (size_t i = 0; i < 4; i++)
		if (one[i] != other[i])
			return one[i] < other[i] ? -1 : 1;
	return 0;
}

int log_archive_list(struct store *store, struct log_archive *out, struct err *err)
{
	*out = (struct log_archive){ .log = log_archive_open(store, err) };
	if (!out->log)
		return -1;
	if (store_list(out->log, "", add_piece, out, err)) {
		out->count = 0;
		if (err->cause != CAUSE_MISSING)
			return err_in(err, "cannot list the log");
		*err = ERR_INIT;
	}
	if (out->count)
		qsort(out->pieces, out->count, sizeof(*out->pieces), by_place);
	return 0;
}

void log_archive_release(struct log_archive *archive)
{
	store_close(archive->log);
	free(archive->pieces);
	*archive = (struct log_archive){ .count = 0 };
}

size_t log_archive_series(const struct log_archive *archive, const struct recipe *base,
			  const struct log_piece **first)
{
	size_t count = 0;

	*first = NULL;
	for (size_t i = 0; i < archive->count; i++) {
		const struct log_piece *piece = &archive->pieces[i];
		if (piece->cluster_id != base->cluster.id || piece->series > base->taken_at)
			continue;
		if (!*first || (*first)->series != piece->series) {
			*first = piece;
			count = 0;
		}
		count++;
	}
	return count;
}

/* A snapshot has the state of when it began. */
static uint64_t began_at(const struct recipe *base)
{
	const uint64_t took = base->took_ms / 1000;

	return base->taken_at > took ? base->taken_at - took : 0;
}

bool log_archive_span(const struct log_archive *archive, const struct recipe *base,
		      struct log_span *out)
{
	const struct log_piece *piece;
	size_t left = log_archive_series(archive, base, &piece);

	for (; left && piece->until < began_at(base); left--)
		piece++;
	if (!left)
		return false;
	*out = (struct log_span){ .pieces = piece, .until = base->taken_at };
	uint64_t reached = piece->since <= base->taken_at ? piece->first : 0;
	for (; out->count < left && piece->first <= reached; piece++, out->count++) {
		reached = piece->last > reached ? piece->last : reached;
		out->until = piece->until > out->until ? piece->until : out->until;
	}
	out->broken = out->count < left;
	return true;
}

int log_archive_mark(struct store *store, struct catalog *catalog, struct err *err)
{
	scoped(log_archive) struct log_archive archive = { .count = 0 };
	const struct log_piece **ends =
		arena_alloc(catalog->arena, (catalog->count + 1) * sizeof(void *));

	if (log_archive_list(store, &archive, err))
		return -1;
	for (size_t i = catalog->count; i--;) { /* the oldest first */
		struct catalog_entry *entry = &catalog->entries[i];
		struct log_span span;
		if (entry->state != CATALOG_OK || entry->recipe.degraded ||
		    !log_archive_span(&archive, &entry->recipe, &span))
			continue;
		ends[i] = span.count ? span.pieces + span.count : NULL;
		entry->log_since = entry->recipe.taken_at;
		entry->log_until = span.until;
		entry->log_broken = span.broken;
		for (size_t k = i + 1; ends[i] && k < catalog->count; k++)
			if (ends[k] == ends[i])
				entry->log_since = catalog->entries[k].log_since;
	}
	return 0;
}

struct log_reader {
	struct wal_source source; /* must be first */
	struct store *log;
	const struct log_piece *pieces;
	size_t count, at; /* `at` is the next to look at */
	const char *ca;
	const struct unseal_settings *keys;
	uint64_t next;               /* the index that is wanted */
	char last_hash[SHA256_TEXT]; /* of the last entry in `entries`; "": none since the seek */
	struct buf entries;
	size_t offset;
};

/* Reads a piece, and skips what is before the wanted entry.  The last of those must be ours. */
static int enter_piece(struct log_reader *r, const struct log_piece *piece, struct err *err)
{
	char last_hash[SHA256_TEXT], overlap[SHA256_TEXT] = "", name[LOG_PIECE_NAME];
	struct wal_entry entry = { 0 };
	size_t offset = 0;

	if (log_piece_get(r->log, piece, r->ca, r->keys, &r->entries, last_hash, err))
		return -1;
	for (uint64_t index = piece->first; index < r->next; index++)
		log_entry_next(&r->entries, &offset, &entry);
	if (r->last_hash[0])
		log_entry_hash(&entry, overlap);
	if (!text_same(overlap, r->last_hash)) {
		log_piece_name(piece, name);
		return err_set(err, ERR_CORRUPT,
			       "log/%s is of another timeline: its entry %llu differs from that "
			       "of the piece before",
			       name, (unsigned long long)entry.index);
	}
	memcpy(r->last_hash, last_hash, sizeof(last_hash));
	r->offset = offset;
	return 0;
}

/* Two processes may have shipped the same entries, so a bad piece can have a good twin. */
static int next_piece(struct log_reader *r, struct err *err)
{
	struct err bad = ERR_INIT;

	for (size_t i = r->at; i < r->count; i++) {
		const struct log_piece *piece = &r->pieces[i];
		if (piece->last < r->next)
			continue;
		if (piece->first >= r->next && r->last_hash[0] && !bad.code)
			err_set(&bad, ERR_CORRUPT,
				"a piece of the log is missing in the store, after entry %llu",
				(unsigned long long)r->next - 1);
		if (piece->first >= r->next && bad.code)
			break;
		if (!enter_piece(r, piece, &bad)) {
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
	const int more = r->offset < r->entries.len ? 1 : next_piece(r, err);

	if (more != 1)
		return more;
	log_entry_next(&r->entries, &r->offset, out); /* log_piece_get has checked them all */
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

struct wal_source *log_archive_source(const struct log_archive *archive, const struct recipe *base,
				      const struct unseal_settings *keys)
{
	struct log_reader *r = mem_alloc(sizeof(*r));
	uint64_t until = 0;

	*r = (struct log_reader){ .source = { "the store", reader_seek, reader_next, reader_free },
				  .log = archive->log,
				  .ca = base->signer.ca,
				  .keys = keys,
				  .entries = BUF_SECRET(LOG_PIECE_MAX) };
	r->count = log_archive_series(archive, base, &r->pieces);
	for (size_t i = 0; i < r->count; i++)
		until = r->pieces[i].until > until ? r->pieces[i].until : until;
	/* A restore by hand may keep the cluster's id, and use the same indexes again. */
	if (until + CLOCK_SKEW_MAX < began_at(base))
		r->count = 0;
	return &r->source;
}
