/* KV/Range, KV/Txn and Watch/Watch; field numbers are those of rpc.proto and kv.proto. */
#include "etcd/etcd_records.h"

#include "etcd/grpc.h"
#include "etcd/proto.h"

#include <stdlib.h>

enum {
	CALL_MS = 60 * 1000,
	READS_MAX = 120,               /* in one transaction; a default etcd takes 128 */
	WRITE_BYTES = 4 * 1024 * 1024, /* that are on their way at once */
	PAGE = 10000,                  /* keys without values */
	MESSAGE_MAX = 256 * 1024 * 1024,
};

static uint64_t header_revision(const void *data, size_t len)
{
	return proto_in(proto_get(data, len, 1), 3).value;
}

/* Appends `inner` as a field, and empties it. */
static void move_message(struct buf *out, unsigned number, struct buf *inner)
{
	proto_add_bytes(out, number, buf_str(inner), inner->len);
	buf_clear(inner);
}

bool etcd_record_decode(struct arena *arena, const void *data, size_t len, bool with_value,
			struct etcd_record *out)
{
	const struct proto_field key = proto_get(data, len, 1), value = proto_get(data, len, 5);

	if (!key.len || memchr(key.data, 0, key.len))
		return false;
	*out = (struct etcd_record){ .key = arena_strndup(arena, (const char *)key.data, key.len),
				     .created = proto_get(data, len, 2).value,
				     .modified = proto_get(data, len, 3).value,
				     .lease = proto_get(data, len, 6).value };
	if (with_value) {
		out->value =
			value.len ? arena_strndup(arena, (const char *)value.data, value.len) : "";
		out->len = value.len;
	}
	return true;
}

void etcd_records_add(struct etcd_records *records, struct etcd_record record)
{
	if (records->count == records->room) {
		records->room = records->room ? 2 * records->room : 1024;
		records->list = mem_grow(records->list, records->room * sizeof(record));
	}
	records->list[records->count++] = record;
}

static int compare_key(const void *key, const void *record)
{
	return strcmp(key, ((const struct etcd_record *)record)->key);
}

struct etcd_record *etcd_records_find(const struct etcd_records *records, const char *key)
{
	return records->count ? bsearch(key, records->list, records->count, sizeof(*records->list),
					compare_key)
			      : NULL;
}

void etcd_records_release(struct etcd_records *records)
{
	free(records->list);
	*records = (struct etcd_records){ .list = NULL };
}

/* --- reading */

int etcd_records_page(struct etcd_client *client, const struct etcd_range *range,
		      struct arena *arena, struct etcd_records *out, struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(MESSAGE_MAX), answer = BUF_INIT(MESSAGE_MAX);
	const size_t before = out->count;
	struct etcd_record record;

	/* A key with its NUL is the first one after it.  As the end, a NUL alone means "none". */
	proto_add_bytes(&message, 1, range->after, strlen(range->after) + 1);
	proto_add_bytes(&message, 2, range->end, *range->end ? strlen(range->end) : 1);
	proto_add_varint(&message, 3, range->limit);
	proto_add_varint(&message, 4, out->revision);
	proto_add_varint(&message, 7, range->serializable);
	proto_add_varint(&message, 8, 1); /* keys_only */
	if (grpc_unary(client, "/etcdserverpb.KV/Range", &message, !range->serializable,
		       range->deadline, &answer, err))
		return -1;
	struct proto p = proto_of(buf_str(&answer), answer.len);
	for (struct proto_field f; proto_next(&p, &f);)
		if (f.number == 2 && etcd_record_decode(arena, f.data, f.len, false, &record))
			etcd_records_add(out, record);
	if (!out->revision)
		out->revision = header_revision(buf_str(&answer), answer.len);
	const bool more = proto_get(buf_str(&answer), answer.len, 3).value;
	return p.bad || (more && out->count == before) ? grpc_malformed("KV/Range", err) : more;
}

int etcd_records_list(struct etcd_client *client, const char *prefix, uint64_t revision,
		      struct arena *arena, struct etcd_records *out, struct err *err)
{
	struct etcd_range range = { .after = arena_printf(arena, "%s/", prefix),
				    .end = arena_printf(arena, "%s0", prefix), /* '0' follows '/' */
				    .limit = PAGE };

	out->count = 0;
	out->revision = revision;
	for (;; range.after = out->list[out->count - 1].key) {
		range.deadline = deadline_in(CALL_MS);
		const int more = etcd_records_page(client, &range, arena, out, err);
		if (more <= 0)
			return more;
	}
}

