/*
 * buf: a byte buffer that grows up to a fixed maximum.  A NUL follows the contents, so that text in
 * it can be used as a string.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct buf {
	char *data; /* NULL before anything was added */
	size_t len;
	size_t room; /* bytes allocated */
	size_t max;  /* upper limit for len */
	bool secret; /* memory is wiped before it is freed */
};

#define BUF_INIT(limit)        \
	{                      \
		.max = (limit) \
	}
#define BUF_SECRET(limit)                      \
	{                                      \
		.max = (limit), .secret = true \
	}

/* These append. -1 when that would exceed the maximum; the contents are then unchanged. */
int buf_add(struct buf *buf, const void *data, size_t len);
int buf_adds(struct buf *buf, const char *text);
int buf_addf(struct buf *buf, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* The contents as a string, "" when empty.  Valid until the buffer changes. */
const char *buf_str(const struct buf *buf);

/* Whether both have the same bytes.  Unlike strcmp() it does not stop at a zero byte. */
bool buf_same(const struct buf *a, const struct buf *b);

void buf_clear(struct buf *buf);          /* empties it and keeps the memory, wiped if secret */
void buf_drop(struct buf *buf, size_t n); /* removes the first n bytes */
void buf_trim(struct buf *buf);           /* removes white space at the end */
void buf_release(struct buf *buf);        /* frees the memory; the buffer can be used again */
#define buf_scoped buf_release
