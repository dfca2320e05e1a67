/*
 * store_s3_put: writes an object to S3.  An object that fits in one part is buffered and sent with
 * a single PUT.  A larger one is a multipart upload: two parts upload at once, each in its own
 * thread, while the third fills.  The threads share only the store's constant settings; a part
 * belongs to its thread until that is joined.
 */
#include "store/s3/store_s3_put.h"

#include "base/digest.h"
#include "base/log.h"
#include "store/s3/sigv4.h"

#include <stdlib.h>

enum { PARTS_MAX = 10000 };
enum { CLEANUP_MS = 10 * 1000, CLEANUP_ATTEMPTS = 3, HEADERS_MAX = 8 };
enum { BODY_MAX = PARTS_MAX * (6 * S3_ETAG_SIZE + 100) };

/* With is_new, the request fails if the object exists.  `more` is one more header, or NULL. */
static void set_create_headers(const struct s3_put *put, bool is_new, const char *more,
			       const char *headers[HEADERS_MAX])
{
	size_t n = 0;

	headers[n++] = arena_printf(put->arena, "%s: %s", put->s3.dialect->put_id_header, put->id);
	if (more)
		headers[n++] = more;
	if (is_new)
		headers[n++] = "If-None-Match: *";
	if (put->store->sse)
		headers[n++] = arena_printf(put->arena, "x-amz-server-side-encryption: %s",
					    put->store->sse);
	if (put->store->kms_key_id)
		headers[n++] =
			arena_printf(put->arena, "x-amz-server-side-encryption-aws-kms-key-id: %s",
				     put->store->kms_key_id);
	headers[n] = NULL;
}

enum key_owner { NOBODY, WE, ANOTHER };

/* Finds out who wrote the object at our key, and its size in bytes if it exists. */
static int find_key_owner(const struct s3_put *put, const struct s3 *s3, enum key_owner *owner,
			  uint64_t *size, struct err *err)
{
	scoped(s3_answer) struct s3_answer answer = { .sent = 0 };
	bool missing;

	*owner = NOBODY;
	if (!store_s3_head(s3, put->key, &answer, size, &missing, err))
		*owner = strcmp(s3_header(&answer, S3_PUT_ID), put->id) == 0 ? WE : ANOTHER;
	else if (!missing)
		return -1;
	else
		*err = ERR_INIT;
	return 0;
}

static int key_exists_already(const struct s3_put *put, struct err *err)
{
	return store_exists_already(put->s3.name, put->key, err);
}

static int check_key_is_free(const struct s3_put *put, struct err *err)
{
	enum key_owner owner;
	uint64_t size;

	if (find_key_owner(put, &put->s3, &owner, &size, err))
		return -1;
	return owner == NOBODY ? 0 : key_exists_already(put, err);
}

/* 0: our object exists and is complete.  This also settles a request whose response was lost. */
static int check_key_is_ours(struct s3_put *put, struct err *err)
{
	enum key_owner owner;
	uint64_t size;

	if (find_key_owner(put, &put->s3, &owner, &size, err))
		return -1;
	if (owner == ANOTHER)
		return key_exists_already(put, err);
	if (owner == NOBODY || size != put->total)
		return err_set(
			err, ERR_STORE, "%s/%s: the server accepted the upload, but the object %s",
			put->s3.name, put->key, owner == WE ? "has the wrong size" : "is missing");
	put->uncertain = false;
	return 0;
}

void *store_s3_put_begin(void *impl, const char *name, bool replaces, struct err *err)
{
	struct store_s3 *store = impl;
	uint8_t id[16];

	if (store_s3_check_writable(store, err))
		return NULL;
	struct s3_put *put = mem_zalloc(sizeof(*put));
	put->store = store;
	put->s3 = store->s3;
	put->s3.stopped = &put->stopped;
	put->arena = arena_new();
	put->key = arena_printf(put->arena, "%s%s", store->prefix, name);
	random_bytes(id, sizeof(id));
	digest_hex(id, sizeof(id), put->id);
	put->replaces = replaces;
	if (!replaces && check_key_is_free(put, err)) {
		store_s3_put_free(put);
		return NULL;
	}
	return put;
}

