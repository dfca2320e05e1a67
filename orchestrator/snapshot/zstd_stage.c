/*
 * zstd_stage: zstd in a stream.  See compress.h.
 */
#include "base/mem.h"
#include "snapshot/compress.h"

#include <stdbool.h>
#include <stdlib.h>
#include <zstd.h>

struct compress {
	struct sink sink;
	struct sink *next;
	ZSTD_CCtx *ctx;
	char *buffer;
	size_t buffer_size;
};

static int compress_some(struct compress *compress, ZSTD_inBuffer *in, ZSTD_EndDirective flush,
			 struct err *err)
{
	size_t left;

	do {
		ZSTD_outBuffer out = { compress->buffer, compress->buffer_size, 0 };
		left = ZSTD_compressStream2(compress->ctx, &out, in, flush);
		if (ZSTD_isError(left))
			return err_set(err, ERR_BUG, "zstd: %s", ZSTD_getErrorName(left));
		if (out.pos && sink_write(compress->next, compress->buffer, out.pos, err))
			return -1;
	} while (flush == ZSTD_e_end ? left != 0 : in->pos < in->size);
	return 0;
}

static int compress_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	ZSTD_inBuffer in = { data, len, 0 };

	return compress_some((struct compress *)sink, &in, ZSTD_e_continue, err);
}

static int compress_end(struct sink *sink, struct err *err)
{
	struct compress *compress = (struct compress *)sink;
	ZSTD_inBuffer in = { NULL, 0, 0 };

	if (compress_some(compress, &in, ZSTD_e_end, err))
		return -1;
	return sink_end(compress->next, err);
}

static void compress_free(struct sink *sink)
{
	struct compress *compress = (struct compress *)sink;

	ZSTD_freeCCtx(compress->ctx);
	mem_wipe(compress->buffer, compress->buffer_size);
	free(compress->buffer);
	free(compress);
}

struct sink *zstd_compress(int level, struct sink *next)
{
	struct compress *compress = mem_zalloc(sizeof(*compress));

	compress->sink = (struct sink){ compress_write, compress_end, compress_free };
	compress->next = next;
	compress->ctx = ZSTD_createCCtx();
	if (!compress->ctx)
		abort(); /* out of memory */
	ZSTD_CCtx_setParameter(compress->ctx, ZSTD_c_compressionLevel, level);
	ZSTD_CCtx_setParameter(compress->ctx, ZSTD_c_checksumFlag, 1);
	compress->buffer_size = ZSTD_CStreamOutSize();
	compress->buffer = mem_alloc(compress->buffer_size);
	return &compress->sink;
}

struct decompress {
	struct sink sink;
	struct sink *next;
	ZSTD_DCtx *ctx;
	uint64_t max, total_out;
	bool at_boundary; /* a frame has ended and no other has begun */
	char *buffer;
	size_t buffer_size;
};

static int decompress_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct decompress *u = (struct decompress *)sink;
	ZSTD_inBuffer in = { data, len, 0 };
	bool full = false;

	while (in.pos < in.size || full) {
		ZSTD_outBuffer out = { u->buffer, u->buffer_size, 0 };
		size_t rc = ZSTD_decompressStream(u->ctx, &out, &in);
		if (ZSTD_isError(rc))
			return err_set(err, ERR_CORRUPT,
				       "the zstd stream is damaged after %llu bytes of content: %s",
				       (unsigned long long)u->total_out, ZSTD_getErrorName(rc));
		u->total_out += out.pos;
		if (u->total_out > u->max)
			return err_set(err, ERR_CORRUPT,
				       "the zstd stream has more than the %llu bytes expected",
				       (unsigned long long)u->max);
		if (out.pos && sink_write(u->next, u->buffer, out.pos, err))
			return -1;
		u->at_boundary = rc == 0;
		full = out.pos == out.size && rc != 0;
	}
	return 0;
}

static int decompress_end(struct sink *sink, struct err *err)
{
	struct decompress *u = (struct decompress *)sink;

	if (!u->at_boundary)
		return err_set(err, ERR_CORRUPT,
			       "the zstd stream is truncated after %llu bytes of content",
			       (unsigned long long)u->total_out);
	return sink_end(u->next, err);
}

static void decompress_free(struct sink *sink)
{
	struct decompress *u = (struct decompress *)sink;

	ZSTD_freeDCtx(u->ctx);
	mem_wipe(u->buffer, u->buffer_size);
	free(u->buffer);
	free(u);
}

struct sink *zstd_decompress(uint64_t max, struct sink *next)
{
	enum { WINDOW_LOG_MAX = 27 };
	struct decompress *u = mem_zalloc(sizeof(*u));

	u->sink = (struct sink){ decompress_write, decompress_end, decompress_free };
	u->next = next;
	u->max = max;
	u->ctx = ZSTD_createDCtx();
	if (!u->ctx)
		abort(); /* out of memory */
	ZSTD_DCtx_setParameter(u->ctx, ZSTD_d_windowLogMax, WINDOW_LOG_MAX);
	u->buffer_size = ZSTD_DStreamOutSize();
	u->buffer = mem_alloc(u->buffer_size);
	return &u->sink;
}
