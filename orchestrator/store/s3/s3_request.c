#include "store/s3/s3_request.h"

#include "base/base64.h"
#include "base/digest.h"
#include "base/log.h"
#include "base/text.h"
#include "store/s3/sigv4.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

enum { ATTEMPTS = 5, BACK_OFF_MS = 200, STALL_MS = 60 * 1000, POLL_MS = 100, URL_MAX = 16 * 1024 };
enum { SKEW_SECONDS = 300, LONGEST_MS = 24 * 3600 * 1000, HEADERS_MAX = SIGV4_HEADERS_MAX + 6 };

static const char *const header_names[S3_HEADERS] = {
	[S3_ETAG] = "etag",
	[S3_DATE] = "date",
	[S3_REQUEST_ID] = "x-amz-request-id",
	[S3_REGION] = "x-amz-bucket-region",
	[S3_LENGTH] = "content-length",
	[S3_RANGE] = "content-range",
	[S3_MODIFIED] = "last-modified",
	[S3_PUT_ID] = S3_PUT_ID_HEADER,
	[S3_SSE] = "x-amz-server-side-encryption",
	[S3_KMS_KEY_ID] = "x-amz-server-side-encryption-aws-kms-key-id",
};

static int check_bucket(const char *bucket, struct err *err)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789.-_";
	size_t len = strlen(bucket);

	if (len < 3 || len > 63 || strspn(bucket, allowed) != len || strstr(bucket, "..") ||
	    bucket[0] == '.' || bucket[0] == '-')
		return err_set(err, ERR_USAGE, "\"%.80s\" is not a valid bucket name", bucket);
	return 0;
}

/*
 * AWS's certificate does not cover a bucket with a dot, and a host name has no capitals or
 * underscores.
 */
static bool is_host_name(const char *bucket)
{
	return strspn(bucket, "abcdefghijklmnopqrstuvwxyz0123456789-") == strlen(bucket);
}

static void set_address(struct s3 *s3, int path_style, bool has_warned)
{
	struct arena *arena = s3->env.arena;
	const char *endpoint = s3->env.endpoint;
	bool by_path = path_style < 0 ? endpoint != NULL : path_style > 0;

	if (!endpoint)
		endpoint = arena_printf(arena, "https://s3.%s.%s", s3->env.region,
					aws_domain(s3->env.region));
	const char *host = strstr(endpoint, "://") + 3;
	int scheme = (int)(host - endpoint);
	if (by_path || !is_host_name(s3->bucket)) {
		s3->path = arena_printf(arena, "/%s", s3->bucket);
		s3->host = arena_strdup(arena, host);
	} else {
		s3->path = "";
		s3->host = arena_printf(arena, "%s.%s", s3->bucket, host);
	}
	s3->base = arena_printf(arena, "%.*s%s", scheme, endpoint, s3->host);
	if (strncmp(s3->base, "http://", 7) == 0 && !text_is_loopback(host) && !has_warned)
		log_at(0, "the connection to %s is not encrypted: use https:// if you can",
		       endpoint);
}

int s3_open(const char *bucket, const struct store_settings *settings, struct s3 *out,
	    struct err *err)
{
	struct s3 s3 = { .stall_ms = settings->stall_ms ? settings->stall_ms : STALL_MS,
			 .cancel_fd = settings->cancel_fd,
			 .attempts = ATTEMPTS };

