/*
 * test_store_dir: in a directory, an object is complete or does not exist, and is never
 * overwritten.
 */
#include "store/test/store_checks.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum { MANY = 8 };

static char dir[64];

static struct store *open_dir(const char *path, int cancel_fd)
{
	struct store_settings settings = { .cancel_fd = cancel_fd };
	struct err err = ERR_INIT;
	struct store *store = store_open(path, &settings, &err);

	if (!store)
		abort();
	return store;
}

static struct store *open_test_store(void)
{
	snprintf(dir, sizeof(dir), "/tmp/test_store_dir.XXXXXX");
	if (!mkdtemp(dir))
		abort();
	return open_dir(dir, -1);
}

static void close_test_store(struct store *store)
{
	scoped(mem) char *command = mem_printf("rm -rf '%s'", dir);

	store_close(store);
	CHECK_INT(system(command), 0);
}

static void make_file(const char *name)
{
	scoped(mem) char *path = mem_printf("%s/%s", dir, name);
	scoped(fd) int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	CHECK(fd >= 0);
}

static void test_round_trip(void)
{
	struct store *store = open_test_store();
	scoped(mem) char *path = mem_printf("%s/a.db", dir);
	struct err err = ERR_INIT;
	struct stat st;

	check_missing(store, "a.db");
	CHECK_INT(put_object(store, "a.db", 1000003, 4096, &err), 0);
	CHECK_INT(put_object(store, "empty", 0, 1, &err), 0);
	CHECK_STR(err.text, "");
	check_object(store, "a.db", 1000003);
	check_object(store, "empty", 0);
	CHECK_INT(stat(path, &st), 0);
	CHECK_INT(st.st_mode & 07777, 0600);
	CHECK_INT(files_in(dir), 2);
	check_list(store, "a", "a.db:1000003 ");
	check_list(store, "x", "");
	CHECK_INT(store_remove(store, "a.db", &err), 0);
	CHECK_INT(store_remove(store, "a.db", &err), 0);
	check_missing(store, "a.db");
	check_list(store, "", "empty:0 ");
	CHECK_INT(store_remove(store, "empty", &err), 0);
	check_list_below(store, dir);
	close_test_store(store);
}

/* The part of an object with the longest name also fits the file system. */
static void test_long_name(void)
{
	struct store *store = open_test_store();
	char name[STORE_NAME_MAX + 1];
	struct err err = ERR_INIT;

	memset(name, 'n', STORE_NAME_MAX);
	name[STORE_NAME_MAX] = '\0';
	CHECK_INT(put_object(store, name, 10, 10, &err), 0);
	CHECK_STR(err.text, "");
	check_object(store, name, 10);
	close_test_store(store);
}

static void test_never_overwritten(void)
{
	struct store *store = open_test_store();
	struct err err = ERR_INIT;

	CHECK_INT(put_object(store, "a", 100, 100, &err), 0);
	CHECK(!store_put(store, "a", &err));
	CHECK_ERR(err, ERR_STORE, "/a already exists");
	/* another process creates it while we write */
	struct store_put *put = store_put(store, "b", &err);
	CHECK(put != NULL);
	CHECK_INT(put_bytes(store_put_sink(put), 5, 50, 50, &err), 0);
	CHECK_INT(put_object(store, "b", 70, 70, &err), 0);
	CHECK_INT(sink_end(store_put_sink(put), &err), -1);
	CHECK_ERR(err, ERR_STORE, "already exists");
	store_put_free(put);
	check_object(store, "a", 100);
	check_object(store, "b", 70);
	CHECK_INT(files_in(dir), 2);
	close_test_store(store);
}

static int open_doc(void)
{
	scoped(mem) char *path = mem_printf("%s/doc", dir);

	return open(path, O_RDONLY | O_CLOEXEC);
}

