/*
 * test_upload: what reaches a node is what was sent, whichever way it goes; and the way that is
 * taken.
 */
#include "snapshot/upload.h"

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "node/test/node_dir.h"
#include "snapshot/compression.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SIZE = 17 * 1024 * 1024 + 7 }; /* more than a frame, and than the ring */

static char way; /* 'z'std, 'g'zip; 0: not compressed */
static char programs[] = "/tmp/test_send_bin.XXXXXX";
static _Atomic int compressors;

static void see_line(int level, const char *line)
{
	(void)level;
	if (strstr(line, "with zstd") || strstr(line, "with gzip"))
		way = line[strlen(line) - 4];
	compressors += strncmp(line, "compressed ", 7) == 0;
}

static void init_once(void)
{
	static bool done;

	if (done)
		return;
	done = true;
	signal(SIGPIPE, SIG_IGN); /* as the program does */
	log_to(see_line, 4);
	CHECK(mkdtemp(programs) != NULL);
	CHECK_INT(rmdir(programs), 0);
	scoped(mem) char *path = mem_printf("%s:%s", programs, getenv("PATH"));
	setenv("PATH", path, 1);
}

/* Puts a script in the place of a program on the node; NULL: leaves the program. */
static void replace(const char *name, const char *script)
{
	scoped(mem) char *path = mem_printf("%s/%s", programs, name);

	if (!script)
		return;
	mkdir(programs, 0700);
	scoped(fd) int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0700);
	CHECK(dprintf(fd, "#!/bin/sh\n%s\n", script) > 0);
}

/* A file in memory of lines of text, or of what looks like chance. */
static int make_file(char *data, size_t size, bool text)
{
	int fd = memfd_create("test_send", MFD_CLOEXEC);
	uint32_t state = 1;

	init_once();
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
	struct node_dir dir = { .root = root };
	scoped(buf) struct buf got = BUF_INIT(SIZE);
	struct node node;
	struct stat st;

	CHECK(mkdtemp(root) != NULL);
	scoped(mem) char *path = mem_printf("%s/file", root);
	node_dir_init(&node, "cp-1", &dir);
	*err = ERR_INIT;
	way = 0;
	int failed = upload_file(&node, fd, size, "/file", 0600, deadline_in(60000), err);
	if (!failed) {
		CHECK(!stat(path, &st) && (st.st_mode & 0777) == 0600);
		CHECK_INT(file_read_path(path, 0, &got), 0);
		CHECK(got.len == size && !memcmp(got.data, data, size));
		unlink(path);
	}
	CHECK_INT(rmdir(root), 0); /* nothing else is left */
	file_remove_tree(programs);
	return failed;
}

static void test_ways(void)
{
	static const struct {
		const char *zstd, *gzip;
		size_t size;
		bool text;
		char way;
	} ways[] = { { NULL, NULL, SIZE, true, 'z' },
		     { "exit 127", NULL, SIZE, true, 'g' },
		     { "echo lie", "exit 127", SIZE, true, 0 },
		     { NULL, NULL, SIZE, false, 0 },
		     { NULL, NULL, 1000, true, 0 } };
	char *data = mem_alloc(SIZE);

	for (size_t i = 0; i < sizeof(ways) / sizeof(ways[0]); i++) {
		scoped(fd) int fd = make_file(data, ways[i].size, ways[i].text);
		struct err err;
		replace("zstd", ways[i].zstd);
		replace("gzip", ways[i].gzip);
		CHECK_INT(send_one(fd, data, ways[i].size, &err), 0);
		CHECK_STR(err.text, "");
		CHECK_INT(way, ways[i].way);
	}
	free(data);
}

/* It passes the trial.  Then it dies, writes too little, or writes too much. */
static void test_bad_decompressor(void)
{
	static const char *const ends[] = { "kill -9 $$", "true", "head -c 20000000 /dev/zero" };
	scoped(mem) char *data = mem_alloc(SIZE);
	scoped(fd) int fd = make_file(data, SIZE, true);
	struct err err;

	for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
		scoped(mem) char *script =
			mem_printf("[ \"$(head -c 2)\" != ok ] || exec echo ok; %s", ends[i]);
		replace("zstd", script);
		CHECK_INT(send_one(fd, data, SIZE, &err), -1);
		CHECK_INT(err.code, ERR_REMOTE);
		CHECK_HAS(err.hint, "zstd");
	}
}

/* One compressor serves both, and goes on when the one that began it leaves. */
static void test_compresses_once(void)
{
	scoped(mem) char *data = mem_alloc(SIZE);
	scoped(fd) int fd = make_file(data, SIZE, false);
	scoped(buf) struct buf got = BUF_INIT(2 * SIZE);
	struct sink nothing = { .write = NULL };
	struct err err = ERR_INIT;
	int unread, stream;

	compressors = 0;
	struct compressed *first = compressed_open(fd, SIZE, COMPRESS_ZSTD, &unread, &err);
	struct compressed *second = compressed_open(fd, SIZE, COMPRESS_ZSTD, &stream, &err);
	CHECK_INT(compressed_close(first, &err), 0);
	CHECK_INT(file_read(stream, &got), 0);
	CHECK_INT(compressed_close(second, &err), 0);
	CHECK_INT(compressors, 1);
	CHECK_INT(lseek(fd, 0, SEEK_CUR), SIZE);
	struct sink *zstd = zstd_decompress(SIZE, &nothing);
	CHECK(!sink_write(zstd, got.data, got.len, &err) && !sink_end(zstd, &err));
	sink_free(zstd);
}

/* A file that shrank: that is said, and not that the node could not decompress it. */
static void test_short(void)
{
	char *data = mem_alloc(SIZE);
	scoped(fd) int fd = make_file(data, SIZE, true);
	struct err err;

	CHECK_INT(send_one(fd, data, SIZE + 1, &err), -1);
	CHECK_HAS(err.text, "shrank");
	free(data);
}

TESTS(TEST(test_ways), TEST(test_bad_decompressor), TEST(test_compresses_once), TEST(test_short))
