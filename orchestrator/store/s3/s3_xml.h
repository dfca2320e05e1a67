/*
 * s3_xml: the XML documents that S3, STS and Azure Blob send, and those that we send.  Answers are
 * not trusted: sizes, depth and counts are limited, and a document type is refused, as it could
 * define entities.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/mem.h"
#include "store/s3/aws_service.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { S3_XML_MAX = 4 * 1024 * 1024, S3_ETAG_SIZE = 128 };

struct s3_object {
	const char *key; /* decoded */
	uint64_t size;
	uint64_t at;           /* last change, seconds since 1970; 0: not given */
	const char *upload_id; /* of an unfinished upload in parts */
	/* of s3_xml_versions(): */
	const char *version;
	bool is_deleted; /* it is a delete marker */
	uint64_t rank;   /* private: among those of the same second, the newest has the lowest */
};

/* One page of ListObjectsV2, ListMultipartUploads, ListObjectVersions or Azure's List Blobs. */
struct s3_list {
	struct s3_object *objects;
	size_t count;
	bool truncated;
	const char *next;         /* token of the next page; NULL: none */
	const char *next_version; /* for versions, `next` is a key, and this goes with it */
};

/* An Error document. */
struct s3_refusal {
	char code[64]; /* "": there was no such document */
	char message[200];
	char region[64]; /* the bucket's, if we used the wrong region */
	char request_id[128];
};

/*
 * Each reads one document; strings live in the arena.  -1 (STORE): another document, or beyond a
 * limit.
 */
int s3_xml_list(struct arena *arena, const char *text, size_t len, struct s3_list *out,
		struct err *err);
int s3_xml_blobs(struct arena *arena, const char *text, size_t len, struct s3_list *out,
		 struct err *err);
/* Sorts the versions by key, and those of one key with the newest first. */
int s3_xml_versions(struct arena *arena, const char *text, size_t len, struct s3_list *out,
		    struct err *err);
int s3_xml_upload_id(struct arena *arena, const char *text, size_t len, const char **out,
		     struct err *err);
int s3_xml_sts_keys(struct arena *arena, const char *text, size_t len, struct aws_keys *out,
		    struct err *err);

/* Writes "CODE: MESSAGE" of an STS error to out, or "" if the text is not an STS error. */
void s3_xml_sts_error(const char *text, size_t len, char *out, size_t size);

/*
 * Reads the answer to CompleteMultipartUpload.  0: done.  1: an Error document, which S3 may send
 * with status 200; see *refusal.  -1 (STORE): neither.
 */
int s3_xml_complete(const char *text, size_t len, struct s3_refusal *refusal, struct err *err);

/* Reads an Error document.  For any other text all fields are "". */
void s3_xml_error(const char *text, size_t len, struct s3_refusal *out);

/*
 * Writes the body of CompleteMultipartUpload (Amazon S3 API Reference) for parts 1 to `parts` with
 * their ETags.  -1: out is full.
 */
int s3_xml_write_complete(char (*etags)[S3_ETAG_SIZE], unsigned parts, struct buf *out);

/* Writes the body of DeleteObjects for the keys PREFIX + NAME.  -1: out is full. */
int s3_xml_write_delete(const char *prefix, const char *const names[], size_t count,
			struct buf *out);

/* Whether this is its answer, and names no object that has stayed. */
bool s3_xml_all_deleted(const char *text, size_t len);

/*
 * Seconds since 1970 of "2026-11-21T10:35:18.000Z" (or with an offset such as +01:00), and of
 * "Sat, 21 Nov 2026 10:35:18 GMT".  -1: the text has another form.
 */
int s3_time_iso(const char *text, uint64_t *out);
int s3_time_http(const char *text, uint64_t *out);