static void test_replaced(void)
{
	struct store *store = open_test_store();
	struct err err = ERR_INIT;

	CHECK_INT(put_doc(store, "the older one", &err), 0);
	scoped(fd) int older = open_doc();
	CHECK_INT(put_doc(store, "newer", &err), 0);
	CHECK_STR(err.text, "");
	scoped(fd) int newer = open_doc();
	check_reads(newer, "newer");
	check_reads(older, "the older one"); /* the old file is unchanged */
	CHECK_INT(files_in(dir), 1);
	/* an object from store_put is never replaced by another put */
	CHECK(!store_put(store, "doc", &err));
	CHECK_HAS(err.text, "already exists");
	scoped(mem) char *snapshot = mem_zalloc(STORE_DOCUMENT_MAX + 1);
	CHECK_INT(store_replace(store, "doc", snapshot, STORE_DOCUMENT_MAX + 1, &err), -1);
	CHECK_INT(err.code, ERR_BUG);
	CHECK_INT(store_replace(store, "../doc", "x", 1, &err), -1);
	CHECK_INT(err.code, ERR_USAGE);
	scoped(fd) int still = open_doc();
	check_reads(still, "newer");
	close_test_store(store);
}

/* If a replace fails, the old document stays, and no part is left. */
static void test_not_replaced(void)
{
	struct store *store = open_test_store();
	scoped(mem) char *path = mem_printf("%s/doc", dir);
	struct err err = ERR_INIT;
	int ends[2];

	CHECK_INT(pipe(ends), 0);
	struct store *cancelled = open_dir(dir, ends[0]);
	CHECK_INT(put_doc(store, "the older one", &err), 0);
	CHECK_INT(write(ends[1], "x", 1), 1);
	CHECK_INT(put_doc(cancelled, "newer", &err), -1);
	CHECK_INT(err.code, ERR_CANCELLED);
	scoped(fd) int older = open_doc();
	check_reads(older, "the older one");
	CHECK_INT(files_in(dir), 1);
	CHECK_INT(unlink(path) | mkdir(path, 0700), 0);
	CHECK_INT(put_doc(store, "newer", &err), -1);
	CHECK_ERR(err, ERR_STORE, "/doc: cannot create: Is a directory");
	CHECK_INT(files_in(dir), 1);
	store_close(cancelled);
	close(ends[0]);
	close(ends[1]);
	close_test_store(store);
}

static void test_abort(void)
{
	struct store *store = open_test_store();
	struct err err = ERR_INIT;
	struct store_put *put = store_put(store, "a", &err);

	CHECK(put != NULL);
	CHECK_INT(put_bytes(store_put_sink(put), 0, 5000, 1000, &err), 0);
	CHECK_INT(files_in(dir), 1);
	check_list(store, "", "");
	check_missing(store, "a");
	store_put_free(put);
	CHECK_INT(files_in(dir), 0);
	/* no write after the end */
	put = store_put(store, "a", &err);
	CHECK_INT(sink_end(store_put_sink(put), &err), 0);
	CHECK_INT(put_bytes(store_put_sink(put), 0, 1, 1, &err), -1);
	CHECK_INT(err.code, ERR_BUG);
	CHECK_INT(sink_end(store_put_sink(put), &err), -1);
	store_put_free(put);
	check_object(store, "a", 0);
	store_put_free(NULL);
	close_test_store(store);
}

/* Files that are no objects are neither listed nor read. */
static void test_strangers(void)
{
	struct store *store = open_test_store();
	scoped(mem) char *fifo = mem_printf("%s/fifo", dir);
	scoped(mem) char *directory = mem_printf("%s/directory", dir);
	scoped(mem) char *link = mem_printf("%s/dangling", dir);
	struct checker checker = checker_new();
	struct store_object object;
	struct err err = ERR_INIT;
	bool missing = true;

	make_file(".hidden");
	make_file(".a.part-0123");
	make_file("a.part");
	make_file("new\nline");
	CHECK_INT(mkfifo(fifo, 0600) | mkdir(directory, 0700) | symlink("nowhere", link), 0);
	check_list(store, "", "");
	CHECK_INT(store_get(store, "fifo", &checker.sink, &err), -1);
	CHECK_HAS(err.text, "not a regular");
	CHECK_INT(store_get(store, "directory", &checker.sink, &err), -1);
	CHECK_INT(store_stat(store, "fifo", &object, &missing, &err), -1);
	CHECK(!missing);
	CHECK(!store_put(store, "dangling", &err));
	CHECK_HAS(err.text, "already exists");
	CHECK_INT(store_remove(store, "directory", &err), -1);
	CHECK_INT(err.code, ERR_STORE);
	close_test_store(store);
}

