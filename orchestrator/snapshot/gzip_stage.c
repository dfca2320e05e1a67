/* gzip_stage: gzip in a stream.  See compress.h. */
#include "base/mem.h"
#include "snapshot/compress.h"

#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <zlib.h>

enum { BUFFER_SIZE = 64 * 1024, GZIP_WINDOW = 15 + 16 };

struct gzip {
	struct sink sink;
	struct sink *next;
	z_stream z;
	uint64_t max, total_out;
	bool at_boundary; /* decompressing: a member has ended and no other has begun */
	int (*take_input)(struct gzip *g, struct err *err);
	int (*release)(z_stream *z);
	unsigned char buffer[BUFFER_SIZE];
};

static void stage_free(struct sink *sink)
{
	struct gzip *g = (struct gzip *)sink;

	g->release(&g->z);
	mem_wipe(g->buffer, BUFFER_SIZE);
	free(g);
}

/* Gives zlib the input, in pieces that its counter can hold. */
static int stage_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct gzip *g = (struct gzip *)sink;

	for (size_t done = 0, now; done < len; done += now) {
		now = len - done < INT_MAX ? len - done : INT_MAX;
		g->z.next_in = (unsigned char *)(uintptr_t)data + done;
		g->z.avail_in = (unsigned)now;
		if (g->take_input(g, err))
			return -1;
	}
	return 0;
}

/* Takes all input.  Without any, it finishes the stream. */
static int compress_input(struct gzip *g, struct err *err)
{
	const int flush = g->z.avail_in ? Z_NO_FLUSH : Z_FINISH;
	int rc;

	do {
		g->z.next_out = g->buffer;
		g->z.avail_out = BUFFER_SIZE;
		rc = deflate(&g->z, flush);
		if (rc == Z_STREAM_ERROR)
			return err_set(err, ERR_BUG, "gzip: %s", g->z.msg ? g->z.msg : "bad state");
		if (g->z.avail_out < BUFFER_SIZE &&
		    sink_write(g->next, g->buffer, BUFFER_SIZE - g->z.avail_out, err))
			return -1;
	} while (flush == Z_FINISH ? rc != Z_STREAM_END : g->z.avail_in > 0 || !g->z.avail_out);
	return 0;
}

static int compress_end(struct sink *sink, struct err *err)
{
	struct gzip *g = (struct gzip *)sink;

	if (compress_input(g, err))
		return -1;
	return sink_end(g->next, err);
}

struct sink *gzip_compress(int level, struct sink *next)
{
	struct gzip *g = mem_zalloc(sizeof(*g));

	g->next = next;
	g->sink = (struct sink){ stage_write, compress_end, stage_free };
	g->take_input = compress_input;
	g->release = deflateEnd;
	if (deflateInit2(&g->z, level, Z_DEFLATED, GZIP_WINDOW, 8, Z_DEFAULT_STRATEGY) != Z_OK)
		abort(); /* out of memory */
	return &g->sink;
}

/* Calls inflate once and passes on what comes out. */
static int decompress_some(struct gzip *g, struct err *err)
{
	g->z.next_out = g->buffer;
	g->z.avail_out = BUFFER_SIZE;
	int rc = inflate(&g->z, Z_NO_FLUSH);
	if (rc != Z_OK && rc != Z_STREAM_END && rc != Z_BUF_ERROR)
		return err_set(err, ERR_CORRUPT,
			       "the gzip stream is damaged after %llu bytes of content: %s",
			       (unsigned long long)g->total_out, g->z.msg ? g->z.msg : "not gzip");
	g->at_boundary = rc == Z_STREAM_END;
	g->total_out += BUFFER_SIZE - g->z.avail_out;
	if (g->total_out > g->max)
		return err_set(err, ERR_CORRUPT,
			       "the gzip stream has more than the %llu bytes expected",
			       (unsigned long long)g->max);
	return g->z.avail_out < BUFFER_SIZE
		       ? sink_write(g->next, g->buffer, BUFFER_SIZE - g->z.avail_out, err)
		       : 0;
}

static int decompress_input(struct gzip *g, struct err *err)
{
	do {
		if (g->at_boundary && g->z.avail_in && inflateReset(&g->z) != Z_OK)
			return err_set(err, ERR_BUG, "gzip: cannot reset the decompressor");
		if (decompress_some(g, err))
			return -1;
	} while (g->z.avail_in || (!g->z.avail_out && !g->at_boundary));
	return 0;
}

static int decompress_end(struct sink *sink, struct err *err)
{
	struct gzip *g = (struct gzip *)sink;

	if (!g->at_boundary)
		return err_set(err, ERR_CORRUPT,
			       "the gzip stream is truncated after %llu bytes of content",
			       (unsigned long long)g->total_out);
	return sink_end(g->next, err);
}

struct sink *gzip_decompress(uint64_t max, struct sink *next)
{
	struct gzip *g = mem_zalloc(sizeof(*g));

	g->next = next;
	g->sink = (struct sink){ stage_write, decompress_end, stage_free };
	g->take_input = decompress_input;
	g->release = inflateEnd;
	g->max = max;
	if (inflateInit2(&g->z, GZIP_WINDOW) != Z_OK)
		abort(); /* out of memory */
	return &g->sink;
}
