/*
 * A WAL file also holds entries that never happened, so each entry waits in a queue:
 *  - An entry whose index was seen before replaces that one and all after it.
 *  - A state record's commit index makes the entries up to it committed.
 *  - A snapshot record without its entry came from a leader, and overrules all that wait.  They
 *    stay
 *    in the file, below the next commit index.
 *  - So does any break: what we have not read may have overruled them.
 */
#include "wal/reader.h"

#include "base/mem.h"
#include "wal/directory.h"
#include "wal/record.h"

#include <stdio.h>
#include <stdlib.h>

enum {
	CHUNK_MIN = 32 * 1024,
	CHUNK_LOCAL = 256 * 1024,
	CHUNK_FROM_NODE = 4 * 1024 * 1024,
	OVERLAP = 64, /* bytes that are read again, to see that the file is still the same */
	FILE_SIZE = 64 * 1024 * 1024,
	TAIL_MIN = 128 * 1024,
	TAIL_MAX = 8 * 1024 * 1024,
	WAITING_MAX = 512 * 1024 * 1024,
};

struct waiting {
	uint64_t index, term;
	unsigned type;
	size_t at, len; /* in `bytes` */
};

/*
 * The entries from `head` to `pending` are committed.  Those from `pending` to `count` have no gap.
 */
struct queue {
	struct waiting *list;
	size_t head, pending, count, room;
	struct buf bytes;
	uint64_t committed; /* the highest index that is known to be */
};

struct reader {
	struct wal_reader public;
	struct wal_directory directory;
	struct queue queue;
	uint64_t next; /* earlier entries are not given */
	bool placed;   /* in a file; else the next call chooses one for `next` */

	struct wal_file file;
	uint64_t offset; /* of the next frame */
	uint32_t crc;
	uint32_t crc_before; /* at the end of the file before; 0: not known */
	uint8_t behind[OVERLAP];
	uint64_t searched; /* 1 + the seq of the file that was found to end in zeros; 0: none */

	struct buf chunk; /* of the file; empty: it must be fetched */
	size_t used;      /* bytes of it that lie before `offset` */
	size_t chunk_size;
	bool at_file_end; /* the chunk reaches it */
	bool closed;      /* a later file was there before the chunk was read */
};

static void drop_from(struct queue *q, size_t i)
{
	if (i < q->count)
		q->bytes.len = q->list[i].at;
	q->count = i;
}

static void drop_given(struct queue *q)
{
	const size_t bytes = q->head < q->count ? q->list[q->head].at : q->bytes.len;

	if (!q->head || q->head < q->count / 2)
		return;
	buf_drop(&q->bytes, bytes);
	q->count -= q->head;
	q->pending -= q->head;
	memmove(q->list, q->list + q->head, q->count * sizeof(*q->list));
	q->head = 0;
	for (size_t i = 0; i < q->count; i++)
		q->list[i].at -= bytes;
}

static const struct waiting *find_pending(const struct queue *q, uint64_t index)
{
	if (q->pending == q->count || index - q->list[q->pending].index >= q->count - q->pending)
		return NULL;
	return &q->list[q->pending + (index - q->list[q->pending].index)];
}

static void commit(struct queue *q, uint64_t index)
{
	while (q->pending < q->count && q->list[q->pending].index <= index)
		q->pending++;
	q->committed = index > q->committed ? index : q->committed;
}

static int add_entry(struct queue *q, const struct wal_record *record, struct err *err)
{
	const uint64_t index = record->numbers[3];
	const struct waiting *before = find_pending(q, index - 1);

	if (index <= q->committed)
		return err_set(err, ERR_CORRUPT, "entry %llu is written again after its commit",
			       (unsigned long long)index);
	drop_from(q, before ? (size_t)(before - q->list) + 1 : q->pending);
	if (q->count == q->room) {
		q->room = 2 * q->room + 64;
		q->list = mem_grow(q->list, q->room * sizeof(*q->list));
	}
	q->list[q->count] =
		(struct waiting){ index, record->numbers[2], (unsigned)record->numbers[1],
				  q->bytes.len, record->len };
	if (buf_add(&q->bytes, record->data, record->len))
		return err_set(err, ERR_CORRUPT, "too many entries are not committed");
	q->count++;
	return 0;
}

static void add_snapshot(struct queue *q, uint64_t index, uint64_t term)
{
	const struct waiting *own = find_pending(q, index);

	if (own && own->term == term)
		commit(q, index);
	else if (index > q->committed)
		drop_from(q, q->pending);
}

