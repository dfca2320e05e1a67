/*
 * compress: stages for zstd (RFC 8878, zstd_stage.c) and gzip (RFC 1952, gzip_stage.c).
 */
#pragma once

#include "snapshot/stream.h"

#include <stdint.h>

enum compress_kind { COMPRESS_NONE, COMPRESS_ZSTD, COMPRESS_GZIP };

struct compress_choice {
	enum compress_kind kind;
	int level; /* zstd 1 to 19, gzip 1 to 9 */
};

/*
 * Return a stage that compresses into `next`, which is borrowed. zstd adds a checksum, and needs at
 * most 8 MiB up to level 9, 32 MiB at level 19.
 */
struct sink *zstd_compress(int level, struct sink *next);
struct sink *gzip_compress(int level, struct sink *next);

/*
 * Return a stage that decompresses into `next`, which is borrowed. The stage fails with CORRUPT on
 * damage, truncation, trailing data other than a further frame, a zstd window over 128 MiB, or more
 * than `max` bytes of output (a decompression bomb).
 */
struct sink *zstd_decompress(uint64_t max, struct sink *next);
struct sink *gzip_decompress(uint64_t max, struct sink *next);
