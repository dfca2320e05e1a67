/*
 * test_journal: where it lies, who may read it, and that each line is JSON.
 */
#include "base/buf.h"
#include "base/json.h"
#include "base/test/check.h"
#include "play/journal.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static char directory[] = "/tmp/test-journal-XXXXXX";

/* What was synced: paths that end in it, in their order. */
static char synced[4096];

int fsync(int fd)
{
	char name[64], path[1024] = "";

	snprintf(name, sizeof(name), "/proc/self/fd/%d", fd);
	if (readlink(name, path, sizeof(path) - 1) > 0 && strlen(synced) + strlen(path) < 4000)
		strcat(strcat(synced, path), " ");
	return (int)syscall(SYS_fsync, fd);
}

/* A disk on which nothing can be cut off either. */
static bool keeps_all;

int ftruncate(int fd, off_t size)
{
	return keeps_all ? -1 : (int)syscall(SYS_ftruncate, fd, size);
}

static void make_dir(void)
{
	CHECK(mkdtemp(directory) != NULL);
}

static struct tree *header(struct arena *arena)
{
	struct tree *map = tree_map(arena);

	tree_set_string(arena, map, "event", "run");
	tree_set_string(arena, map, "kind", "RunJournal");
	tree_set_string(arena, map, "apiVersion", "etcd-backup/v1");
	tree_set_string(arena, map, "cluster", "c");
	tree_set_string(arena, map, "run", "r");
	return map;
}

static unsigned mode_of(const char *path)
{
	struct stat st;

	return stat(path, &st) ? 0 : st.st_mode & 07777;
}

static void test_lines(void)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *state = mem_printf("%s/a/b", directory);
	scoped(mem) char *cluster = mem_printf("%s/prod", state);
	scoped(mem) char *path = mem_printf("%s/run-1.jsonl", cluster);
	scoped(buf) struct buf text = BUF_INIT(64 * 1024);
	struct err err = ERR_INIT;
	char chunk[4096];

	struct journal *journal = journal_new(state, "prod", "run-1", header(arena), &err);
	CHECK(journal != NULL);
	if (!journal)
		return;
	CHECK_STR(journal_path(journal), path);
	CHECK_INT(mode_of(path), 0600);
	CHECK_INT(mode_of(state), 0700);
	CHECK_INT(mode_of(cluster), 0700);
	CHECK_INT(journal_add(journal, "begin", "stop-etcd", "cp-1", NULL, &err), 0);
	CHECK_INT(journal_add(journal, "failed", "stop-etcd", "cp-1",
			      "two\nlines \"quoted\" \x1b[31m \xff", &err),
		  0);
	CHECK_INT(journal_add(journal, "end", NULL, NULL, NULL, &err), 0);

	/* on the disk already, before it is closed */
	scoped(fd) int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = read(fd, chunk, sizeof(chunk));
	CHECK(n > 0);
	buf_add(&text, chunk, n > 0 ? (size_t)n : 0);
	journal_free(journal);

	static const char *const events[] = { "run", "begin", "failed", "end" };
	static const size_t keys[] = { 5, 4, 5, 2 };
	const char *at = buf_str(&text);
	for (size_t i = 0; i < 4; i++) {
		size_t len = strcspn(at, "\n");
		const struct tree *line = json_parse(arena, at, len, 64 * 1024, &err);
		CHECK(line != NULL);
		CHECK_STR(tree_string(line, "event"), events[i]);
		CHECK_INT(tree_count(line), keys[i]);
		if (i)
			CHECK_INT(strlen(tree_string(line, "time")), 20);
		if (i == 1) {
			CHECK_STR(tree_string(line, "step"), "stop-etcd");
			CHECK_STR(tree_string(line, "node"), "cp-1");
		}
		CHECK_INT(at[len], '\n');
		at += len + 1;
	}
	CHECK_STR(at, "");
}

static void test_names(void)
{
	static const struct {
		const char *cluster, *part;
	} cases[] = {
		{ "kubernetes", "kubernetes" },
		{ "a/b", "a_b" },
		{ "..", "_." },
		{ ".", "_" },
		{ ".hidden", "_hidden" },
		{ "../../etc/x", "_._.._etc_x" },
		{ "", "_" },
		{ "arn:aws:eks/x y", "arn_aws_eks_x_y" },
		{ "a\nb\x1b", "a_b_" },
		{ "\xc3\xa9", "__" },
		{ "prod-1_x.y", "prod-1_x.y" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		scoped(mem) char *run = mem_printf("name-%zu", i);
		scoped(mem) char *want =
			mem_printf("%s/%s/%s.jsonl", directory, cases[i].part, run);
		struct err err = ERR_INIT;
		struct journal *journal =
			journal_new(directory, cases[i].cluster, run, header(arena), &err);
		CHECK(journal != NULL);
		if (journal)
			CHECK_STR(journal_path(journal), want);
		CHECK_INT(mode_of(want), 0600);
		journal_free(journal);
	}
}

static void test_places(void)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *state = mem_printf("%s/state", directory);
	struct err err = ERR_INIT;

	setenv("HOME", directory, 1);
	setenv("XDG_STATE_HOME", state, 1);
	struct journal *journal = journal_new(NULL, "c", "r", header(arena), &err);
	scoped(mem) char *one = mem_printf("%s/kubectl-etcd-backup/c/r.jsonl", state);
	CHECK_STR(journal ? journal_path(journal) : NULL, one);
	journal_free(journal);

	/* what is not absolute does not count */
	setenv("XDG_STATE_HOME", "relative", 1);
	journal = journal_new(NULL, "c", "r", header(arena), &err);
	scoped(mem) char *two =
		mem_printf("%s/.local/state/kubectl-etcd-backup/c/r.jsonl", directory);
	CHECK_STR(journal ? journal_path(journal) : NULL, two);
	journal_free(journal);
}