static int replaced(const struct reader *r, struct err *err)
{
	return err_set(err, ERR_UNSAFE, "the WAL in %s was replaced by another", r->directory.path);
}

/* The checksum does not cover a record's type, and a state looks much like an empty entry. */
static bool fits_type(const struct wal_record *record)
{
	if (record->type == WAL_ENTRY)
		return record->numbers[2] &&
		       record->numbers[2] <= UINT32_MAX; /* a term, not a vote */
	if (record->type == WAL_STATE)
		return record->numbers[1] && !record->len;
	return !record->len && !record->numbers[3];
}

static int take_record(struct reader *r, const struct wal_record *record, struct err *err)
{
	if ((r->offset == 0) != (record->type == WAL_CRC) || !fits_type(record))
		return err_set(err, ERR_CORRUPT, "a record is out of place");
	switch (record->type) {
	case WAL_CRC:
		if (r->crc != r->crc_before)
			drop_from(&r->queue, r->queue.pending);
		return 0;
	case WAL_METADATA:
		return record->numbers[1] == r->public.member_id &&
				       record->numbers[2] == r->public.cluster_id
			       ? 0
			       : replaced(r, err);
	case WAL_ENTRY:
		return add_entry(&r->queue, record, err);
	case WAL_STATE:
		commit(&r->queue, record->numbers[3]);
		return 0;
	default:
		add_snapshot(&r->queue, record->numbers[1], record->numbers[2]);
		return 0;
	}
}

static const struct wal_file *later_file(const struct reader *r)
{
	for (size_t i = 0; i < r->directory.count; i++)
		if (r->directory.files[i].seq > r->file.seq)
			return &r->directory.files[i];
	return NULL;
}

/* The last file that began before the entry: it or a later one has the entry's last version. */
static struct wal_file file_for(const struct reader *r, uint64_t index)
{
	size_t i = r->directory.count - 1;

	while (i && r->directory.files[i].index > index)
		i--;
	return r->directory.files[i];
}

static void forget_chunk(struct reader *r)
{
	const size_t n = r->offset < OVERLAP ? r->offset : OVERLAP;

	if (r->chunk.len)
		memcpy(r->behind, r->chunk.data + r->used - n, n);
	r->chunk.len = r->used = 0;
	r->at_file_end = false;
}

static void enter_file(struct reader *r, struct wal_file file, bool continues)
{
	if (!continues || file.seq != r->file.seq + 1)
		drop_from(&r->queue, r->queue.pending);
	r->file = file;
	r->crc_before = r->crc;
	r->offset = r->crc = 0;
	forget_chunk(r);
}

/* Reads the file again from `offset` on: at least `need` bytes, and some of what follows them. */
static int fetch(struct reader *r, size_t need, struct err *err)
{
	const size_t overlap = r->offset < OVERLAP ? r->offset : OVERLAP;
	const size_t len = overlap + need + r->chunk_size;
	const size_t most = r->directory.node ? CHUNK_FROM_NODE : CHUNK_LOCAL;

	forget_chunk(r);
	r->closed = later_file(r);
	int failed = wal_directory_read(&r->directory, r->file, r->offset - overlap, len, &r->chunk,
					err);
	if (!failed &&
	    (r->chunk.len < overlap || memcmp(buf_str(&r->chunk), r->behind, overlap) != 0))
		failed = replaced(r, err);
	if (failed) {
		r->chunk.len = 0;
		return -1;
	}
	r->used = overlap;
	r->at_file_end = r->chunk.len < len;
	r->chunk_size = 4 * r->chunk_size < most ? 4 * r->chunk_size : most;
	return 0;
}

/* A read has failed.  0: etcd has purged the file, and the reader is in a later one. */
static int after_failed_read(struct reader *r, struct err *err)
{
	if ((err->code != ERR_FILE && err->code != ERR_REMOTE) ||
	    wal_directory_list(&r->directory, NO_ERR))
		return -1;
	for (size_t i = 0; i < r->directory.count; i++)
		if (r->directory.files[i].seq == r->file.seq)
			return r->directory.files[i].index == r->file.index ? -1 : replaced(r, err);
	if (!later_file(r))
		return replaced(r, err);
	enter_file(r, *later_file(r), false);
	return 0;
}