/* One transaction of reads: each call costs a tunnel and a TLS handshake. */
static int fetch_some(struct etcd_client *client, struct etcd_record *const records[], size_t count,
		      uint64_t revision, struct arena *arena, struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(MESSAGE_MAX), op = BUF_INIT(MESSAGE_MAX),
			       range = BUF_INIT(MESSAGE_MAX), answer = BUF_SECRET(MESSAGE_MAX);
	struct proto_field f;
	size_t done = 0;

	for (size_t i = 0; i < count; i++) {
		proto_add_bytes(&range, 1, records[i]->key, strlen(records[i]->key));
		proto_add_varint(&range, 4, revision);
		move_message(&op, 1, &range);
		move_message(&message, 2, &op);
	}
	if (grpc_unary(client, "/etcdserverpb.KV/Txn", &message, true, deadline_in(CALL_MS),
		       &answer, err))
		return -1;
	for (struct proto p = proto_of(buf_str(&answer), answer.len); proto_next(&p, &f);) {
		struct etcd_record got;
		if (f.number != 3)
			continue;
		const struct proto_field kv = proto_in(proto_in(f, 1), 2);
		if (done == count || !etcd_record_decode(arena, kv.data, kv.len, true, &got) ||
		    strcmp(got.key, records[done]->key) != 0)
			return grpc_malformed("KV/Txn", err);
		*records[done++] = got;
	}
	return done == count ? 0 : grpc_malformed("KV/Txn", err);
}

int etcd_records_fetch(struct etcd_client *client, struct etcd_record *const records[],
		       size_t count, uint64_t revision, struct arena *arena, struct err *err)
{
	for (size_t at = 0, most = READS_MAX; at < count;) {
		const size_t some = count - at < most ? count - at : most;
		if (!fetch_some(client, records + at, some, revision, arena, err))
			at += some;
		else if (err->code == ERR_ETCD && !err->cause && some > 1)
			most = some / 2; /* a low --max-txn-ops, or very large values */
		else
			return -1;
	}
	*err = ERR_INIT;
	return 0;
}

/* --- history */

struct watch {
	void (*each)(void *arg, const struct etcd_event *event);
	void *arg;
	uint64_t compacted;  /* what etcd has answered instead of events; 0: nothing */
	uint64_t seen, last; /* revisions; `last` is the newest when the watch began */
	bool ended;
};

static void pass_event(struct watch *watch, struct proto_field message)
{
	const struct proto_field now = proto_in(message, 2), before = proto_in(message, 3);
	struct etcd_event event = { .deleted = proto_in(message, 1).value == 1 };
	struct arena *arena = arena_new();

	watch->seen = proto_in(now, 3).value;
	etcd_record_decode(arena, before.data, before.len, true, &event.before);
	if (etcd_record_decode(arena, now.data, now.len, true, &event.now))
		watch->each(watch->arg, &event);
	arena_wipe(arena);
}

/* etcd never ends a watch, so this does: by failing, with `ended` set. */
static int on_watch_message(void *arg, const void *data, size_t len, struct err *err)
{
	struct watch *watch = arg;
	struct proto p = proto_of(data, len);
	struct proto_field f;
	char reason[200];

	while (proto_next(&p, &f))
		if (f.number == 11)
			pass_event(watch, f);
	if (!watch->last)
		watch->last = header_revision(data, len);
	if (p.bad || !watch->last)
		return grpc_malformed("Watch", err);
	watch->compacted = proto_get(data, len, 5).value;
	if (!watch->compacted && proto_get(data, len, 4).value) {
		f = proto_get(data, len, 6);
		proto_text(&f, reason, sizeof(reason));
		return err_set(err, ERR_ETCD, "etcd has cancelled the watch: %s", reason);
	}
	const bool fragment = proto_get(data, len, 7).value;
	watch->ended = watch->compacted || (watch->seen >= watch->last && !fragment);
	return watch->ended ? err_set(err, ERR_ETCD, "the watch has ended") : 0;
}

