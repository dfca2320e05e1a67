/*
 * test_upload: what reaches a node is what was sent, whichever way it goes; and the way that is
 * taken.
 */
#include "verbs/upload.h"

#include "base/file.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "node/test/node_dir.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SIZE = 9 * 1024 * 1024 + 7 };

static bool has_zstd, packed;

static int hook(struct node *node, const char *const args[], const struct node_input *input,
		uint64_t deadline, struct buf *out, struct buf *errs, int *status, struct err *err)
{
	(void)node, (void)deadline, (void)out, (void)errs, (void)err;
	packed |= input && input->len == UINT64_MAX;
	if (has_zstd || strcmp(args[0], "zstd") != 0)
		return 0;
	*status = 127;
	return 1;
}

/* A file in memory of lines of text, or of what looks like chance. */
static int make_file(char *data, size_t size, bool text)
{
	int fd = memfd_create("test_send", MFD_CLOEXEC);
	uint32_t state = 1;

	for (size_t i = 0; i < size; i++) {
		state = state * 1664525 + 1013904223;
		data[i] = text ? "/registry/pods/default/web-"[i % 27] : (char)(state >> 24);
	}
	CHECK_INT(file_write(fd, data, size), 0);
	CHECK_INT(lseek(fd, 0, SEEK_SET), 0);
	return fd;
}

/* Sends `size` bytes of the file; those that arrived are compared. */
static int send_one(int fd, const char *data, uint64_t size, struct err *err)
{
	char root[] = "/tmp/test_send.XXXXXX";
	struct node_dir dir = { .root = root, .hook = hook };
	scoped(buf) struct buf got = BUF_INIT(SIZE);
	struct node node;
	struct stat st;

	CHECK(mkdtemp(root) != NULL);
	scoped(mem) char *path = mem_printf("%s/file", root);
	node_dir_init(&node, "cp-1", &dir);
	*err = ERR_INIT;
	packed = false;
	int failed = upload_file(&node, fd, size, "/file", 0600, deadline_in(60000), err);
	if (!failed) {
		CHECK(!stat(path, &st) && (st.st_mode & 0777) == 0600);
		CHECK_INT(file_read_path(path, 0, &got), 0);
		CHECK(got.len == size && !memcmp(got.data, data, size));
		unlink(path);
	}
	CHECK_INT(rmdir(root), 0); /* nothing else is left */
	return failed;
}

static void test_ways(void)
{
	static const struct {
		bool text, has_zstd, packed;
		size_t size;
	} ways[] = { { true, true, true, SIZE },
		     { true, false, false, SIZE },
		     { false, true, false, SIZE },
		     { true, true, false, 1000 } };
	char *data = mem_alloc(SIZE);

	for (size_t i = 0; i < sizeof(ways) / sizeof(ways[0]); i++) {
		scoped(fd) int fd = make_file(data, ways[i].size, ways[i].text);
		struct err err;
		has_zstd = ways[i].has_zstd;
		CHECK_INT(send_one(fd, data, ways[i].size, &err), 0);
		CHECK_STR(err.text, "");
		CHECK_INT(packed, ways[i].packed);
	}
	free(data);
}

/* A file that shrank: that is said, and not that the node could not unpack it. */
static void test_short(void)
{
	char *data = mem_alloc(SIZE);
	scoped(fd) int fd = make_file(data, SIZE, true);
	struct err err;

	has_zstd = true;
	CHECK_INT(send_one(fd, data, SIZE + 1, &err), -1);
	CHECK_HAS(err.text, "shrank");
	free(data);
}

TESTS(TEST(test_ways), TEST(test_short))