/* --- the request that makes the object appear */

int store_s3_put_commit(struct s3_put *put, const char *query, const void *body, size_t len,
			bool is_new, struct err *err)
{
	const char *headers[HEADERS_MAX];
	struct s3_call call = { .method = "PUT",
				.key = put->key,
				.query = query,
				.headers = headers,
				.body = body ? body : "",
				.body_len = len };
	scoped(s3_answer) struct s3_answer answer;

	set_create_headers(put, is_new, query ? NULL : put->store->dialect->whole_header, headers);
	put->uncertain = true;
	if (!s3_do(&put->s3, &call, &answer, err))
		return put->replaces ? 0 : check_key_is_ours(put, err);
	long status = answer.http.status;
	const bool exists =
		status == 412 || text_same(answer.refusal.code, put->s3.dialect->key_exists);
	if (exists && answer.sent > 1) /* an earlier attempt may have created it */
		return check_key_is_ours(put, err);
	put->uncertain = status == 0 || status >= 500 || answer.broken;
	if (status == 501 && is_new) /* no If-None-Match support: rely on our earlier HEAD */
		return store_s3_put_commit(put, query, body, len, false, err);
	return exists ? key_exists_already(put, err) : -1;
}

/* --- an object in parts */

/* Cleaning up must not take long. */
static struct s3 for_cleanup(struct s3 s3, unsigned attempts)
{
	s3.attempts = attempts;
	if (s3.stall_ms > CLEANUP_MS)
		s3.stall_ms = CLEANUP_MS;
	return s3;
}

int store_s3_begin_upload(struct s3_put *put, struct err *err)
{
	const char *headers[HEADERS_MAX];
	struct s3_call call = { .method = "POST",
				.key = put->key,
				.query = "uploads=",
				.headers = headers,
				.body = "",
				.cancel_ms = CLEANUP_MS }; /* aborting needs the upload id */
	const struct s3 cleanup = for_cleanup(put->s3, 1);
	scoped(s3_answer) struct s3_answer answer;

	store_s3_abort_stale(&cleanup, put->key, strlen(put->store->prefix));
	set_create_headers(put, false, NULL, headers);
	if (s3_do(&put->s3, &call, &answer, err))
		return -1;
	if (s3_xml_upload_id(put->arena, answer.http.body.data, answer.http.body.len,
			     &put->upload_id, err)) {
		store_s3_hint_not_s3(err);
		return err_in(err, "%s/%s: POST", put->s3.name, put->key);
	}
	return 0;
}

static int write_upload_query(const struct s3_put *put, unsigned number, struct buf *out,
			      struct err *err)
{
	if ((number && buf_addf(out, "partNumber=%u&", number)) || buf_adds(out, "uploadId=") ||
	    sigv4_encode(out, put->upload_id, false))
		return err_set(err, ERR_STORE, "the upload id is too long");
	return 0;
}

int store_s3_send_part(struct s3_part *part)
{
	const struct s3_put *put = part->put;
	scoped(buf) struct buf query = BUF_INIT(8192);
	scoped(s3_answer) struct s3_answer answer = { .sent = 0 };
	struct s3_call call = {
		.method = "PUT", .key = put->key, .body = part->data, .body_len = part->len
	};

	if (write_upload_query(put, part->number, &query, &part->err))
		return -1;
	call.query = buf_str(&query);
	if (s3_do(&put->s3, &call, &answer, &part->err))
		return err_in(&part->err, "part %u", part->number);
	const char *etag = s3_header(&answer, S3_ETAG);
	if (!*etag || strlen(etag) >= S3_ETAG_SIZE)
		return err_set(&part->err, ERR_STORE, "%s/%s: part %u: the response has no ETag",
			       put->s3.name, put->key, part->number);
	memcpy(part->etag, etag, strlen(etag) + 1);
	return 0;
}

static void *run_part_thread(void *arg)
{
	struct s3_part *part = arg;

	part->failed = part->put->store->dialect->send_part(part);
	return NULL;
}

