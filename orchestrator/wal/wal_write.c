/* The format is that of server/storage/wal/encoder.go and raftpb/raft.proto, in etcd 3.5 to 3.7. */
#include "wal/wal_write.h"

#include "base/crc32c.h"
#include "db/bolt_meta.h"
#include "etcd/proto.h"
#include "wal/record.h"
#include "wal/request.h"

enum { KIND_NORMAL = 0, KIND_MEMBERS = 1 };        /* of entries */
enum { TERM = 1, MEMBERS = 2, REMOVE_MEMBER = 1 }; /* etcdutl writes an entry for each member */
enum { FLUSH = 256 * 1024, FIELDS_MAX = 64 };

int wal_writer_begin(struct wal_writer *w, const void *head, size_t len, struct sink *to,
		     struct err *err)
{
	const uint8_t *bytes = head;
	struct wal_record record;
	enum wal_frame frame;
	uint64_t cluster_id;
	size_t at = 0;

	*w = (struct wal_writer){ .to = to, .pending = BUF_SECRET(INT32_MAX), .index = MEMBERS };
	if (wal_read_ids(head, len, &w->member_id, &cluster_id, err))
		return -1;
	while ((frame = wal_record_read(bytes + at, len - at, &w->crc, &record)) == WAL_INTACT)
		at += record.size;
	if (frame != WAL_END)
		return err_set(err, ERR_CORRUPT, "the new WAL does not end within %zu bytes", len);
	return buf_add(&w->pending, head, at);
}

/* etcdutl writes an entry for each member, commits them, and ends with a snapshot at the last. */
int wal_writer_begin_after(struct wal_writer *w, const void *head, size_t len, uint64_t *offset,
			   struct err *err)
{
	struct wal_record record;

	*w = (struct wal_writer){ .pending = BUF_SECRET(INT32_MAX) };
	for (size_t at = 0; wal_record_read((const uint8_t *)head + at, len - at, &w->crc,
					    &record) == WAL_INTACT;) {
		at += record.size;
		if (record.type == WAL_SNAPSHOT && record.numbers[1] && record.numbers[2] == TERM) {
			w->index = record.numbers[1];
			*offset = at;
			return 0;
		}
	}
	return err_set(err, ERR_CORRUPT, "it is not the WAL of a restored member");
}

/* Adds a field of bytes, of which the caller adds the `len` bytes. */
static void add_length(struct buf *out, unsigned number, size_t len)
{
	const size_t at = out->len;

	proto_add_varint(out, number, len);
	out->data[at] |= 2;
}

/* The record's data is `fields`, then `rest`. */
static int add_record(struct wal_writer *w, unsigned type, const struct buf *fields,
		      const void *rest, size_t len, struct err *err)
{
	struct buf *out = &w->pending;
	const uint8_t zeros[8] = { 0 };
	const size_t at = out->len;

	w->crc = crc32c(crc32c(w->crc, fields->data, fields->len), rest, len);
	buf_add(out, zeros, 8);
	proto_add_varint(out, 1, type);
	proto_add_varint(out, 2, w->crc);
	add_length(out, 3, fields->len + len);
	if (buf_add(out, fields->data, fields->len) || buf_add(out, rest, len))
		return err_set(err, ERR_CORRUPT, "an entry of %zu bytes is too large", len);
	const uint64_t size = out->len - at - 8, padding = -size % 8;
	buf_add(out, zeros, (size_t)padding);
	bolt_set_u64((uint8_t *)out->data + at, size | (padding ? (0x80 | padding) << 56 : 0));
	if (out->len < FLUSH && type != WAL_STATE)
		return 0;
	int failed = sink_write(w->to, out->data, out->len, err);
	buf_clear(out);
	return failed;
}

static int add_entry(struct wal_writer *w, unsigned kind, const void *data, size_t len,
		     struct err *err)
{
	scoped(buf) struct buf fields = BUF_INIT(FIELDS_MAX);

	proto_add_varint(&fields, 1, kind);
	proto_add_varint(&fields, 2, TERM);
	proto_add_varint(&fields, 3, ++w->index);
	add_length(&fields, 4, len);
	return add_record(w, WAL_ENTRY, &fields, data, len, err);
}

int wal_writer_add(struct wal_writer *w, const struct wal_entry *entry, struct err *err)
{
	return wal_request_is_data(wal_request_of(entry))
		       ? add_entry(w, KIND_NORMAL, entry->data, entry->len, err)
		       : 0;
}

int wal_writer_commit(struct wal_writer *w, struct err *err)
{
	scoped(buf) struct buf state = BUF_INIT(FIELDS_MAX);

	proto_add_varint(&state, 1, TERM);
	proto_add_varint(&state, 3, w->index);
	return add_record(w, WAL_STATE, &state, "", 0, err);
}

int wal_writer_end(struct wal_writer *w, struct err *err)
{
	scoped(buf) struct buf change = BUF_INIT(FIELDS_MAX);

	proto_add_varint(&change, 1, 1); /* any id */
	proto_add_varint(&change, 2, REMOVE_MEMBER);
	proto_add_varint(&change, 3, w->member_id);
	if (add_entry(w, KIND_MEMBERS, change.data, change.len, err))
		return -1;
	return wal_writer_commit(w, err);
}

void wal_writer_release(struct wal_writer *w)
{
	buf_release(&w->pending);
}