/* All keys are watched: then every revision has an event, and the last one shows the end. */
int etcd_history(struct etcd_client *client,
		 void (*each)(void *arg, const struct etcd_event *event), void *arg,
		 uint64_t *oldest, struct err *err)
{
	struct watch watch = { each, arg, .seen = 1 };

	*oldest = 0;
	do {
		scoped(buf) struct buf message = BUF_INIT(64), create = BUF_INIT(64);
		proto_add_bytes(&create, 1, "\0", 1);
		proto_add_bytes(&create, 2, "\0", 1);
		proto_add_varint(&create, 3, *oldest + 1);
		proto_add_varint(&create, 6, 1); /* prev_kv */
		proto_add_varint(&create, 8, 1); /* fragment */
		move_message(&message, 1, &create);
		const struct grpc_call call = { .method = "/etcdserverpb.Watch/Watch",
						.message = &message,
						.has_leader = true,
						.deadline = deadline_in(10 * CALL_MS),
						.stall_ms = CALL_MS,
						.max = MESSAGE_MAX,
						.on_message = on_watch_message,
						.arg = &watch };
		watch.ended = false;
		if (!grpc_do(client, &call, err))
			return err_set(err, ERR_ETCD, "etcd has ended the watch early");
		if (!watch.ended)
			return -1;
		if (watch.compacted && watch.compacted <= *oldest)
			return grpc_malformed("Watch", err);
		if (watch.compacted)
			*oldest = watch.seen = watch.compacted;
	} while (watch.compacted && watch.seen < watch.last);
	*err = ERR_INIT;
	return 0;
}

/* --- writing */

enum comparison { EQUAL = 0, LESS = 2 };
enum compared { CREATED = 1, MODIFIED = 2 }; /* both revisions are 0 for an absent key */

static void add_compare(struct buf *txn, const char *key, enum compared what, enum comparison how,
			uint64_t revision)
{
	scoped(buf) struct buf compare = BUF_INIT(MESSAGE_MAX);

	proto_add_varint(&compare, 1, how);
	proto_add_varint(&compare, 2, what);
	proto_add_bytes(&compare, 3, key, strlen(key));
	proto_add_varint(&compare, what == CREATED ? 5 : 6, revision);
	move_message(txn, 1, &compare);
}

static void encode_write(const struct etcd_write *write, bool trial, struct buf *txn)
{
	scoped(buf) struct buf request = BUF_SECRET(MESSAGE_MAX), op = BUF_SECRET(MESSAGE_MAX);

	if (trial)
		add_compare(txn, write->key, MODIFIED, LESS, 0);
	if (write->unless_recreated)
		add_compare(txn, write->key, CREATED, LESS, write->expected + 1);
	else
		add_compare(txn, write->key, MODIFIED, EQUAL, write->expected);
	proto_add_bytes(&request, 1, write->key, strlen(write->key));
	if (write->value)
		proto_add_bytes(&request, 2, write->value, write->len);
	move_message(&op, write->value ? 2 : 3, &request);
	move_message(txn, 2, &op);
}

#define UNANSWERED UINT64_MAX

static int on_written(void *arg, const void *data, size_t len, struct err *err)
{
	struct etcd_write *write = arg;
	const uint64_t revision = header_revision(data, len);

	write->revision = proto_get(data, len, 2).value ? revision : 0;
	return revision ? 0 : grpc_malformed("KV/Txn", err);
}

/*
 * The calls share a connection: a tunnel and a TLS handshake for each would take most of the time.
 */
static int write_some(struct etcd_client *client, struct etcd_write writes[], size_t count,
		      bool trial, struct err *err)
{
	struct buf messages[HTTP_STREAMS_MAX];
	struct grpc_call calls[HTTP_STREAMS_MAX] = { 0 };

	for (size_t i = 0; i < count; i++) {
		messages[i] = (struct buf)BUF_SECRET(MESSAGE_MAX);
		encode_write(&writes[i], trial, &messages[i]);
		writes[i].revision = UNANSWERED;
		calls[i] = (struct grpc_call){ .method = "/etcdserverpb.KV/Txn",
					       .message = &messages[i],
					       .has_leader = true,
					       .deadline = deadline_in(CALL_MS),
					       .on_message = on_written,
					       .arg = &writes[i] };
	}
	int failed = grpc_do_all(client, calls, count, err);
	for (size_t i = 0; i < count; i++) {
		buf_release(&messages[i]);
		if (writes[i].revision != UNANSWERED)
			continue;
		writes[i].revision = 0;
		failed = failed ? failed : grpc_malformed("KV/Txn", err);
	}
	return failed;
}

int etcd_write(struct etcd_client *client, struct etcd_write writes[], size_t count, bool trial,
	       struct err *err)
{
	/* without TLS, curl 7.88 cannot use an HTTP/2 connection twice */
	const size_t most = strncmp(client->url, "https:", 6) == 0 ? HTTP_STREAMS_MAX : 1;

	for (size_t first = 0, end = 0; first < count; first = end) {
		for (size_t bytes = 0; end < count && end - first < most && bytes < WRITE_BYTES;)
			bytes += writes[end++].len;
		if (write_some(client, writes + first, end - first, trial, err))
			return -1;
	}
	return 0;
}
