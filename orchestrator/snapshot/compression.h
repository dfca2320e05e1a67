/*
 * compression: a file as a compressed stream in a pipe.  Threads that ask for the same file at
 * about the same time share one compressor, and the slowest of them sets the pace.  The compressor
 * works harder while it has to wait for them.  It needs about 32 MiB of memory, and writes no file.
 */
#pragma once

#include "snapshot/compress.h"

struct compressed;

/*
 * Begins to compress the first `size` bytes of `file`, with zstd or gzip, into frames that follow
 * each other.  Read them from *fd, which compressed_close() closes.  Until then the file is
 * borrowed, and its offset shows about how much of it has gone into the pipe.  SIGPIPE must be
 * ignored.  NULL: FILE.
 */
struct compressed *compressed_open(int file, uint64_t size, enum compress_kind kind, int *fd,
				   struct err *err);

/* May be called before the stream's end.  -1 (FILE): the file could not be read to its end. */
int compressed_close(struct compressed *compressed, struct err *err);
