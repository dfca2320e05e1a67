/*
 * test_memory_file: a snapshot stays in memory while it fits, then moves to a file without a name.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "snapshot/memory_file.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* Five bytes, in a memory that has room for six. */
static void begin(struct memory_file *memory, uint64_t max, const char *tmpdir)
{
	struct err err = ERR_INIT;

	CHECK_INT(tmpdir ? setenv("TMPDIR", tmpdir, 1) : unsetenv("TMPDIR"), 0);
	CHECK_INT(memory_file_open(memory, max, &err), 0);
	memory->room = 6;
	CHECK_INT(sink_write(&memory->sink, "12345", 5, &err), 0);
	CHECK(!memory->dir);
}

static void test_more_than_expected(void)
{
	scoped(memory_file) struct memory_file memory = { .fd = -1 };
	struct err err = ERR_INIT;

	begin(&memory, 8, NULL);
	CHECK_INT(sink_write(&memory.sink, "6789", 4, &err), -1);
	CHECK_INT(err.code, ERR_CORRUPT);
}

static void test_moves_to_disk(void)
{
	scoped(memory_file) struct memory_file memory = { .fd = -1 };
	scoped(arena) struct arena *arena = arena_new();
	struct err err = ERR_INIT;
	struct temp_dir directory;
	const char *path;
	char text[16] = "";
	struct stat st;

	begin(&memory, 8, NULL);
	CHECK_INT(sink_write(&memory.sink, "67", 2, &err), 0);
	CHECK_STR(memory.dir, "/var/tmp");
	scoped(fd) int fd = memory_file_take(&memory, arena, &path, &directory);
	CHECK_INT(fstat(fd, &st), 0);
	CHECK_INT(st.st_nlink, 0);
	CHECK_INT(st.st_mode & 0777, 0600);
	scoped(fd) int again = open(path, O_RDONLY | O_CLOEXEC);
	CHECK_INT(read(again, text, sizeof(text) - 1), 7);
	CHECK_STR(text, "1234567");
}

/* No other directory is tried: the user has said where plaintext may go. */
static void test_tmpdir_is_no_use(void)
{
	static const struct {
		const char *dir;
		uint64_t size;
	} cases[] = { { "/dev/shm", 7 }, { "/no/such", 7 }, { "/var/tmp", 1ull << 60 } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(memory_file) struct memory_file memory = { .fd = -1 };
		struct err err = ERR_INIT;

		begin(&memory, UINT64_MAX, cases[i].dir);
		CHECK_INT(memory_file_expect(&memory, cases[i].size, &err), -1);
		CHECK_ERR(err, ERR_FILE, cases[i].dir);
		CHECK_HAS(err.hint, "TMPDIR=");
		CHECK(!memory.dir);
	}
}

static void test_disk_fills_up(void)
{
	scoped(memory_file) struct memory_file memory = { .fd = -1 };
	scoped(fd) int full = open("/dev/full", O_WRONLY | O_CLOEXEC);
	struct err ours = ERR_INIT, theirs = ERR_INIT;

	begin(&memory, 100, "/var/tmp");
	CHECK_INT(memory_file_expect(&memory, 7, &ours), 0);
	memory.room = 7;
	CHECK_INT(sink_write(&memory.sink, "678", 3, &ours), -1);
	CHECK_ERR(ours, ERR_FILE, "/var/tmp");
	CHECK_HAS(ours.hint, "TMPDIR=");
	/* another program has taken the space */
	CHECK_INT(dup2(full, memory.fd), memory.fd);
	CHECK_INT(sink_write(&memory.sink, "6", 1, &theirs), -1);
	CHECK_ERR(theirs, ERR_FILE, "/var/tmp");
	CHECK_HAS(theirs.hint, "TMPDIR=");
}

TESTS(TEST(test_more_than_expected), TEST(test_moves_to_disk), TEST(test_tmpdir_is_no_use),
      TEST(test_disk_fills_up))