static int join_part(struct s3_put *put, struct s3_part *part, struct err *err)
{
	if (!part->running)
		return 0;
	pthread_join(part->thread, NULL);
	part->running = false;
	mem_unmap(part->data, put->store->part_size);
	part->data = NULL;
	part->len = 0;
	put->in_flight--;
	if (part->failed) {
		*err = part->err;
		return -1;
	}
	memcpy(put->etags[part->number - 1], part->etag, S3_ETAG_SIZE);
	return 0;
}

/* Waits for the oldest part when as many as allowed are in flight. */
static int wait_for_slot(struct s3_put *put, struct err *err)
{
	const size_t most = put->store->in_flight;

	return put->in_flight == most
		       ? join_part(put, &put->slots[(put->filling + S3_SLOTS - most) % S3_SLOTS],
				   err)
		       : 0;
}

/* Starts to send the part that was filled; the next slot is free then. */
static int start_part(struct s3_put *put, struct err *err)
{
	struct s3_part *part = &put->slots[put->filling];
	const struct store_s3_dialect *dialect = put->store->dialect;
	size_t next = (put->filling + 1) % S3_SLOTS;

	if (!put->parts && dialect->begin_upload && dialect->begin_upload(put, err))
		return -1;
	if (put->parts == PARTS_MAX)
		return err_set(err, ERR_STORE, "%s/%s: more than %d parts", put->s3.name, put->key,
			       PARTS_MAX);
	if (wait_for_slot(put, err))
		return -1;
	if (put->parts % 64 == 0)
		put->etags = mem_grow(put->etags, (put->parts + 64) * sizeof(*put->etags));
	part->number = ++put->parts;
	part->put = put;
	part->err = ERR_INIT;
	if (pthread_create(&part->thread, NULL, run_part_thread, part))
		return err_set(err, ERR_STORE, "cannot start a thread for a part");
	part->running = true;
	put->in_flight++;
	put->filling = next;
	return 0;
}

int store_s3_put_write(void *impl, const void *data, size_t len, struct err *err)
{
	struct s3_put *put = impl;
	const char *from = data;
	const size_t size = put->store->part_size;
	/*
	 * While as many parts as allowed are in flight, fill only a quarter of the next one.  So we
	 * hold 36 MiB at most, or 6 MiB with small parts.
	 */
	const size_t quarter = size / 4;

	while (len) {
		struct s3_part *part = &put->slots[put->filling];
		if (part->len == size) { /* more data follows, so this is not the last part */
			if (start_part(put, err))
				return -1;
			continue;
		}
		if (part->len == quarter && wait_for_slot(put, err))
			return -1;
		if (!part->data)
			part->data = mem_map(size);
		size_t room = (part->len < quarter ? quarter : size) - part->len;
		size_t n = len < room ? len : room;
		memcpy(part->data + part->len, from, n);
		part->len += n;
		put->total += n;
		from += n;
		len -= n;
	}
	return 0;
}

/* UNCONDITIONAL: retry without If-None-Match, which the server does not know. */
enum outcome { FAILED = -1, DONE, RETRY, UNCONDITIONAL };

/*
 * S3 may send status 200 at once, and an error much later in the body.  The object may exist all
 * the same.
 */
static enum outcome try_complete(struct s3_put *put, const struct s3_call *call, struct err *err)
{
	scoped(s3_answer) struct s3_answer answer;
	const bool was_uncertain = put->uncertain; /* after an earlier attempt */

	put->uncertain = true;
	int failed = s3_do(&put->s3, call, &answer, err);
	long status = answer.http.status;
	if (failed && (was_uncertain || answer.sent > 1) && (status == 404 || status == 412))
		return check_key_is_ours(put, err) ? FAILED : DONE;
	if (failed) {
		put->uncertain = was_uncertain || status == 0 || status >= 500 || answer.broken;
		return status == 501   ? UNCONDITIONAL
		       : status == 412 ? key_exists_already(put, err)
				       : FAILED;
	}
	int refused =
		s3_xml_complete(answer.http.body.data, answer.http.body.len, &answer.refusal, err);
	if (refused == 0)
		return check_key_is_ours(put, err) ? FAILED : DONE;
	if (refused < 0) {
		store_s3_hint_not_s3(err);
		return err_in(err, "%s/%s: POST", put->s3.name, put->key);
	}
	s3_set_refusal_error(&put->s3, call, &answer, err);
	const char *code = answer.refusal.code;
	return text_same(code, "InternalError") || text_same(code, "SlowDown") ? RETRY : FAILED;
}

