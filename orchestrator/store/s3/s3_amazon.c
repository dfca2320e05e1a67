/*
 * s3_amazon: the dialect of S3 itself: the address of a bucket, and signed requests.  The error for
 * a refused request names the key id, region and endpoint, and says what to do.
 */
#include "store/s3/s3_request.h"

#include "base/digest.h"
#include "base/log.h"
#include "store/s3/sigv4.h"

enum { SKEW_SECONDS = 300 };

static int sign_request(const struct s3 *s3, const struct s3_call *call, struct s3_message *message,
			struct err *err)
{
	struct arena *arena = message->arena;
	struct aws_keys keys;
	scoped(buf) struct buf line = BUF_SECRET(SIGV4_TEXT_MAX);
	char time[17], sha256[SHA256_TEXT];

	if (s3_keys_now(s3->keys, s3->cancel_fd, arena, &keys, err))
		return -1;
	digest_sha256_hex(call->body ? call->body : "", call->body_len, sha256);
	struct sigv4_request request = { .method = call->method,
					 .path = message->path,
					 .query = call->query,
					 .headers = message->headers,
					 .payload_sha256 = sha256,
					 .region = s3->env.region,
					 .service = "s3",
					 .at = now_unix() };
	sigv4_time(request.at, time);
	s3_message_add(message, arena_printf(arena, "Host: %s", s3->host));
	s3_message_add(message, arena_printf(arena, "x-amz-date: %s", time));
	s3_message_add(message, arena_printf(arena, "x-amz-content-sha256: %s", sha256));
	if (keys.token)
		s3_message_add(message,
			       arena_printf(arena, "x-amz-security-token: %s", keys.token));
	const struct sigv4_key key = { keys.id, keys.secret };
	if (buf_adds(&line, "Authorization: ") || sigv4_authorization(&key, &request, &line))
		return err_set(err, ERR_BUG, "cannot sign the S3 request");
	s3_message_add(message, arena_strdup(arena, buf_str(&line)));
	return 0;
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

static void explain_refusal(const struct s3 *s3, const char *where, const struct s3_answer *answer,
			    struct err *err)
{
	const struct s3_refusal *refusal = &answer->refusal;
	const char *id = s3_header(answer, S3_REQUEST_ID);
	const char *region = *refusal->region ? refusal->region : s3_header(answer, S3_REGION);
	long status = answer->http.status;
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
		err_set(err, ERR_STORE, "%s: %ld %s", where, status, reason);
		if (strcmp(refusal->code, "NoSuchBucket") == 0)
			err_hint(err, "there is no bucket \"%s\" at %s; create it first",
				 s3->bucket, s3->base);
		else if (status >= 300 && status < 400)
			err_hint(err,
				 "%s redirects to another address, which is not followed: "
				 "check endpoint, region and path style",
				 s3->base);
		else if (status == 404)
			err_hint(err, "no such object in the bucket \"%s\" at %s", s3->bucket,
				 s3->base);
	}
}

/* --- opening a bucket */

static const struct s3_dialect amazon = {
	.scheme = "s3",
	.after_bucket = "/",
	.put_id_header = "x-amz-meta-etcd-backup-put",
	.no_bucket = "NoSuchBucket",
	.no_key = "NoSuchKey",
	.key_exists = "PreconditionFailed",
	.authorize = sign_request,
	.explain = explain_refusal,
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

static void set_address(struct s3 *s3, int path_style)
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
	if (strncmp(s3->base, "http://", 7) == 0 && !text_is_loopback(host))
		log_warning_once("the connection to %s is not encrypted: use https:// if you can",
				 endpoint);
}

int s3_open(const char *bucket, const struct store_settings *settings, struct s3 *out,
	    struct err *err)
{
	struct aws_env env;

	if (check_bucket(bucket, err) ||
	    aws_env_read(&settings->s3, settings->cancel_fd, &env, err))
		return -1;
	s3_init(out, &amazon, bucket, &env, settings);
	set_address(out, settings->s3.path_style);
	out->keys = s3_keys_new(&settings->s3, &out->env);
	return 0;
}
