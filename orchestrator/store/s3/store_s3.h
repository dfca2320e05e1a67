/*
 * store_s3: shared by the files of the S3 driver: store_s3.c reads, lists and removes,
 * store_s3_put.c writes, store_s3_abort.c removes unfinished uploads,
 * store_s3_versions.c reads the bucket as it was.  The driver of Azure Blob is a dialect of this
 * one.
 */
#pragma once

#include "store/s3/s3_request.h"

/*
 * All parts but the last have at least S3_PART_LEAST bytes: AWS, "Amazon S3 multipart upload
 * limits".
 */
enum { S3_PART_SIZE = 16 * 1024 * 1024, S3_PART_LEAST = 5 * 1024 * 1024, S3_PARTS_AT_ONCE = 2 };

struct s3_put;
struct s3_part;

/*
 * How a service lists objects, and takes large ones.  struct s3_dialect has what a request needs.
 */
struct store_s3_dialect {
	int (*open)(const char *bucket, const struct store_settings *settings, struct s3 *out,
		    struct err *err);
	/* token: that of the page before, NULL for the first.  -1: out is full. */
	int (*write_page_query)(const char *prefix, const char *token, struct buf *out);
	int (*read_page)(struct arena *arena, const char *text, size_t len, struct s3_list *out,
			 struct err *err);
	const char *no_page_hint; /* for an answer that read_page refuses */
	const char *whole_header; /* for the PUT of an object of one part; NULL: none */
	int (*begin_upload)(struct s3_put *put, struct err *err); /* NULL: the first part does */
	int (*send_part)(struct s3_part *part); /* in the part's own thread; it sets part->err */
	int (*complete_upload)(struct s3_put *put, struct err *err);
};

struct store_s3 {
	const struct store_s3_dialect *dialect;
	struct s3 s3;
	const char *prefix; /* of every key: "" or "a/b/" */
	const char *sse, *kms_key_id;
	uint64_t version_at; /* see struct store_settings */
	size_t part_size;    /* bytes */
	size_t in_flight;    /* parts that are sent at once */
};

/* Opens `place`, which is "BUCKET/PREFIX".  NULL: USAGE, or as the dialect's `open`. */
struct store_s3 *store_s3_new(const char *place, const struct store_s3_dialect *dialect,
			      const struct store_settings *settings, struct err *err);

/* The key of an object; the caller frees it. */
char *store_s3_key(const struct store_s3 *store, const char *name);

/*
 * HEAD: the headers of an object, and its size.  -1, with *missing true when there is no such
 * object.  The caller always releases the answer.
 */
int store_s3_head(const struct s3 *s3, const char *key, struct s3_answer *answer, uint64_t *size,
		  bool *missing, struct err *err);

/* Adds the hint for an answer that no S3 server sends.  Returns -1. */
int store_s3_hint_not_s3(struct err *err);

/* Aborts a multipart upload.  A failure is only a warning. */
void store_s3_abort(const struct s3 *s3, const char *key, const char *upload_id);

/*
 * Removes what killed runs left of earlier snapshots of the same cluster: uploads that are older
 * than STORE_PART_OLD_S, and whose key differs from this one in its digits only.  The key begins
 * with the store's prefix.  A server that cannot list them is no error.
 */
void store_s3_abort_stale(const struct s3 *s3, const char *key, size_t prefix_len);

/* These two read the bucket as it was at store->version_at.  The first is as store_list(). */
int store_s3_list_versions(const struct store_s3 *store, const char *prefix, store_each_fn *each,
			   void *arg, struct err *err);
/*
 * Sets the size and time in *out, and unless `query` is NULL, the query that selects this version,
 * which the caller frees.  -1, with *missing true if the key had no object then.
 */
int store_s3_find_version(const struct store_s3 *store, const char *key, struct store_object *out,
			  char **query, bool *missing, struct err *err);

/* -1 (USAGE): the store is a view of the past. */
int store_s3_check_writable(const struct store_s3 *store, struct err *err);

/* The functions of struct store_driver that serve every dialect. */
void store_s3_close(void *impl);
int store_s3_get(void *impl, const char *name, struct sink *to, struct err *err);
int store_s3_get_aside(const void *impl, const char *name, struct sink *to,
		       const atomic_bool *stopped, struct err *err);
int store_s3_list(void *impl, const char *prefix, store_each_fn *each, void *arg, struct err *err);
int store_s3_stat(void *impl, const char *name, struct store_object *out, bool *missing,
		  struct err *err);
int store_s3_remove(void *impl, const char *name, struct err *err);
void *store_s3_put_begin(void *impl, const char *name, bool replaces, struct err *err);
int store_s3_put_write(void *put, const void *data, size_t len, struct err *err);
int store_s3_put_end(void *put, struct err *err);
void store_s3_put_stop(void *put);
void store_s3_put_free(void *put);
