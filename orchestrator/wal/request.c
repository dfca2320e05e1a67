#include "wal/request.h"

#include "etcd/proto.h"

enum { REQUEST_HEADER = 100 };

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
