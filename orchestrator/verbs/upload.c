#include "verbs/upload.h"

#include "base/file.h"
#include "base/mem.h"
#include "snapshot/compress.h"
#include "snapshot/hash_stage.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

/* LEVEL 1 costs less processor time than encrypting the bytes that it saves. */
enum { SMALL = 8 * 1024 * 1024, PIECE = 128 * 1024, PIECES = 8, LEVEL = 1 };

/* Tries pieces from all over the file: do they get smaller by a third? */
static bool gets_smaller(int fd, uint64_t size)
{
	struct sink nothing = { .write = NULL };
	struct err ignored = ERR_INIT;
	uint64_t in = 0;
	struct hash_stage out;

	hash_stage_init_counting(&out, &nothing);
	struct sink *zstd = zstd_pack(LEVEL, &out.sink);
	char *piece = mem_alloc(PIECE);
	for (uint64_t i = 0; i < PIECES; i++) {
		ssize_t n = pread(fd, piece, PIECE, (off_t)(size / PIECES * i));
		if (n > 0 && !sink_write(zstd, piece, (size_t)n, &ignored))
			in += (uint64_t)n;
	}
	bool smaller = !sink_end(zstd, &ignored) && out.size < in / 3 * 2;
	sink_free(zstd);
	hash_stage_release(&out);
	mem_wipe(piece, PIECE);
	free(piece);
	return smaller;
}

/* State of the thread that compresses the file `from` into the pipe `to`. */
struct compression {
	struct sink sink;
	int from, to;
	uint64_t size;
	bool closed; /* nobody reads the pipe any more */
	int failed;
	struct err err;
};

static int write_pipe(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct compression *compression = (struct compression *)sink;

	compression->closed = file_write(compression->to, data, len) != 0;
	return compression->closed ? err_errno(err, ERR_FILE, "pipe") : 0;
}

static int compress_file(struct compression *compression, struct sink *zstd, char *piece,
			 struct err *err)
{
	for (uint64_t left = compression->size; left;) {
		ssize_t n = read(compression->from, piece, left < PIECE ? (size_t)left : PIECE);
		if (n < 0)
			return err_errno(err, ERR_FILE, "cannot read the file to send");
		if (n == 0)
			return err_set(err, ERR_FILE, "the file shrank during the upload");
		if (sink_write(zstd, piece, (size_t)n, err))
			return -1;
		left -= (uint64_t)n;
	}
	return sink_end(zstd, err);
}

static void *compress_thread(void *arg)
{
	struct compression *compression = arg;
	struct sink *zstd = zstd_pack(LEVEL, &compression->sink);
	char *piece = mem_alloc(PIECE);

	compression->failed = compress_file(compression, zstd, piece, &compression->err);
	close(compression->to);
	mem_wipe(piece, PIECE);
	free(piece);
	sink_free(zstd);
	return NULL;
}

static int send_compressed(struct node *node, int fd, uint64_t size, const char *path,
			   unsigned mode, uint64_t deadline, struct err *err)
{
	struct compression compression = { { .write = write_pipe }, .from = fd, .size = size };
	pthread_t thread;
	int ends[2];

	if (file_pipe(ends))
		return err_errno(err, ERR_FILE, "pipe");
	compression.to = ends[1];
	errno = pthread_create(&thread, NULL, compress_thread, &compression);
	if (errno) {
		close(ends[0]);
		close(ends[1]);
		return err_errno(err, ERR_FILE, "cannot start a thread to compress");
	}
	int failed = node_upload_zstd(node, ends[0], path, mode, deadline, err);
	close(ends[0]); /* ends the thread, if it still writes */
	pthread_join(thread, NULL);
	if (compression.failed && !compression.closed)
		*err = compression.err;
	return failed || compression.failed ? -1 : 0;
}

int upload_file(struct node *node, int fd, uint64_t size, const char *path, unsigned mode,
		uint64_t deadline, struct err *err)
{
	int status = -1;

	if (size < SMALL || !gets_smaller(fd, size))
		return node_upload(node, fd, size, path, mode, deadline, err);
	if (node_try(node, argv("zstd", "-qV"), deadline, NULL, &status, err))
		return -1;
	return status ? node_upload(node, fd, size, path, mode, deadline, err)
		      : send_compressed(node, fd, size, path, mode, deadline, err);
}