static void test_errors(void)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *file = mem_printf("%s/file", directory);
	struct err err = ERR_INIT;

	/* no journal is written over */
	struct journal *journal = journal_new(directory, "twice", "r", header(arena), &err);
	CHECK(journal != NULL);
	CHECK(journal_new(directory, "twice", "r", header(arena), &err) == NULL);
	CHECK_ERR(err, ERR_FILE, "twice/r.jsonl");

	/* a file where a directory must be */
	close(open(file, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
	err = ERR_INIT;
	CHECK(journal_new(file, "c", "r", header(arena), &err) == NULL);
	CHECK_ERR(err, ERR_FILE, file);

	/* a file that takes no more */
	struct rlimit old, none;
	err = ERR_INIT;
	CHECK(signal(SIGXFSZ, SIG_IGN) != SIG_ERR);
	CHECK_INT(getrlimit(RLIMIT_FSIZE, &old), 0);
	none = old;
	none.rlim_cur = 0;
	CHECK_INT(setrlimit(RLIMIT_FSIZE, &none), 0);
	int failed = journal ? journal_add(journal, "begin", "x", "cp-1", NULL, &err) : 0;
	CHECK_INT(setrlimit(RLIMIT_FSIZE, &old), 0);
	CHECK_INT(failed, -1);
	CHECK_ERR(err, ERR_FILE, "File too large");
	journal_free(journal);
	journal_free(NULL);
}

/* An event that the disk has room for 20 bytes of. */
static void add_on_full_disk(struct journal *journal, const char *event)
{
	struct rlimit old, full;
	struct stat st = { .st_size = 0 };
	struct err err = ERR_INIT;

	CHECK(signal(SIGXFSZ, SIG_IGN) != SIG_ERR);
	CHECK_INT(stat(journal_path(journal), &st), 0);
	CHECK_INT(getrlimit(RLIMIT_FSIZE, &old), 0);
	full = old;
	full.rlim_cur = (rlim_t)st.st_size + 20;
	CHECK_INT(setrlimit(RLIMIT_FSIZE, &full), 0);
	int failed = journal_add(journal, event, "x", "cp-1", NULL, &err);
	CHECK_INT(setrlimit(RLIMIT_FSIZE, &old), 0);
	CHECK_INT(failed, -1);
	CHECK_HAS(err.text, "File too large");
}

/*
 * A disk that fills in the middle of a line, twice, and has room again: the next line is read, and
 * no event of a half.
 */
static void test_half_a_line(void)
{
	for (int i = 0; i < 2; i++) {
		scoped(arena) struct arena *arena = arena_new();
		struct journal_story story = { .outcome = NULL };
		struct err err = ERR_INIT;
		struct journal *journal =
			journal_new(directory, i ? "stuck" : "half", "r", header(arena), &err);
		CHECK(journal != NULL);
		if (!journal)
			return;
		keeps_all = i;
		add_on_full_disk(journal, "failed");
		add_on_full_disk(journal, "undo");
		keeps_all = false;
		CHECK_INT(journal_add(journal, "end", NULL, NULL, NULL, &err), 0);
		CHECK_INT(journal_read(journal_path(journal), arena, &story, &err), 0);
		CHECK_STR(story.outcome, "done");
		journal_free(journal);
	}
}

/* Each new directory's name, the file's, and the file itself; not again where they are there. */
static void test_synced(void)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *state = mem_printf("%s/new/state", directory);
	scoped(mem) char *want = mem_printf("%s %s/new %s %s/c %s/c/r.jsonl ", directory, directory,
					    state, state, state);
	scoped(mem) char *again = mem_printf("%s/c %s/c/r-2.jsonl ", state, state);
	struct err err = ERR_INIT;

	synced[0] = '\0';
	journal_free(journal_new(state, "c", "r", header(arena), &err));
	CHECK_STR(synced, want);
	synced[0] = '\0';
	journal_free(journal_new(state, "c", "r-2", header(arena), &err));
	CHECK_STR(synced, again);
	CHECK_STR(err.text, "");
}

/* Two processes; a file that is none; a line that is too long. */
static void test_reopened(void)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *path = mem_printf("%s/again/r.jsonl", directory);
	struct err err = ERR_INIT;
	struct journal *journal = journal_new(directory, "again", "r", header(arena), &err);

	CHECK(journal != NULL);
	CHECK(journal_reopen(directory, "again", "r", header(arena), &err) == NULL);
	CHECK_ERR(err, ERR_UNSAFE, "still working");
	journal_free(journal);

	err = ERR_INIT;
	CHECK_INT(unlink(path), 0);
	CHECK_INT(mkdir(path, 0700), 0);
	CHECK(journal_reopen(directory, "again", "r", header(arena), &err) == NULL);
	CHECK_ERR(err, ERR_FILE, path);

	/* what a line has room for */
	scoped(mem) char *message = mem_zalloc(100 * 1024);
	memset(message, 'x', 100 * 1024 - 1);
	err = ERR_INIT;
	journal = journal_new(directory, "long", "r", header(arena), &err);
	CHECK_INT(journal ? journal_add(journal, "failed", "x", NULL, message, &err) : 0, -1);
	CHECK(err.code != ERR_NONE);
	journal_free(journal);
}

static void drop_dir(void)
{
	scoped(mem) char *command = mem_printf("rm -rf '%s'", directory);

	CHECK_INT(system(command), 0);
}

TESTS(FIXTURE(make_dir), TEST(test_lines), TEST(test_names), TEST(test_places), TEST(test_errors),
      TEST(test_half_a_line), TEST(test_synced), TEST(test_reopened), FIXTURE(drop_dir))