/* Says where, and moves on to the next file if there is one.  Returns -1. */
static int damaged(struct reader *r, struct err *err)
{
	char name[WAL_FILE_NAME];

	wal_file_name(r->file, name);
	err_in(err, "%s, byte %llu", name, (unsigned long long)r->offset);
	forget_chunk(r);
	if (later_file(r))
		enter_file(r, *later_file(r), false);
	return -1;
}

/*
 * 1: there are other bytes than zeros after this frame, so it is not the end.  A disk may give
 * zeros for a long stretch.  But a file has 64 MB, and is only appended to, so its rest is searched
 * once.
 */
static int data_follows(struct reader *r, size_t frame_size, struct err *err)
{
	for (size_t i = r->used + frame_size; i < r->chunk.len; i++)
		if (r->chunk.data[i])
			return 1;
	if (r->at_file_end || r->searched == r->file.seq + 1)
		return 0;
	const int found = wal_directory_has_data(&r->directory, r->file,
						 r->offset - r->used + r->chunk.len, err);
	if (!found)
		r->searched = r->file.seq + 1;
	return found;
}

/*
 * 1: a record was taken.  0: there is none, for now.  A read may overtake etcd's write, so what
 * looks damaged is read a second time.  A file is left only if the next was there before the last
 * read.
 */
static int read_record(struct reader *r, struct err *err)
{
	for (bool again = false;;) {
		struct wal_record record;
		uint32_t crc = r->crc;
		const enum wal_frame frame = wal_record_read(buf_str(&r->chunk) + r->used,
							     r->chunk.len - r->used, &crc, &record);
		if (frame == WAL_INTACT) {
			const uint32_t before = r->crc;
			r->crc = crc;
			if (take_record(r, &record, err)) {
				r->crc = before;
				return err->code == ERR_CORRUPT ? damaged(r, err) : -1;
			}
			r->offset += record.size;
			r->used += record.size;
			return 1;
		}
		if (frame != WAL_SHORT || r->at_file_end) {
			const bool clean = frame == WAL_END || r->used == r->chunk.len;
			const int follows = data_follows(r, record.size, err);
			if (follows < 0)
				return -1;
			if (follows || (r->closed && !clean)) {
				if (again) {
					err_set(err, ERR_CORRUPT, "a record is damaged");
					return damaged(r, err);
				}
				again = true;
			} else if (r->closed && later_file(r)) {
				enter_file(r, *later_file(r), true);
			} else {
				forget_chunk(r);
				buf_release(&r->chunk); /* a follower may rest here for long */
				r->chunk_size = CHUNK_MIN;
				if (wal_directory_list(&r->directory, err))
					return -1;
				if (!later_file(r))
					return 0;
			}
		}
		if (fetch(r, record.size, err) && after_failed_read(r, err))
			return -1;
	}
}

static struct wal_entry entry_of(const struct queue *q, const struct waiting *w)
{
	return (struct wal_entry){ .index = w->index,
				   .term = w->term,
				   .type = w->type,
				   .data = (const uint8_t *)buf_str(&q->bytes) + w->at,
				   .len = w->len };
}

static int reader_next(struct wal_source *source, struct wal_entry *out, struct err *err)
{
	struct reader *r = (struct reader *)source;
	struct queue *q = &r->queue;
	int got = 1;

	if (!r->placed) {
		if (wal_directory_list(&r->directory, err))
			return -1;
		q->head = q->pending = q->count = q->bytes.len = q->committed = 0;
		enter_file(r, file_for(r, r->next), false);
		r->placed = true;
	}
	for (; got == 1; got = read_record(r, err)) {
		while (q->head < q->pending)
			if (q->list[q->head++].index >= r->next) {
				*out = entry_of(q, &q->list[q->head - 1]);
				r->next = out->index + 1;
				return 1;
			}
		drop_given(q);
	}
	return got;
}

static void reader_seek(struct wal_source *source, uint64_t index)
{
	struct reader *r = (struct reader *)source;

	if (index < r->next || !r->directory.count || file_for(r, index).seq != r->file.seq)
		r->placed = false;
	r->next = index;
}

/* Where the zeros at a file's end begin, roughly.  A wrong guess only makes us read more. */
static int guess_end(const struct reader *r, struct wal_file file, uint64_t *end, struct err *err)
{
	static const char zeros[OVERLAP];

	*end = FILE_SIZE;
	for (uint64_t data = 0, at = TAIL_MIN; *end - data > TAIL_MIN;
	     at = (data + *end) / 16 * 8) {
		scoped(buf) struct buf sample = BUF_SECRET(sizeof(zeros));
		if (wal_directory_read(&r->directory, file, at, sample.max, &sample, err))
			return -1;
		*(memcmp(buf_str(&sample), zeros, sample.len) == 0 ? end : &data) = at;
	}
	return 0;
}