static void test_directory(void)
{
	struct store *parent = open_test_store();
	scoped(mem) char *one = mem_printf("file://%s/new%%20dir//", dir);
	scoped(mem) char *two = mem_printf("%s/no/such", dir);
	scoped(mem) char *made = mem_printf("%s/new dir", dir);
	struct store *store = open_dir(one, -1);
	struct err err = ERR_INIT;
	struct stat st;

	check_missing(store, "a");
	CHECK_INT(store_list(store, "", add_name, NULL, &err), -1);
	CHECK_ERR(err, ERR_STORE, "new dir: No such file");
	CHECK_INT(put_object(store, "a", 3, 3, &err), 0);
	CHECK_INT(stat(made, &st), 0);
	CHECK_INT(st.st_mode & 07777, 0700);
	store_close(store);
	store = open_dir(two, -1);
	CHECK(!store_put(store, "a", &err));
	CHECK_ERR(err, ERR_STORE, "cannot create the directory");
	CHECK_HAS(err.hint, "parent directory");
	store_close(store);
	make_file("file");
	scoped(mem) char *three = mem_printf("%s/file", dir);
	store = open_dir(three, -1);
	CHECK(!store_put(store, "a", &err));
	CHECK_HAS(err.text, "Not a directory");
	store_close(store);
	close_test_store(parent);
}

static void test_full(void)
{
	struct store *store = open_test_store();
	struct err err = ERR_INIT;

	if (geteuid() == 0 && !mount("tmpfs", dir, "tmpfs", 0, "size=1m")) {
		CHECK_INT(put_object(store, "small", 1000, 1000, &err), 0);
		CHECK_INT(put_object(store, "big", 8 * 1024 * 1024, 65536, &err), -1);
		CHECK_ERR(err, ERR_STORE, "/big: cannot write: No space left");
		CHECK_HAS(err.hint, "free up space");
		CHECK_INT(files_in(dir), 1);
		check_object(store, "small", 1000);
		scoped(mem) char *text = mem_zalloc(STORE_DOCUMENT_MAX);
		CHECK_INT(store_replace(store, "small", text, STORE_DOCUMENT_MAX, &err), -1);
		CHECK_HAS(err.text, "/small: cannot write: No space left");
		CHECK_INT(files_in(dir), 1);
		check_object(store, "small", 1000);
		CHECK_INT(umount(dir), 0);
	} else {
		close_test_store(store);
		SKIP("no tmpfs can be mounted here");
	}
	close_test_store(store);
}

struct racer {
	pthread_t thread;
	struct store *store;
	int rc;
	struct err err;
};

static void *put_in_thread(void *arg)
{
	struct racer *racer = arg;

	racer->rc = put_object(racer->store, "same", 200000, 1000, &racer->err);
	return NULL;
}

/* Creates a file that was last written so many seconds ago. */
static void make_old(const char *name, time_t ago)
{
	scoped(mem) char *path = mem_printf("%s/%s", dir, name);
	struct timespec times[2] = { { .tv_sec = time(NULL) - ago }, { .tv_sec = 0 } };

	times[1] = times[0];
	make_file(name);
	CHECK_INT(utimensat(AT_FDCWD, path, times, 0), 0);
}

static bool is_there(const char *name)
{
	scoped(mem) char *path = mem_printf("%s/%s", dir, name);

	return access(path, F_OK) == 0;
}

