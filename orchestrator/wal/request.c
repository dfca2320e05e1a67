#include "wal/request.h"

#include "base/crc32c.h"
#include "etcd/proto.h"

enum { REQUEST_HEADER = 100 };

struct wal_mark wal_mark_of(const struct wal_entry *entry)
{
	return (struct wal_mark){ entry->index, entry->term, crc32c(0, entry->data, entry->len) };
}

bool wal_fields_read(struct bolt_slice message, struct wal_fields *out)
{
	struct proto p = proto_of(message.data, message.len);
	struct proto_field f;

	*out = (struct wal_fields){ 0 };
	while (proto_next(&p, &f)) {
		if (f.number < WAL_FIELDS && f.type == 2)
			out->bytes[f.number] = (struct bolt_slice){ f.data, f.len };
		else if (f.number < WAL_FIELDS)
			out->number[f.number] = f.value;
	}
	return !p.bad;
}

bool wal_field_next(struct bolt_slice *message, unsigned number, struct bolt_slice *out)
{
	struct proto p = proto_of(message->data, message->len);
	struct proto_field f;

	while (proto_next(&p, &f))
		if (f.number == number && f.type == 2) {
			*message = (struct bolt_slice){ p.at, (size_t)(p.end - p.at) };
			*out = (struct bolt_slice){ f.data, f.len };
			return true;
		}
	return false;
}

static struct wal_request only_message(const uint8_t *data, size_t len, unsigned shift)
{
	struct proto p = proto_of(data, len);
	struct wal_request request = { 0 };
	struct proto_field f;

	while (proto_next(&p, &f))
		if (f.type == 2 && f.number != REQUEST_HEADER && !request.kind)
			request = (struct wal_request){ f.number + shift, { f.data, f.len } };
	if (p.bad)
		request.kind = WAL_NOTHING;
	return request;
}

/* A bare v2 request of 3.5 begins with its method, in field 2: so the first message counts. */
struct wal_request wal_request_of(const struct wal_entry *entry)
{
	return only_message(entry->data, entry->type ? 0 : entry->len, 0);
}

/* RequestOp numbers its four kinds from 1, in the same order. */
struct wal_request wal_request_of_op(struct bolt_slice op)
{
	return only_message(op.data, op.len, WAL_RANGE - 1);
}

struct wal_write wal_write_of(struct wal_request request)
{
	struct wal_fields f;

	wal_fields_read(request.body, &f);
	if (request.kind == WAL_DELETE)
		return (struct wal_write){ .is_delete = true,
					   .key = f.bytes[1],
					   .end = f.bytes[2] };
	return (struct wal_write){ .key = f.bytes[1],
				   .value = f.bytes[2],
				   .lease = f.number[3],
				   .ignore_value = f.number[5],
				   .ignore_lease = f.number[6] };
}

static bool request_writes(struct wal_request request, int depth,
			   bool (*each)(void *arg, const struct wal_write *write), void *arg)
{
	if (request.kind == WAL_PUT || request.kind == WAL_DELETE) {
		const struct wal_write write = wal_write_of(request);
		return each(arg, &write);
	}
	if (request.kind != WAL_TXN || depth == WAL_TXN_DEPTH_MAX)
		return false;
	for (unsigned branch = WAL_TXN_SUCCESS; branch <= WAL_TXN_FAILURE; branch++)
		for (struct bolt_slice rest = request.body, op; wal_field_next(&rest, branch, &op);)
			if (request_writes(wal_request_of_op(op), depth + 1, each, arg))
				return true;
	return false;
}

bool wal_entry_writes(const struct wal_entry *entry,
		      bool (*each)(void *arg, const struct wal_write *write), void *arg)
{
	return request_writes(wal_request_of(entry), 0, each, arg);
}

/* The messages on the way from an entry to a comparison. */
enum part { PART_OTHER, PART_REQUEST, PART_TXN, PART_OP, PART_COMPARE };
enum { OP_TXN = 4, COMPARE_CREATE = 5, COMPARE_MOD };

static enum part part_in(enum part outer, unsigned number)
{
	if (outer == PART_TXN && number <= WAL_TXN_FAILURE)
		return number == WAL_TXN_COMPARE ? PART_COMPARE : PART_OP;
	return (outer == PART_REQUEST && number == WAL_TXN) ||
			       (outer == PART_OP && number == OP_TXN)
		       ? PART_TXN
		       : PART_OTHER;
}

static void bump_part(struct bolt_slice message, enum part part, int depth, uint64_t after,
		      uint64_t by, struct buf *out)
{
	struct proto p = proto_of(message.data, message.len);
	struct proto_field f;

	for (const uint8_t *from = p.at; proto_next(&p, &f); from = p.at) {
		const enum part inner = f.type == 2 ? part_in(part, f.number) : PART_OTHER;
		if (inner && depth <= 2 * WAL_TXN_DEPTH_MAX) {
			scoped(buf) struct buf copy = BUF_SECRET(out->max);
			bump_part((struct bolt_slice){ f.data, f.len }, inner, depth + 1, after, by,
				  &copy);
			proto_add_bytes(out, f.number, buf_str(&copy), copy.len);
		} else if (part == PART_COMPARE && !f.type && f.value > after &&
			   f.value <= INT64_MAX - by &&
			   (f.number == COMPARE_CREATE || f.number == COMPARE_MOD)) {
			proto_add_varint(out, f.number, f.value + by);
		} else {
			buf_add(out, from, (size_t)(p.at - from));
		}
	}
}

void wal_request_bump(struct bolt_slice data, uint64_t after, uint64_t by, struct buf *out)
{
	bump_part(data, PART_REQUEST, 0, after, by, out);
}
