/*
 * s3_request: sends one signed request to a bucket, and retries after transient failures.  The
 * error for a refused request names the key id, region and endpoint, and says what to do.
 */
#pragma once

#include "base/err.h"
#include "base/http.h"
#include "store/s3/aws_env.h"
#include "store/s3/s3_keys.h"
#include "store/s3/s3_xml.h"
#include "store/store.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* One bucket; several threads may use it. */
struct s3 {
	struct aws_env env; /* for valid keys ask s3_keys_now */
	struct s3_keys *keys;
	struct http_pool *pool;
	const char *bucket;
	const char *base; /* "https://host[:port]" */
	const char *host; /* as in the Host header */
	const char *path; /* before the key: "" or "/bucket", encoded */
	uint64_t stall_ms;
	int cancel_fd;
	const atomic_bool *stopped; /* see struct http_request */
	unsigned attempts;          /* the maximum per request */
};

/*
 * Reads flags, environment and profile; does not connect.  -1: USAGE, CONFIG, TIMEOUT, CANCELLED.
 */
int s3_open(const char *bucket, const struct store_settings *settings, struct s3 *out,
	    struct err *err);
void s3_release(struct s3 *s3);

enum s3_header {
	S3_ETAG,
	S3_DATE,
	S3_REQUEST_ID,
	S3_REGION,
	S3_LENGTH,
	S3_RANGE,
	S3_MODIFIED,
	S3_PUT_ID,
	S3_SSE,
	S3_KMS_KEY_ID,
	S3_HEADERS
};

/* Metadata of an object: the random id of the put that wrote it. */
#define S3_PUT_ID_HEADER "x-amz-meta-etcd-backup-put"

#define S3_DELETE_QUERY "delete=" /* of DeleteObjects */

struct s3_call {
	const char *method;
	const char *key;            /* NULL: the bucket */
	const char *query;          /* as in struct sigv4_request */
	const char *const *headers; /* "name: value", NULL-terminated; NULL: none */
	const void *body;
	size_t body_len;
	/* As http_request.on_body, for status 2xx only.  No retry after it was called. */
	int (*on_body)(void *arg, const struct http_requested_header *headers, const void *data,
		       size_t len, struct err *err);
	void *arg;
	uint64_t cancel_ms; /* as http_request.cancel_ms */
};

struct s3_answer {
	struct http_answer http; /* status 0: no response */
	struct http_requested_header headers[S3_HEADERS + 1];
	struct s3_refusal refusal;
	unsigned sent; /* number of attempts */
	bool broken;   /* a connection broke, so the request may have taken effect */
};

/*
 * 0: status 2xx.  -1: STORE (refused, or no connection), TIMEOUT, CANCELLED, or the error of
 * on_body.  Initialises the answer; the caller always releases it.
 */
int s3_do(const struct s3 *s3, const struct s3_call *call, struct s3_answer *answer,
	  struct err *err);
void s3_answer_release(struct s3_answer *answer);
#define s3_answer_scoped s3_answer_release

/* A header of the answer; "" when there was none. */
const char *s3_header(const struct s3_answer *answer, enum s3_header header);

/*
 * Sets the error for a refusal.  s3_do calls it; call it for an Error document that came with
 * status 200.  Returns -1.
 */
int s3_set_refusal_error(const struct s3 *s3, const struct s3_call *call,
			 const struct s3_answer *answer, struct err *err);

/* Waits after attempt number `attempt` (from 1), longer each time.  -1: CANCELLED. */
int s3_wait_before_retry(const struct s3 *s3, unsigned attempt, struct err *err);