/*
 * Finds a frame in the chunk, with an entry up to `index`, from which the checksums fit to the
 * chunk's end.  That entry has replaced all later ones, so nothing before it matters.
 */
static bool find_frame(struct reader *r, uint64_t index)
{
	uint32_t crc = 0;
	bool is_chained = false;

	r->used = 0;
	for (size_t at = OVERLAP; at < r->chunk.len;) {
		struct wal_record record;
		const uint32_t before = crc;
		const enum wal_frame frame =
			wal_record_read(r->chunk.data + at, r->chunk.len - at, &crc, &record);
		if (is_chained && (frame == WAL_END || frame == WAL_SHORT))
			break;
		is_chained = frame == WAL_INTACT;
		if (!is_chained) {
			r->used = 0;
		} else if (!r->used && record.type == WAL_ENTRY && record.numbers[3] <= index) {
			r->used = at;
			r->crc = before;
		}
		crc = record.crc;
		at += record.type ? record.size : 8;
	}
	return r->used;
}

int wal_reader_skip_to(struct wal_reader *reader, uint64_t index, struct err *err)
{
	struct reader *r = (struct reader *)reader;
	uint64_t end;

	r->file = file_for(r, index);
	if (guess_end(r, r->file, &end, err))
		return -1;
	for (size_t len = 2 * TAIL_MIN; len < end && len <= TAIL_MAX && !r->placed; len *= 4) {
		r->chunk.len = 0;
		if (wal_directory_read(&r->directory, r->file, end - len, len, &r->chunk, err))
			return -1;
		r->placed = find_frame(r, index);
		r->offset = end - len + r->used;
	}
	return 0;
}

static void reader_free(struct wal_source *source)
{
	struct reader *r = (struct reader *)source;

	buf_release(&r->chunk);
	buf_release(&r->queue.bytes);
	free(r->queue.list);
	free(r->directory.files);
	free(r->directory.path);
	free(r);
}

/* From the newest file whose start is whole. */
static int read_ids(struct reader *r, struct err *err)
{
	for (size_t i = r->directory.count; i--;) {
		scoped(buf) struct buf head = BUF_SECRET(4096);
		if (wal_directory_read(&r->directory, r->directory.files[i], 0, head.max, &head,
				       err))
			return -1;
		if (!wal_read_ids(buf_str(&head), head.len, &r->public.member_id,
				  &r->public.cluster_id, err))
			return 0;
	}
	return err_in(err, "%s", r->directory.path);
}

struct wal_reader *wal_reader_open(struct node *node, const char *directory, struct err *err)
{
	const size_t name_size = (node ? strlen(node->name) : 0) + strlen(directory) + 2;
	struct reader *r = mem_zalloc(sizeof(*r) + name_size);
	char *name = (char *)(r + 1);

	snprintf(name, name_size, "%s%s%s", node ? node->name : "", node ? ":" : "", directory);
	r->public.source = (struct wal_source){ name, reader_seek, reader_next, reader_free };
	r->directory = (struct wal_directory){ .node = node, .path = mem_strdup(directory) };
	r->queue.bytes = (struct buf)BUF_SECRET(WAITING_MAX);
	r->chunk = (struct buf)BUF_SECRET(2 * WAL_RECORD_MAX);
	r->chunk_size = CHUNK_MIN;
	if (!wal_directory_list(&r->directory, err) && !read_ids(r, err))
		return &r->public;
	reader_free(&r->public.source);
	return NULL;
}

bool wal_reader_pending(const struct wal_reader *reader, uint64_t index, struct wal_entry *out)
{
	const struct queue *q = &((const struct reader *)reader)->queue;
	const struct waiting *w = find_pending(q, index);

	if (w)
		*out = entry_of(q, w);
	return w;
}

uint64_t wal_reader_last_pending(const struct wal_reader *reader)
{
	const struct queue *q = &((const struct reader *)reader)->queue;

	return q->pending < q->count ? q->list[q->count - 1].index : 0;
}

bool wal_reader_commit(struct wal_reader *reader, uint64_t index, uint64_t term)
{
	struct queue *q = &((struct reader *)reader)->queue;
	const struct waiting *w = find_pending(q, index);

	if (!w || w->term != term)
		return false;
	commit(q, index);
	return true;
}