/* The next put removes the unfinished files of dead runs, and no other files. */
static void test_sweep(void)
{
	static const char *const kept[] = {
		".b.db.part-0123456789abcdef", /* too young: a run may still write it */
		".a.db.part-0123456789abcde",  /* not ours, by their names */
		".a.db.part-0123456789abcdeff",
		".a.db.part-0123456789ABCDEF",
		".part-0123456789abcdef",
		"a.db.part-0123456789abcdef",
		".a.db.part-0123456789abcdef.db",
		"..a.part-0123456789abcdef",
		".bashrc",
		"old.db",
	};
	struct store *store = open_test_store();
	scoped(mem) char *link = mem_printf("%s/.l.part-0123456789abcdef", dir);
	struct err err = ERR_INIT;

	make_old(".a.db.part-0123456789abcdef", STORE_PART_OLD_S + 100);
	make_old(".prod-20260101T000000Z.json.part-00000000000000ff", 90 * STORE_PART_OLD_S);
	make_old(kept[0], STORE_PART_OLD_S - 100);
	for (size_t i = 1; i < sizeof(kept) / sizeof(kept[0]); i++)
		make_old(kept[i], 90 * STORE_PART_OLD_S);
	CHECK_INT(symlink("old.db", link), 0);
	/* a read removes nothing */
	check_list(store, "new", "");
	CHECK(is_there(".a.db.part-0123456789abcdef"));
	CHECK_INT(put_object(store, "new", 5, 5, &err), 0);
	CHECK_STR(err.text, "");
	CHECK(!is_there(".a.db.part-0123456789abcdef"));
	CHECK(!is_there(".prod-20260101T000000Z.json.part-00000000000000ff"));
	for (size_t i = 0; i < sizeof(kept) / sizeof(kept[0]); i++) {
		CHECK(is_there(kept[i]));
		if (!is_there(kept[i]))
			fprintf(stderr, "%s is gone\n", kept[i]);
	}
	CHECK(is_there(".l.part-0123456789abcdef"));
	CHECK_INT(files_in(dir), sizeof(kept) / sizeof(kept[0]) + 2);
	close_test_store(store);
}

static void test_race(void)
{
	struct store *store = open_test_store();
	struct racer racers[MANY];
	int won = 0;

	for (int i = 0; i < MANY; i++) {
		racers[i] = (struct racer){ .store = open_dir(dir, -1), .err = ERR_INIT };
		CHECK_INT(pthread_create(&racers[i].thread, NULL, put_in_thread, &racers[i]), 0);
	}
	for (int i = 0; i < MANY; i++) {
		pthread_join(racers[i].thread, NULL);
		store_close(racers[i].store);
		won += racers[i].rc == 0;
		if (racers[i].rc)
			CHECK_HAS(racers[i].err.text, "already exists");
	}
	CHECK_INT(won, 1);
	check_object(store, "same", 200000);
	CHECK_INT(files_in(dir), 1);
	close_test_store(store);
}

static void test_cancel(void)
{
	struct store *first = open_test_store();
	struct err err = ERR_INIT;
	int ends[2];

	CHECK_INT(pipe(ends), 0);
	struct store *store = open_dir(dir, ends[0]);
	CHECK_INT(put_object(store, "a", 3000, 1000, &err), 0);
	struct store_put *put = store_put(store, "b", &err);
	CHECK_INT(put_bytes(store_put_sink(put), 0, 1000, 1000, &err), 0);
	CHECK_INT(write(ends[1], "x", 1), 1);
	CHECK_INT(put_bytes(store_put_sink(put), 0, 1000, 1000, &err), -1);
	CHECK_INT(err.code, ERR_CANCELLED);
	store_put_free(put);
	struct checker checker = checker_new();
	CHECK_INT(store_get(store, "a", &checker.sink, &err), -1);
	CHECK_INT(err.code, ERR_CANCELLED);
	CHECK(!checker.ended);
	CHECK_INT(files_in(dir), 1);
	store_close(store);
	close(ends[0]);
	close(ends[1]);
	close_test_store(first);
}

/* The error of a sink, or of `each`, is passed on. */
static int stop_here(void *arg, const struct store_object *object, struct err *err)
{
	(void)arg;
	return err_set(err, ERR_CORRUPT, "stopped at %s", object->name);
}

static void test_sink_fails(void)
{
	struct store *store = open_test_store();
	struct checker checker = checker_new();
	struct err err = ERR_INIT;

	CHECK_INT(put_object(store, "a", 3000000, 100000, &err), 0);
	checker.stop_at = 1000000;
	CHECK_INT(store_get(store, "a", &checker.sink, &err), -1);
	CHECK_STR(err.text, "the sink has had enough");
	CHECK(!checker.ended);
	CHECK_INT(store_list(store, "", stop_here, NULL, &err), -1);
	CHECK_STR(err.text, "stopped at a");
	close_test_store(store);
}

TESTS(TEST(test_round_trip), TEST(test_long_name), TEST(test_never_overwritten),
      TEST(test_replaced), TEST(test_not_replaced), TEST(test_abort), TEST(test_strangers),
      TEST(test_directory), TEST(test_full), TEST(test_sweep), TEST(test_race), TEST(test_cancel),
      TEST(test_sink_fails))
