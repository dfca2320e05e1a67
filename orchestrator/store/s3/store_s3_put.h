/*
 * store_s3_put: an object that is being written, as the dialects see it (struct store_s3_dialect).
 */
#pragma once

#include "store/s3/store_s3.h"

#include <pthread.h>
#include <stdatomic.h>

enum { S3_SLOTS = S3_PARTS_AT_ONCE + 1 };

struct s3_part {
	struct s3_put *put;
	pthread_t thread;
	bool running;
	unsigned number; /* from 1 */
	char *data;      /* mapped, so that only what is filled takes memory; NULL: free */
	size_t len;
	char etag[S3_ETAG_SIZE];
	int failed;
	struct err err;
};

struct s3_put {
	const struct store_s3 *store;
	struct s3 s3; /* the store's, but cancelled by `stopped`, too */
	struct arena *arena;
	char *key;
	char id[33];           /* stored with the object, so that we recognise our own */
	const char *upload_id; /* NULL: there is no multipart upload to abort */
	struct s3_part slots[S3_SLOTS];
	size_t filling, in_flight;
	unsigned parts;              /* number of parts started */
	char (*etags)[S3_ETAG_SIZE]; /* of the parts that are done */
	uint64_t total;
	atomic_bool stopped; /* cancels the requests in flight */
	bool replaces, done;
	bool uncertain; /* the object may exist, though no answer said so */
};

/*
 * Sends the PUT that makes the object appear; without a query, the body is the whole object.
 * Checks that the object is ours and complete, even if an answer was lost.  With is_new an existing
 * object stays.  -1: STORE ("already exists"), or as s3_do().
 */
int store_s3_put_commit(struct s3_put *put, const char *query, const void *body, size_t len,
			bool is_new, struct err *err);

/* The multipart upload of S3 itself. */
int store_s3_begin_upload(struct s3_put *put, struct err *err);
int store_s3_send_part(struct s3_part *part);
int store_s3_complete_upload(struct s3_put *put, struct err *err);
