#include "wal/directory.h"

#include "base/mem.h"
#include "node/scripts.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { STALL_MS = 30 * 1000, READ_MS = 10 * 60 * 1000, BLOCK = 64 * 1024 };

void wal_file_name(struct wal_file file, char out[WAL_FILE_NAME])
{
	snprintf(out, WAL_FILE_NAME, "%016llx-%016llx.wal", (unsigned long long)file.seq,
		 (unsigned long long)file.index);
}

static int by_seq(const void *a, const void *b)
{
	const struct wal_file *one = a, *other = b;

	return (one->seq > other->seq) - (one->seq < other->seq);
}

/* Adds the names, a line each; none if the directory is missing. */
static int list_names(const struct wal_directory *directory, struct buf *names, struct err *err)
{
	int status;

	if (directory->node)
		return node_try(directory->node, argv("ls", "--", directory->path),
				deadline_in(STALL_MS), names, &status, err);
	DIR *dir = opendir(directory->path);
	if (!dir)
		return errno == ENOENT ? 0 : err_errno(err, ERR_FILE, "%s", directory->path);
	for (const struct dirent *entry; (entry = readdir(dir));)
		buf_addf(names, "%s\n", entry->d_name);
	closedir(dir);
	return 0;
}

int wal_directory_list(struct wal_directory *directory, struct err *err)
{
	scoped(buf) struct buf names = BUF_INIT(NODE_OUTPUT_MAX);
	char name[WAL_FILE_NAME];

	if (list_names(directory, &names, err))
		return -1;
	directory->files =
		mem_grow(directory->files, names.len / WAL_FILE_NAME * sizeof(*directory->files));
	directory->count = 0;
	for (const char *at = buf_str(&names), *end; (end = strchr(at, '\n')); at = end + 1) {
		if (end - at != WAL_FILE_NAME - 1)
			continue;
		const struct wal_file file = { strtoull(at, NULL, 16),
					       strtoull(at + 17, NULL, 16) };
		wal_file_name(file, name);
		if (!memcmp(at, name, WAL_FILE_NAME - 1))
			directory->files[directory->count++] = file;
	}
	if (!directory->count) {
		err_set(err, ERR_FILE, "%s has no WAL files", directory->path);
		return err_because(err, CAUSE_MISSING);
	}
	qsort(directory->files, directory->count, sizeof(*directory->files), by_seq);
	return 0;
}

struct collecting {
	struct sink sink;
	struct buf *out;
	size_t left;
};

static int collect(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct collecting *c = (struct collecting *)sink;

	if (len > c->left || buf_add(c->out, data, len))
		return err_set(err, ERR_REMOTE, "more of the WAL came than was asked for");
	c->left -= len;
	return 0;
}

static int read_local(const char *path, uint64_t offset, struct collecting *to, struct err *err)
{
	scoped(fd) int fd = open(path, O_RDONLY | O_CLOEXEC);
	char block[BLOCK];
	ssize_t n = fd < 0 ? -1 : 1;

	for (; n > 0 && to->left; offset += (uint64_t)n) {
		n = pread(fd, block, to->left < BLOCK ? to->left : BLOCK, (off_t)offset);
		if (n > 0 && collect(&to->sink, block, (size_t)n, err))
			break;
	}
	mem_wipe(block, sizeof(block));
	return n < 0 ? err_errno(err, ERR_FILE, "%s", path) : n && to->left ? -1 : 0;
}

int wal_directory_read(const struct wal_directory *directory, struct wal_file file, uint64_t offset,
		       size_t len, struct buf *out, struct err *err)
{
	struct collecting to = { { .write = collect }, out, len };
	char name[WAL_FILE_NAME];

	wal_file_name(file, name);
	scoped(mem) char *from = mem_printf("if=%s/%s", directory->path, name);
	if (!directory->node)
		return read_local(from + strlen("if="), offset, &to, err);
	scoped(mem) char *skip = mem_printf("skip=%llu", (unsigned long long)offset);
	scoped(mem) char *count = mem_printf("count=%zu", len);
	return node_stream(directory->node,
			   argv("dd", from, "bs=256K", "iflag=skip_bytes,count_bytes", skip, count,
				"status=none"),
			   deadline_in(READ_MS), STALL_MS, &to.sink, err);
}

int wal_directory_has_data(const struct wal_directory *directory, struct wal_file file,
			   uint64_t offset, struct err *err)
{
	scoped(buf) struct buf block = BUF_SECRET(16 * BLOCK);
	char name[WAL_FILE_NAME];

	if (directory->node) {
		wal_file_name(file, name);
		scoped(mem) char *path = mem_printf("%s/%s", directory->path, name);
		scoped(mem) char *skip = mem_printf("%llu", (unsigned long long)offset);
		if (node_run(directory->node, argv(SH(wal_rest), path, skip), deadline_in(READ_MS),
			     &block, err))
			return -1;
		return strcmp(buf_str(&block), "0\n") != 0;
	}
	for (;; offset += block.len) {
		block.len = 0;
		if (wal_directory_read(directory, file, offset, block.max, &block, err))
			return -1;
		if (!block.len)
			return 0;
		if (block.data[0] || memcmp(block.data, block.data + 1, block.len - 1) != 0)
			return 1;
	}
}
