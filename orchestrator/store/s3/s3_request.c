#include "store/s3/s3_request.h"

#include "base/base64.h"
#include "base/digest.h"
#include "base/log.h"
#include "store/s3/sigv4.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

enum { ATTEMPTS = 5, BACK_OFF_MS = 200, STALL_MS = 60 * 1000, POLL_MS = 100, URL_MAX = 16 * 1024 };
enum { LONGEST_MS = 24 * 3600 * 1000 };

static const char *const header_names[S3_HEADERS] = {
	[S3_ETAG] = "etag",
	[S3_DATE] = "date",
	[S3_REQUEST_ID] = "x-amz-request-id",
	[S3_REGION] = "x-amz-bucket-region",
	[S3_LENGTH] = "content-length",
	[S3_RANGE] = "content-range",
	[S3_MODIFIED] = "last-modified",
	[S3_ERROR_CODE] = "x-ms-error-code",
	[S3_SSE] = "x-amz-server-side-encryption",
	[S3_KMS_KEY_ID] = "x-amz-server-side-encryption-aws-kms-key-id",
};

void s3_init(struct s3 *s3, const struct s3_dialect *dialect, const char *bucket,
	     const struct aws_env *env, const struct store_settings *settings)
{
	*s3 = (struct s3){ .dialect = dialect,
			   .env = *env,
			   .pool = http_pool_new(),
			   .bucket = arena_strdup(env->arena, bucket),
			   .name = arena_printf(env->arena, "%s://%s", dialect->scheme, bucket),
			   .stall_ms = settings->stall_ms ? settings->stall_ms : STALL_MS,
			   .cancel_fd = settings->cancel_fd,
			   .attempts = ATTEMPTS };
}

void s3_release(struct s3 *s3)
{
	http_pool_free(s3->pool);
	s3_keys_free(s3->keys);
	aws_env_release(&s3->env);
}

void s3_answer_release(struct s3_answer *answer)
{
	http_answer_release(&answer->http);
}

const char *s3_header(const struct s3_answer *answer, enum s3_header header)
{
	return answer->headers[header].value;
}

/* --- one attempt */

struct attempt {
	const struct s3 *s3;
	const struct s3_call *call;
	struct s3_answer *answer;
	struct s3_message message;
	struct buf path, url; /* without credentials */
	bool begun;           /* on_body was called */
};

static int pass_body(void *arg, const void *data, size_t len, struct err *err)
{
	struct attempt *a = arg;

	a->begun = true;
	return a->call->on_body(a->call->arg, a->answer->headers, data, len, err);
}

/*
 * A bucket with Object Lock refuses a PUT without a checksum, and every bucket a DeleteObjects.
 * Every server knows this one; a machine that does not allow MD5 sends none.
 */
static const char *content_md5(struct arena *arena, const struct s3_call *call)
{
	scoped(buf) struct buf text = BUF_INIT(64);
	uint8_t md5[MD5_SIZE];

	if ((!text_same(call->method, "PUT") && !text_same(call->query, S3_DELETE_QUERY)) ||
	    digest_md5(call->body, call->body_len, md5) ||
	    base64_encode(md5, sizeof(md5), true, &text))
		return NULL;
	return arena_printf(arena, "Content-MD5: %s", buf_str(&text));
}

void s3_message_add(struct s3_message *message, const char *header)
{
	if (header && message->header_count < S3_MESSAGE_HEADERS_MAX)
		message->headers[message->header_count++] = header;
}

static int write_message(struct attempt *a, struct err *err)
{
	const struct s3_call *call = a->call;
	struct s3_message *message = &a->message;

	if (buf_adds(&a->path, a->s3->path) ||
	    buf_adds(&a->path, call->key ? "/" : a->s3->dialect->after_bucket) ||
	    (call->key && sigv4_encode(&a->path, call->key, true)) ||
	    buf_addf(&a->url, "%s%s%s%s", a->s3->base, buf_str(&a->path), call->query ? "?" : "",
		     call->query ? call->query : ""))
		return err_set(err, ERR_USAGE, "the object name is too long");
	message->path = buf_str(&a->path);
	message->url = buf_str(&a->url);
	s3_message_add(message, content_md5(message->arena, call));
	for (size_t i = 0; call->headers && call->headers[i]; i++)
		s3_message_add(message, call->headers[i]);
	if (a->s3->dialect->authorize(a->s3, call, message, err))
		return -1;
	s3_message_add(message, "Expect:");       /* do not wait for "100 Continue" */
	s3_message_add(message, "Content-Type:"); /* not a form */
	return 0;
}

static int send_once(struct attempt *a, struct err *err)
{
	const struct s3_call *call = a->call;
	struct s3_answer *answer = a->answer;

	if (write_message(a, err))
		return -1;
	/* after a write we must know how often it was sent */
	const bool may_repeat = text_among(call->method, " GET HEAD DELETE ");
	struct http_request request = { .method = call->method,
					.url = a->message.url,
					.headers = a->message.headers,
					.body = call->body,
					.body_len = call->body_len,
					.tls.ca = a->s3->env.ca,
					.pool = may_repeat ? a->s3->pool : NULL,
					.deadline = deadline_in(LONGEST_MS),
					.stall_ms = a->s3->stall_ms,
					.cancel_fd = a->s3->cancel_fd,
					.stopped = a->s3->stopped,
					.cancel_ms = call->cancel_ms,
					.body_max = S3_XML_MAX,
					.on_body = call->on_body ? pass_body : NULL,
					.arg = a,
					.keep_refusals = true,
					.headers_to_keep = answer->headers };
	int failed = http_do(&request, &answer->http, err);
	if (failed && err->code == ERR_KUBE)
		err->code = ERR_STORE;
	return failed;
}

