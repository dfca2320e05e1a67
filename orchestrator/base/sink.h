/*
 * sink: takes a stream of bytes, chunk by chunk.  A write blocks until they are taken.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <stddef.h>
#include <stdint.h>

/*
 * One stage; the first member of the stage's own struct.  `end` is called once, after the last
 * byte, and calls the next stage's.  What was written counts only when `end` has returned 0.  After
 * -1 from either function a stage can only be freed.  A function that is NULL has nothing to do.
 */
struct sink {
	int (*write)(struct sink *sink, const void *data, size_t len, struct err *err);
	int (*end)(struct sink *sink, struct err *err);
	void (*free)(struct sink *sink);
};

/* Makes a stage that decompresses at most `max` bytes into `next`, such as zstd_decompress(). */
typedef struct sink *decompress_fn(uint64_t max, struct sink *next);

static inline int sink_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	return sink->write ? sink->write(sink, data, len, err) : 0;
}

static inline int sink_end(struct sink *sink, struct err *err)
{
	return sink->end ? sink->end(sink, err) : 0;
}

/* Wipes and frees this stage only, not the next. NULL is allowed. */
static inline void sink_free(struct sink *sink)
{
	if (sink && sink->free)
		sink->free(sink);
}

/* A last stage that appends to `out`, and fails with `code` when that is full. */
struct buf_sink {
	struct sink sink;
	struct buf *out;
	enum err_code code;
};
struct buf_sink buf_sink_to(struct buf *out, enum err_code code);
