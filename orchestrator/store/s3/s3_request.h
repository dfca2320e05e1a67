/*
 * s3_request: sends one request to a bucket, and retries after transient failures.  A container of
 * Azure Blob is a bucket, too: what differs between the services is in a struct s3_dialect.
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
	const struct s3_dialect *dialect;
	struct aws_env env;      /* its arena has all strings; for valid keys ask s3_keys_now */
	struct s3_keys *keys;    /* NULL: the dialect has other credentials */
	const void *credentials; /* those others */
	struct http_pool *pool;
	const char *bucket;
	const char *name; /* for messages: "s3://bucket" */
	const char *base; /* "https://host[:port]" */
	const char *host; /* as in the Host header */
	const char *path; /* before the key: "" or "/bucket", encoded */
	uint64_t stall_ms;
	int cancel_fd;
	const atomic_bool *stopped; /* see struct http_request */
	unsigned attempts;          /* the maximum per request */
};

/*
 * Opens a bucket of S3 itself.  Reads flags, environment and profile; does not connect.  -1: USAGE,
 * CONFIG, TIMEOUT, CANCELLED.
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
	S3_PUT_ID,     /* see struct s3_dialect */
	S3_ERROR_CODE, /* Azure sends it also where there is no body */
	S3_SSE,
	S3_KMS_KEY_ID,
	S3_HEADERS
};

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

/* --- for the dialects: s3_amazon.c, and azure/store_azure.c */

enum { S3_MESSAGE_HEADERS_MAX = 32 };

/* One attempt, as it is sent.  Its arena is wiped afterwards. */
struct s3_message {
	struct arena *arena;
	const char *path;                                /* encoded */
	const char *url;                                 /* never log it: it may have credentials */
	const char *headers[S3_MESSAGE_HEADERS_MAX + 1]; /* NULL-terminated */
	size_t header_count;
};

/* Adds "name: value" without copying it.  NULL adds nothing. */
void s3_message_add(struct s3_message *message, const char *header);

struct s3_dialect {
	const char *scheme;
	const char *after_bucket; /* ends the path of a request without a key */
	const char
		*put_id_header; /* metadata of an object: the random id of the put that wrote it */
	const char *no_bucket, *no_key, *key_exists; /* codes of refusals */
	/* Adds the credentials to the headers or the URL.  -1: they cannot be renewed. */
	int (*authorize)(const struct s3 *s3, const struct s3_call *call,
			 struct s3_message *message, struct err *err);
	/* Sets the text (STORE), which begins with `where`, and the hint. */
	void (*explain)(const struct s3 *s3, const char *where, const struct s3_answer *answer,
			struct err *err);
};

/* Sets all but the address and the credentials.  Takes over *env, which needs only its arena. */
void s3_init(struct s3 *s3, const struct s3_dialect *dialect, const char *bucket,
	     const struct aws_env *env, const struct store_settings *settings);
