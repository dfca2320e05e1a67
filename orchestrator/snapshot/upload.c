#include "snapshot/upload.h"

#include "base/log.h"
#include "base/mem.h"
#include "node/scripts.h"
#include "snapshot/compression.h"
#include "snapshot/hash_stage.h"

#include <stdlib.h>
#include <unistd.h>

enum { SMALL = 8 * 1024 * 1024, CHUNK = 128 * 1024, CHUNKS = 8, WRAPPER_MAX = 16 };

static const char *const decompressors[] = {
	[COMPRESS_NONE] = "cat", [COMPRESS_ZSTD] = "zstd", [COMPRESS_GZIP] = "gzip"
};

/* Tries chunks from all over the file.  They must get smaller by a third. */
uint64_t upload_estimate(int fd, uint64_t size)
{
	struct sink nothing = { .write = NULL };
	uint64_t in = 0;
	struct hash_stage out;

	if (size < SMALL)
		return size;
	hash_stage_init_counting(&out, &nothing);
	struct sink *zstd = zstd_compress(1, &out.sink);
	char *chunk = mem_alloc(CHUNK);
	for (uint64_t i = 0; i < CHUNKS; i++) {
		ssize_t n = pread(fd, chunk, CHUNK, (off_t)(size / CHUNKS * i));
		if (n > 0 && !sink_write(zstd, chunk, (size_t)n, NO_ERR))
			in += (uint64_t)n;
	}
	if (!sink_end(zstd, NO_ERR) && in && out.size < in / 3 * 2)
		size = size / in * out.size;
	sink_free(zstd);
	mem_wipe(chunk, CHUNK);
	free(chunk);
	return size;
}

int upload_choose(struct node *node, int fd, uint64_t size, uint64_t deadline,
		  enum compress_kind *kind, struct err *err)
{
	scoped(buf) struct buf name = BUF_INIT(4096);

	*kind = COMPRESS_NONE;
	if (upload_estimate(fd, size) == size)
		return 0;
	if (node_run(node, argv(SH(decompressor)), deadline, &name, err))
		return -1;
	if (strcmp(buf_str(&name), "zstd\n") == 0)
		*kind = COMPRESS_ZSTD;
	if (strcmp(buf_str(&name), "gzip\n") == 0)
		*kind = COMPRESS_GZIP;
	return 0;
}

int upload_send(struct node *node, const struct upload *upload, const char *path, unsigned mode,
		uint64_t deadline, struct err *err)
{
	scoped(mem) char *size = mem_printf("%llu", (unsigned long long)upload->size);
	const char *const decompress[] = { SH(decompress), decompressors[upload->kind], size,
					   NULL };
	const char *command[WRAPPER_MAX + LENGTH(decompress)];
	struct node_input input = { .fd = upload->fd, .len = upload->size };
	struct compressed *compressed = NULL;
	size_t count = 0;

	for (; upload->wrapper && upload->wrapper[count]; count++)
		command[count] = upload->wrapper[count];
	memcpy(command + count, decompress, sizeof(decompress));
	if (upload->fd < 0)
		return node_upload_by(node, command, NULL, path, mode, deadline, err);
	lseek(upload->fd, 0, SEEK_SET);
	if (upload->kind != COMPRESS_NONE) {
		log_at(2, "%s: sending %s with %s", node->name, path, decompressors[upload->kind]);
		compressed =
			compressed_open(upload->fd, upload->size, upload->kind, &input.fd, err);
		if (!compressed)
			return -1;
		input.len = UINT64_MAX;
	}
	int failed = node_upload_by(node, command, &input, path, mode, deadline, err);
	return compressed && compressed_close(compressed, err) ? -1 : failed;
}

int upload_file(struct node *node, int fd, uint64_t size, const char *path, unsigned mode,
		uint64_t deadline, struct err *err)
{
	struct upload upload = { .fd = fd, .size = size };

	if (upload_choose(node, fd, size, deadline, &upload.kind, err))
		return -1;
	if (upload.kind == COMPRESS_NONE) {
		lseek(fd, 0, SEEK_SET);
		return node_upload(node, fd, size, path, mode, deadline, err);
	}
	if (!upload_send(node, &upload, path, mode, deadline, err))
		return 0;
	if (err->code == ERR_REMOTE)
		err_hint(err, "if the node's disk has room, repair or remove its %s",
			 decompressors[upload.kind]);
	return -1;
}
