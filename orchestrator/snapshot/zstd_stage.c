/* zstd_stage: zstd in a stream.  See compress.h. */
#include "base/mem.h"
#include "snapshot/compress.h"

#include <stdbool.h>
#include <stdlib.h>
#include <zstd.h>

struct zstd {
	struct sink sink;
	struct sink *next;
	ZSTD_CCtx *compress; /* a stage has one of these two */
	ZSTD_DCtx *decompress;
	uint64_t max, total_out;
	bool at_boundary; /* decompressing: a frame has ended and no other has begun */
	size_t buffer_size;
	char buffer[];
};

static void stage_free(struct sink *sink)
{
	struct zstd *z = (struct zstd *)sink;

	ZSTD_freeCCtx(z->compress);
	ZSTD_freeDCtx(z->decompress);
	mem_wipe(z->buffer, z->buffer_size);
	free(z);
}

static struct zstd *stage_new(struct sink sink, struct sink *next, size_t buffer_size)
{
	struct zstd *z = mem_alloc(sizeof(*z) + buffer_size);

	*z = (struct zstd){ sink, next, .buffer_size = buffer_size };
	return z;
}

static int compress_some(struct zstd *z, ZSTD_inBuffer *in, ZSTD_EndDirective flush,
			 struct err *err)
{
	size_t left;

	do {
		ZSTD_outBuffer out = { z->buffer, z->buffer_size, 0 };
		left = ZSTD_compressStream2(z->compress, &out, in, flush);
		if (ZSTD_isError(left))
			return err_set(err, ERR_BUG, "zstd: %s", ZSTD_getErrorName(left));
		if (out.pos && sink_write(z->next, z->buffer, out.pos, err))
			return -1;
	} while (flush == ZSTD_e_end ? left != 0 : in->pos < in->size);
	return 0;
}

static int compress_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	ZSTD_inBuffer in = { data, len, 0 };

	return compress_some((struct zstd *)sink, &in, ZSTD_e_continue, err);
}

static int compress_end(struct sink *sink, struct err *err)
{
	struct zstd *z = (struct zstd *)sink;
	ZSTD_inBuffer in = { NULL, 0, 0 };

	if (compress_some(z, &in, ZSTD_e_end, err))
		return -1;
	return sink_end(z->next, err);
}

struct sink *zstd_compress(int level, struct sink *next)
{
	struct zstd *z = stage_new((struct sink){ compress_write, compress_end, stage_free }, next,
				   ZSTD_CStreamOutSize());

	z->compress = ZSTD_createCCtx();
	if (!z->compress)
		abort(); /* out of memory */
	ZSTD_CCtx_setParameter(z->compress, ZSTD_c_compressionLevel, level);
	ZSTD_CCtx_setParameter(z->compress, ZSTD_c_checksumFlag, 1);
	return &z->sink;
}

static int decompress_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct zstd *z = (struct zstd *)sink;
	ZSTD_inBuffer in = { data, len, 0 };
	bool full = false;

	while (in.pos < in.size || full) {
		ZSTD_outBuffer out = { z->buffer, z->buffer_size, 0 };
		size_t rc = ZSTD_decompressStream(z->decompress, &out, &in);
		if (ZSTD_isError(rc))
			return err_set(err, ERR_CORRUPT,
				       "the zstd stream is damaged after %llu bytes of content: %s",
				       (unsigned long long)z->total_out, ZSTD_getErrorName(rc));
		z->total_out += out.pos;
		if (z->total_out > z->max)
			return err_set(err, ERR_CORRUPT,
				       "the zstd stream has more than the %llu bytes expected",
				       (unsigned long long)z->max);
		if (out.pos && sink_write(z->next, z->buffer, out.pos, err))
			return -1;
		z->at_boundary = rc == 0;
		full = out.pos == out.size && rc != 0;
	}
	return 0;
}

static int decompress_end(struct sink *sink, struct err *err)
{
	struct zstd *z = (struct zstd *)sink;

	if (!z->at_boundary)
		return err_set(err, ERR_CORRUPT,
			       "the zstd stream is truncated after %llu bytes of content",
			       (unsigned long long)z->total_out);
	return sink_end(z->next, err);
}

struct sink *zstd_decompress(uint64_t max, struct sink *next)
{
	enum { WINDOW_LOG_MAX = 27 };
	struct zstd *z = stage_new((struct sink){ decompress_write, decompress_end, stage_free },
				   next, ZSTD_DStreamOutSize());

	z->max = max;
	z->decompress = ZSTD_createDCtx();
	if (!z->decompress)
		abort(); /* out of memory */
	ZSTD_DCtx_setParameter(z->decompress, ZSTD_d_windowLogMax, WINDOW_LOG_MAX);
	return &z->sink;
}