	if (check_bucket(bucket, err) ||
	    aws_env_read(&settings->s3, settings->cancel_fd, &s3.env, err))
		return -1;
	s3.bucket = arena_strdup(s3.env.arena, bucket);
	set_address(&s3, settings->s3.path_style, settings->has_warned);
	*out = s3;
	out->keys = s3_keys_new(&settings->s3, &out->env);
	out->pool = http_pool_new();
	return 0;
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
	const char *sha256;  /* of the body */
	struct arena *arena; /* wiped, as the headers contain keys */
	const char *headers[HEADERS_MAX];
	struct buf path, url;
	bool begun; /* on_body was called */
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

static int set_signed_headers(struct attempt *a, struct err *err)
{
	const struct s3 *s3 = a->s3;
	struct aws_keys keys;
	scoped(buf) struct buf line = BUF_SECRET(SIGV4_TEXT_MAX);
	char time[17];
	size_t n = 0;

	if (s3_keys_now(s3->keys, s3->cancel_fd, a->arena, &keys, err))
		return -1;
	struct sigv4_request request = { .method = a->call->method,
					 .path = buf_str(&a->path),
					 .query = a->call->query,
					 .headers = a->headers,
					 .payload_sha256 = a->sha256,
					 .region = s3->env.region,
					 .service = "s3",
					 .at = now_unix() };
	sigv4_time(request.at, time);
	a->headers[n++] = arena_printf(a->arena, "Host: %s", s3->host);
	a->headers[n++] = arena_printf(a->arena, "x-amz-date: %s", time);
	a->headers[n++] = arena_printf(a->arena, "x-amz-content-sha256: %s", a->sha256);
	if (keys.token)
		a->headers[n++] = arena_printf(a->arena, "x-amz-security-token: %s", keys.token);
	const char *md5 = content_md5(a->arena, a->call);
	if (md5)
		a->headers[n++] = md5;
	for (size_t i = 0; a->call->headers && a->call->headers[i] && n < SIGV4_HEADERS_MAX; i++)
		a->headers[n++] = a->call->headers[i];
	a->headers[n] = NULL;
	const struct sigv4_key key = { keys.id, keys.secret };
	if (buf_adds(&line, "Authorization: ") || sigv4_authorization(&key, &request, &line))
		return err_set(err, ERR_BUG, "cannot sign the S3 request");
	a->headers[n++] = arena_strdup(a->arena, buf_str(&line));
	a->headers[n++] = "Expect:";       /* do not wait for "100 Continue" */
	a->headers[n++] = "Content-Type:"; /* not a form */
	a->headers[n] = NULL;
	return 0;
}

static int send_once(struct attempt *a, struct err *err)
{
	const struct s3_call *call = a->call;
	struct s3_answer *answer = a->answer;

	if (buf_adds(&a->path, a->s3->path) || buf_adds(&a->path, "/") ||
	    (call->key && sigv4_encode(&a->path, call->key, true)) ||
	    buf_addf(&a->url, "%s%s%s%s", a->s3->base, buf_str(&a->path), call->query ? "?" : "",
		     call->query ? call->query : ""))
		return err_set(err, ERR_USAGE, "the object name is too long");
	if (set_signed_headers(a, err))
		return -1;
	/* after a write we must know how often it was sent */
	const bool may_repeat = text_among(call->method, " GET HEAD DELETE ");
	struct http_request request = { .method = call->method,
					.url = buf_str(&a->url),
					.headers = a->headers,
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

	a->arena = arena_new();
	a->path = a->url = (struct buf)BUF_INIT(URL_MAX);
	http_answer_release(&answer->http);
	answer->http = (struct http_answer){ .status = 0 };
	answer->refusal = (struct s3_refusal){ .code = "" };
	int failed = send_once(a, err);
	if (!failed && answer->http.status >= 300)
		s3_xml_error(answer->http.body.data, answer->http.body.len, &answer->refusal);
	log_at(6, "s3: %s %s: %ld %s", a->call->method, buf_str(&a->url),
	       failed ? 0 : answer->http.status, failed ? err->text : answer->refusal.code);
	buf_release(&a->path);
	buf_release(&a->url);
	arena_wipe(a->arena);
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
	char sha256[SHA256_TEXT];
	struct attempt a = { s3, call, answer, .sha256 = sha256 };

	*answer = (struct s3_answer){ .sent = 0 };
	for (size_t i = 0; i < S3_HEADERS; i++)
		answer->headers[i].name = header_names[i];
	digest_sha256_hex(call->body ? call->body : "", call->body_len, sha256);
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
		return err_in(err, "s3://%s/%.300s: %s", s3->bucket, call->key ? call->key : "",
			      call->method);
	}
}

/* --- the error of a refusal */

/* Seconds by which our clock is ahead of the server's; 0 when it sent no time. */
static long long clock_skew(const struct s3_answer *answer)
{
	uint64_t at;

	return s3_time_http(s3_header(answer, S3_DATE), &at)
		       ? 0
		       : (long long)now_unix() - (long long)at;
}

static int set_forbidden_error(const struct s3 *s3, const char *where, const char *reason,
			       const char *id, const struct s3_answer *answer, struct err *err)
{
	long long ahead = clock_skew(answer);
	bool skewed = ahead > SKEW_SECONDS || ahead < -SKEW_SECONDS ||
		      strcmp(answer->refusal.code, "RequestTimeTooSkewed") == 0;

	err_set(err, ERR_STORE, "%s: 403 %s (request id %s, region %s, endpoint %s, key id %.128s)",
		where, reason, id, s3->env.region, s3->base, s3->env.keys.id);
	if (skewed)
		return err_hint(err,
				"the local machine's clock is %lld s %s the server's: correct it "
				"and try again",
				ahead < 0 ? -ahead : ahead, ahead < 0 ? "behind" : "ahead of");
	return err_hint(err,
			"the credentials came from %.100s: check that the secret key matches the "
			"key id and has access to the bucket",
			s3->env.keys_from);
}

static int set_status_error(const struct s3 *s3, long status, const char *where, const char *reason,
			    const struct s3_refusal *refusal, struct err *err)
{
	err_set(err, ERR_STORE, "%s: %ld %s", where, status, reason);
	if (strcmp(refusal->code, "NoSuchBucket") == 0)
		return err_hint(err, "there is no bucket \"%s\" at %s; create it first", s3->bucket,
				s3->base);
	if (status >= 300 && status < 400)
		return err_hint(
			err,
			"%s redirects to another address, which is not followed: check endpoint, "
			"region and path style",
			s3->base);
	if (status == 404)
		return err_hint(err, "no such object in the bucket \"%s\" at %s", s3->bucket,
				s3->base);
	if (status >= 500 || status == 429)
		return err_hint(err, "the request failed several times; try again later");
	return -1;
}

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
	const char *id = s3_header(answer, S3_REQUEST_ID);
	const char *region = *refusal->region ? refusal->region : s3_header(answer, S3_REGION);
	long status = answer->http.status;
	scoped(mem) char *where = mem_printf("s3://%s/%.200s: %s", s3->bucket,
					     call->key ? call->key : "", call->method);
	scoped(mem) char *reason =
		mem_printf("%s%s%.160s", *refusal->code ? refusal->code : "refused",
			   *refusal->message ? ": " : "", refusal->message);

	id = *id ? id : *refusal->request_id ? refusal->request_id : "none";
	if (*region && strcmp(region, s3->env.region) != 0 &&
	    ((status >= 300 && status < 400) || status == 400 || status == 403)) {
		err_set(err, ERR_STORE, "%s: %s: the bucket is in region %.63s, not in %s", where,
			reason, region, s3->env.region);
		err_hint(err, "set AWS_REGION=%.63s, or --s3-region", region);
	} else if (status == 403) {
		set_forbidden_error(s3, where, reason, id, answer, err);
	} else {
		set_status_error(s3, status, where, reason, refusal, err);
	}
	if (may_retry_status(answer))
		err_because(err, CAUSE_NO_ANSWER);
	else if (refuses_credentials(status, *refusal->code ? refusal->code : "-"))
		err_because(err, CAUSE_DENIED);
	err->lasts = status >= 300 && !may_retry_status(answer) && !is_transient(refusal->code);
	return -1;
}