/* Returns 0 for any HTTP status. */
static int try_once(struct attempt *a, struct err *err)
{
	struct s3_answer *answer = a->answer;

	a->message = (struct s3_message){ .arena = arena_new() };
	a->path = a->url = (struct buf)BUF_INIT(URL_MAX);
	http_answer_release(&answer->http);
	answer->http = (struct http_answer){ .status = 0 };
	answer->refusal = (struct s3_refusal){ .code = "" };
	int failed = send_once(a, err);
	if (!failed && answer->http.status >= 300)
		s3_xml_error(answer->http.body.data, answer->http.body.len, &answer->refusal);
	if (!*answer->refusal.code)
		snprintf(answer->refusal.code, sizeof(answer->refusal.code), "%.63s",
			 s3_header(answer, S3_ERROR_CODE));
	log_at(6, "%s: %s %s: %ld %s", a->s3->dialect->scheme, a->call->method, buf_str(&a->url),
	       failed ? 0 : answer->http.status, failed ? err->text : answer->refusal.code);
	buf_release(&a->path);
	buf_release(&a->url);
	arena_wipe(a->message.arena);
	if (failed)
		answer->http.status = 0;
	return failed;
}

/* --- retries */

static bool may_retry_status(const struct s3_answer *answer)
{
	const char *code = answer->refusal.code;
	long status = answer->http.status;

	return (status >= 500 && status != 501) || status == 429 ||
	       strcmp(code, "RequestTimeout") == 0 || strcmp(code, "OperationAborted") == 0 ||
	       strcmp(code, "ConditionalRequestConflict") == 0;
}

int s3_wait_before_retry(const struct s3 *s3, unsigned attempt, struct err *err)
{
	struct pollfd fd = { .fd = s3->cancel_fd, .events = POLLIN };
	uint16_t random;

	random_bytes(&random, sizeof(random));
	uint64_t ms = (uint64_t)BACK_OFF_MS << (attempt < 6 ? attempt - 1 : 5);
	uint64_t deadline = deadline_in(ms / 2 + random % ms);
	do {
		int left = ms_until(deadline);
		if (poll(&fd, 1, left < POLL_MS ? left : POLL_MS) > 0 ||
		    (s3->stopped && *s3->stopped))
			return err_set(err, ERR_CANCELLED, "interrupted");
	} while (ms_until(deadline) > 0);
	return 0;
}

int s3_do(const struct s3 *s3, const struct s3_call *call, struct s3_answer *answer,
	  struct err *err)
{
	struct attempt a = { s3, call, answer, .begun = false };

	*answer = (struct s3_answer){ .sent = 0 };
	for (size_t i = 0; i < S3_HEADERS; i++)
		answer->headers[i].name = header_names[i];
	answer->headers[S3_PUT_ID].name = s3->dialect->put_id_header;
	for (;;) {
		answer->sent++;
		int failed = try_once(&a, err);
		bool again = failed ? answer->http.broken && !a.begun : may_retry_status(answer);
		answer->broken |= failed && answer->http.broken;
		if (!failed && answer->http.status >= 200 && answer->http.status < 300) {
			if (answer->sent > 1)
				*err = ERR_INIT; /* forget the errors of earlier attempts */
			return 0;
		}
		if (again && answer->sent < s3->attempts) {
			if (s3_wait_before_retry(s3, answer->sent, err))
				return -1;
			continue;
		}
		if (!failed)
			return s3_set_refusal_error(s3, call, answer, err);
		if (a.begun && !answer->http.broken && err->code != ERR_TIMEOUT &&
		    err->code != ERR_CANCELLED)
			return -1; /* the error of on_body */
		if (answer->http.broken)
			err_because(err, CAUSE_NO_ANSWER);
		return err_in(err, "%s/%.300s: %s", s3->name, call->key ? call->key : "",
			      call->method);
	}
}

/* --- the error of a refusal */

/* These clear up by themselves: the clock syncs, credentials renew, a new upload starts. */
static bool is_transient(const char *code)
{
	return strcmp(code, "RequestTimeTooSkewed") == 0 || strcmp(code, "ExpiredToken") == 0 ||
	       strcmp(code, "NoSuchUpload") == 0;
}

/* Ceph also answers 403 when a bucket is full. */
static bool refuses_credentials(long status, const char *code)
{
	return status == 400 ? text_among(code, " ExpiredToken InvalidToken ")
			     : (status == 401 || status == 403) &&
				       !text_among(code, " QuotaExceeded RequestTimeTooSkewed ");
}

int s3_set_refusal_error(const struct s3 *s3, const struct s3_call *call,
			 const struct s3_answer *answer, struct err *err)
{
	const struct s3_refusal *refusal = &answer->refusal;
	long status = answer->http.status;
	scoped(mem) char *where =
		mem_printf("%s/%.200s: %s", s3->name, call->key ? call->key : "", call->method);

	s3->dialect->explain(s3, where, answer, err);
	if (status >= 500 || status == 429)
		err_hint(err, "the request failed several times; try again later");
	if (may_retry_status(answer))
		err_because(err, CAUSE_NO_ANSWER);
	else if (refuses_credentials(status, *refusal->code ? refusal->code : "-"))
		err_because(err, CAUSE_DENIED);
	err->lasts = status >= 300 && !may_retry_status(answer) && !is_transient(refusal->code);
	return -1;
}
