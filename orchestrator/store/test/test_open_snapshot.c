/*
 * test_open_snapshot: a snapshot in a store that has a metadata file is not used without it; where
 * it is decompressed to.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "db/test/make_bolt.h"
#include "plugin/cli/options.h"
#include "store/open_snapshot.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static void put_object(const char *dir, const char *name)
{
	struct store_settings settings = { .cancel_fd = -1 };
	struct err err = ERR_INIT;
	scoped(store) struct store *store = store_open(dir, &settings, &err);
	scoped(store_put) struct store_put *to = store_put(store, name, &err);

	CHECK_INT(sink_write(store_put_sink(to), "no snapshot", 11, &err), 0);
	CHECK_INT(sink_end(store_put_sink(to), &err), 0);
}

static void test_metadata_unreadable(void)
{
	char dir[] = "/tmp/test_snapshot.XXXXXX";
	struct snapshot snapshot;
	struct err err = ERR_INIT;

	if (!mkdtemp(dir))
		abort();
	scoped(mem) char *metadata = mem_printf("%s/one.json", dir);
	scoped(mem) char *remove = mem_printf("rm -r %s", dir);
	struct options opts = { .store.from = dir };
	put_object(dir, "one.db");
	/* none: the object is taken as it is, and looked into */
	CHECK_INT(snapshot_open_unhashed(&options_link(&opts)->snapshot, "one.db", &snapshot, &err),
		  -1);
	snapshot_release(&snapshot);
	CHECK_INT(err.code, ERR_CORRUPT);
	/* one that the store does not give */
	CHECK_INT(mkdir(metadata, 0700), 0);
	CHECK_INT(snapshot_open_unhashed(&options_link(&opts)->snapshot, "one.db", &snapshot, &err),
		  -1);
	snapshot_release(&snapshot);
	CHECK_ERR(err, ERR_STORE, "one.json ...not a regular");
	CHECK_HAS(err.hint, "the metadata is needed");
	CHECK_INT(system(remove), 0);
}

static bool like_macos;

/* In place of the C library's. */
int memfd_create(const char *name, unsigned flags)
{
	errno = ENOSYS;
	return like_macos ? -1 : (int)syscall(SYS_memfd_create, name, flags);
}

/*
 * Nothing is left of a snapshot that is decompressed to a disk; until then it can be opened again.
 */
static void test_no_memory_file(struct options *opts, const char *path, const char *dir)
{
	struct err err = ERR_INIT;
	struct snapshot snapshot;
	struct stat there, again;

	like_macos = true;
	CHECK_INT(setenv("TMPDIR", dir, 1), 0);
	CHECK_INT(snapshot_open(&options_link(opts)->snapshot, path, &snapshot, &err), 0);
	scoped(mem) char *decompressed = mem_strdup(snapshot.path);
	CHECK_HAS(decompressed, dir);
	CHECK(!fstat(snapshot.file.fd, &there) && !stat(decompressed, &again));
	CHECK_INT(again.st_ino, there.st_ino);
	CHECK_INT(again.st_mode & 0777, 0600);
	snapshot_release(&snapshot);
	CHECK_INT(stat(decompressed, &again), -1);

	/* Ctrl-C leaves the directory, without the snapshot; the next command removes it */
	pid_t pid = fork();
	if (pid == 0) {
		snapshot_open(&options_link(opts)->snapshot, path, &snapshot, &err);
		raise(SIGINT);
		_exit(1);
	}
	int status;
	CHECK_INT(waitpid(pid, &status, 0), pid);
	CHECK_INT(WEXITSTATUS(status), 130);
	CHECK_INT(snapshot_open(&options_link(opts)->snapshot, path, &snapshot, &err), 0);
	snapshot_release(&snapshot);
	like_macos = false;
}

/*
 * A member's own file, which is longer than its pages say and has no hash: whole pages get one,
 * others do not.
 */
static void test_no_hash(void)
{
	struct bolt_want want = { .revision = 42 };
	struct bolt_file file = make_bolt(&want);
	char dir[] = "/tmp/test_snapshot.XXXXXX";
	struct options opts = { .command = "restore" };
	struct err err = ERR_INIT;
	struct snapshot snapshot;

	if (!mkdtemp(dir))
		abort();
	scoped(mem) char *path = mem_printf("%s/db", dir);
	scoped(fd) int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	CHECK_INT(pwrite(fd, file.data, file.size, 0), file.size);
	CHECK_INT(ftruncate(fd, (off_t)file.size + 8192), 0);
	CHECK_INT(snapshot_open(&options_link(&opts)->snapshot, path, &snapshot, &err), -1);
	snapshot_release(&snapshot);
	CHECK_HAS(err.text, "no hash");
	CHECK_HAS(err.hint, "--skip-hash-check");
	opts.snapshot.skip_hash_check = true;
	err = ERR_INIT;
	CHECK_INT(snapshot_open(&options_link(&opts)->snapshot, path, &snapshot, &err), 0);
	CHECK_INT(snapshot.file.db_size, file.size);
	CHECK_INT(snapshot.file.info.revision, 42);
	snapshot_release(&snapshot);
	test_no_memory_file(&opts, path, dir);
	CHECK_INT(ftruncate(fd, (off_t)file.size - 4096), 0);
	CHECK_INT(snapshot_open(&options_link(&opts)->snapshot, path, &snapshot, &err), -1);
	snapshot_release(&snapshot);
	CHECK_HAS(err.text, "but has only");
	CHECK_INT(unlink(path), 0);
	CHECK_INT(rmdir(dir), 0);
	free(file.data);
}

TESTS(TEST(test_metadata_unreadable), TEST(test_no_hash))
