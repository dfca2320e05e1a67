/*
 * sigv4: signs a request for S3 (AWS Signature Version 4).  Pure: it sends nothing and reads no
 * clock.
 *
 * We cannot use libcurl's CURLOPT_AWS_SIGV4: up to 8.8 it signs keys with '=' wrongly (curl issue
 * 13754), and older versions do not sort the query (issue 9717).
 */
#pragma once

#include "base/buf.h"

#include <stdbool.h>
#include <stdint.h>

enum { SIGV4_HEADERS_MAX = 32, SIGV4_TEXT_MAX = 64 * 1024 };

struct sigv4_key {
	const char *id;
	const char *secret;
};

struct sigv4_request {
	const char *method;
	const char *path;           /* as sent: encoded, from the first "/" */
	const char *query;          /* as sent: encoded, "a=1&b=", sorted by name; NULL: none */
	const char *const *headers; /* "name: value", each name once; all are signed */
	const char *payload_sha256; /* hex */
	const char *region;
	const char *service; /* "s3" */
	uint64_t at;         /* seconds since 1970 */
};

/* Formats a time for x-amz-date: 20130524T000000Z. */
void sigv4_time(uint64_t at, char out[17]);

/*
 * Appends text for a path or query: %XX for all but A-Z a-z 0-9 - . _ ~ and, with keep_slash, /.
 * -1: out is full.
 */
int sigv4_encode(struct buf *out, const char *text, bool keep_slash);

/* Appends the value of the Authorization header.  -1: too many headers, or out is full. */
int sigv4_authorization(const struct sigv4_key *key, const struct sigv4_request *request,
			struct buf *out);
