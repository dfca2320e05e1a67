/*
 * zstd_stage: zstd in a stream.  See compress.h.
 */
#include "base/mem.h"
#include "snapshot/compress.h"

#include <stdbool.h>
#include <stdlib.h>
#include <zstd.h>

struct pack {
	struct sink sink;
	struct sink *next;
	ZSTD_CCtx *ctx;
	char *buffer;
	size_t buffer_size;
};

static int pack_some(struct pack *pack, ZSTD_inBuffer *in, ZSTD_EndDirective flush, struct err *err)
{
	size_t left;

	do {
		ZSTD_outBuffer out = { pack->buffer, pack->buffer_size, 0 };
		left = ZSTD_compressStream2(pack->ctx, &out, in, flush);
		if (ZSTD_isError(left))
			return err_set(err, ERR_BUG, "zstd: %s", ZSTD_getErrorName(left));
		if (out.pos && sink_write(pack->next, pack->buffer, out.pos, err))
			return -1;
	} while (flush == ZSTD_e_end ? left != 0 : in->pos < in->size);
	return 0;
}

static int pack_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	ZSTD_inBuffer in = { data, len, 0 };

	return pack_some((struct pack *)sink, &in, ZSTD_e_continue, err);
}

static int pack_end(struct sink *sink, struct err *err)
{
	struct pack *pack = (struct pack *)sink;
	ZSTD_inBuffer in = { NULL, 0, 0 };

	if (pack_some(pack, &in, ZSTD_e_end, err))
		return -1;
	return sink_end(pack->next, err);
}

static void pack_free(struct sink *sink)
{
	struct pack *pack = (struct pack *)sink;

	ZSTD_freeCCtx(pack->ctx);
	mem_wipe(pack->buffer, pack->buffer_size);
	free(pack->buffer);
	free(pack);
}

struct sink *zstd_pack(int level, struct sink *next)
{
	struct pack *pack = mem_zalloc(sizeof(*pack));

	pack->sink = (struct sink){ pack_write, pack_end, pack_free };
	pack->next = next;
	pack->ctx = ZSTD_createCCtx();
	if (!pack->ctx)
		abort(); /* out of memory */
	ZSTD_CCtx_setParameter(pack->ctx, ZSTD_c_compressionLevel, level);
	ZSTD_CCtx_setParameter(pack->ctx, ZSTD_c_checksumFlag, 1);
	pack->buffer_size = ZSTD_CStreamOutSize();
	pack->buffer = mem_alloc(pack->buffer_size);
	return &pack->sink;
}

struct unpack {
	struct sink sink;
	struct sink *next;
	ZSTD_DCtx *ctx;
	uint64_t max, total_out;
	bool at_boundary; /* a frame has ended and no other has begun */
	char *buffer;
	size_t buffer_size;
};

static int unpack_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct unpack *u = (struct unpack *)sink;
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

static int unpack_end(struct sink *sink, struct err *err)
{
	struct unpack *u = (struct unpack *)sink;

	if (!u->at_boundary)
		return err_set(err, ERR_CORRUPT,
			       "the zstd stream is truncated after %llu bytes of content",
			       (unsigned long long)u->total_out);
	return sink_end(u->next, err);
}

static void unpack_free(struct sink *sink)
{
	struct unpack *u = (struct unpack *)sink;

	ZSTD_freeDCtx(u->ctx);
	mem_wipe(u->buffer, u->buffer_size);
	free(u->buffer);
	free(u);
}

struct sink *zstd_unpack(uint64_t max, struct sink *next)
{
	enum { WINDOW_LOG_MAX = 27 };
	struct unpack *u = mem_zalloc(sizeof(*u));

	u->sink = (struct sink){ unpack_write, unpack_end, unpack_free };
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