int store_s3_complete_upload(struct s3_put *put, struct err *err)
{
	static const char *const is_new[] = { "If-None-Match: *", NULL };
	scoped(buf) struct buf query = BUF_INIT(8192);
	scoped(buf) struct buf body = BUF_INIT(BODY_MAX);

	if (write_upload_query(put, 0, &query, err))
		return -1;
	if (s3_xml_write_complete(put->etags, put->parts, &body))
		return err_set(err, ERR_STORE, "%s/%s: the ETags are too long", put->s3.name,
			       put->key);
	struct s3_call call = { .method = "POST",
				.key = put->key,
				.query = buf_str(&query),
				.headers = is_new,
				.body = body.data,
				.body_len = body.len };
	for (unsigned attempt = 1;; attempt++) {
		enum outcome outcome = try_complete(put, &call, err);
		if (outcome == DONE)
			return 0;
		if (outcome == UNCONDITIONAL && call.headers)
			call.headers = NULL;
		else if (outcome != RETRY || attempt >= put->s3.attempts ||
			 s3_wait_before_retry(&put->s3, attempt, err))
			return -1;
	}
}

int store_s3_put_end(void *impl, struct err *err)
{
	struct s3_put *put = impl;

	if (put->parts && start_part(put, err))
		return -1;
	for (size_t i = 0; i < S3_SLOTS; i++) { /* the oldest first, to report its error */
		if (join_part(put, &put->slots[(put->filling + i) % S3_SLOTS], err))
			return -1;
	}
	const struct s3_part *only = &put->slots[put->filling];
	if ((!put->replaces && check_key_is_free(put, err)) ||
	    (put->parts
		     ? put->store->dialect->complete_upload(put, err)
		     : store_s3_put_commit(put, NULL, only->data, only->len, !put->replaces, err)))
		return -1;
	*err = ERR_INIT;
	put->done = true;
	return 0;
}

/* --- cleaning up */

/* Leaves the object alone if another writer created it. */
static void remove_object(const struct s3_put *put, const struct s3 *cleanup)
{
	scoped(s3_answer) struct s3_answer answer = { .sent = 0 };
	struct s3_call call = { .method = "DELETE", .key = put->key };
	struct err err = ERR_INIT;
	enum key_owner owner;
	uint64_t size;

	if (!find_key_owner(put, cleanup, &owner, &size, &err) && owner != WE)
		return;
	if (err.code || s3_do(cleanup, &call, &answer, &err))
		log_at(0, "an object may be left on the server: %s", err.text);
}

void store_s3_put_stop(void *impl)
{
	struct s3_put *put = impl;

	put->stopped = true;
}

void store_s3_put_free(void *impl)
{
	struct s3_put *put = impl;

	if (put->in_flight)
		store_s3_put_stop(put);
	for (size_t i = 0; i < S3_SLOTS; i++) {
		join_part(put, &put->slots[i], NO_ERR);
		mem_unmap(put->slots[i].data, put->store->part_size);
	}
	if (!put->done) { /* remove what is on the server, also when the caller was interrupted */
		struct s3 cleanup = for_cleanup(put->store->s3, CLEANUP_ATTEMPTS);
		cleanup.cancel_fd = -1;
		if (put->upload_id)
			store_s3_abort(&cleanup, put->key, put->upload_id);
		/* when replacing, ours may be the only one left */
		if (put->uncertain && !put->replaces)
			remove_object(put, &cleanup);
	}
	free(put->etags);
	arena_free(put->arena);
	free(put);
}
