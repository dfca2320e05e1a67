#include "play/journal.h"

#include "base/buf.h"
#include "base/file.h"
#include "base/json.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LINE_LIMIT = 64 * 1024, FILES_MAX = 9 };

struct journal {
	int fd;
	char *path;
	bool torn; /* the last line lacks its newline */
};

char *journal_dir(const char *directory)
{
	const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");

	if (directory)
		return mem_strdup(directory);
	if (state && *state == '/')
		return mem_printf("%s/kubectl-etcd-backup", state);
	return mem_printf("%s/.local/state/kubectl-etcd-backup",
			  home && strcmp(home, "/") != 0 ? home : "");
}

/* nth counts from 1: a run may have several journals, see journal_reopen. */
static char *journal_file(const char *directory, const char *cluster, const char *run, unsigned nth)
{
	scoped(mem) char *above = journal_dir(directory);
	scoped(mem) char *name = mem_strdup(*cluster ? cluster : "_");

	for (char *at = name; *at; at++)
		if (!isalnum((unsigned char)*at) && !strchr(at == name ? "-_" : "-_.", *at))
			*at = '_';

	return nth == 1 ? mem_printf("%s/%s/%s.jsonl", above, name, run)
			: mem_printf("%s/%s/%s.%u.jsonl", above, name, run, nth);
}

/* If the disk fills up mid-line, the partial line must not corrupt the next one. */
static int write_line(struct journal *journal, const struct tree *line, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(LINE_LIMIT);
	const off_t size = lseek(journal->fd, 0, SEEK_END);

	if ((journal->torn && buf_adds(&text, "\n")) || json_write(line, true, &text, err))
		return -1;
	buf_trim(&text);
	if (buf_adds(&text, "\n"))
		return err_set(err, ERR_BUG,
			       /* not reached: only with one byte of room */
			       "a journal line is too long");
	if (file_write(journal->fd, text.data, text.len)) {
		err_errno(err, ERR_FILE, "%s", journal->path);
		journal->torn |= ftruncate(journal->fd, size) != 0;
		return -1;
	}
	journal->torn = false;
	return file_sync(journal->fd) ? err_errno(err, ERR_FILE, "%s", journal->path) : 0;
}

/* While one process plays the run, no other on the local machine can. */
static int lock_journal(struct journal *journal, struct err *err)
{
	if (!flock(journal->fd, LOCK_EX | LOCK_NB))
		return 0;
	if (errno != EWOULDBLOCK)
		return err_errno(err, ERR_FILE, "%s",
				 journal->path); /* not reached: no locks here */
	return err_set(err, ERR_UNSAFE, "another process is still working on the run: %s",
		       journal->path);
}

static struct journal *create_journal(const char *path, const struct tree *header, struct err *err)
{
	struct journal *journal = mem_zalloc(sizeof(*journal));

	journal->path = mem_strdup(path);
	journal->fd = -1;
	if (!file_make_parents(journal->path, err)) {
		journal->fd = open(journal->path,
				   O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0600);
		if (journal->fd < 0 || file_sync_dir(journal->path))
			err_errno(err, ERR_FILE, "cannot create the journal %s", journal->path);
	}
	if (err->code || lock_journal(journal, err) || write_line(journal, header, err)) {
		journal_free(journal);
		return NULL;
	}
	return journal;
}

struct journal *journal_new(const char *directory, const char *cluster, const char *run,
			    const struct tree *header, struct err *err)
{
	scoped(mem) char *path = journal_file(directory, cluster, run, 1);

	return create_journal(path, header, err);
}

/* After a crash the last line may lack its newline. */
static int end_torn_line(struct journal *journal, struct err *err)
{
	off_t size = lseek(journal->fd, 0, SEEK_END);
	char last = '\n';

	if (size > 0 && pread(journal->fd, &last, 1, size - 1) == 1 && last != '\n' &&
	    write(journal->fd, "\n", 1) != 1)
		return err_errno(err, ERR_FILE, "%s",
				 journal->path); /* not reached: as in write_line */
	return size < 0 ? err_errno(err, ERR_FILE, "%s", journal->path) : 0;
}

static struct journal *open_journal(const char *path, struct err *err)
{
	struct journal *journal = mem_zalloc(sizeof(*journal));

	journal->path = mem_strdup(path);
	journal->fd = open(path, O_RDWR | O_APPEND | O_CLOEXEC | O_NOFOLLOW);
	if (journal->fd >= 0 && !lock_journal(journal, err))
		return journal;
	if (!err->code)
		err_errno(err, ERR_FILE, "%s", path);
	journal_free(journal);
	return NULL;
}

/* Lines appended to a file without this run's header could never be read back. */
static bool is_journal_of(const char *path, const char *run)
{
	scoped(arena) struct arena *arena = arena_new();
	struct journal_story story;

	return !journal_read(path, arena, &story, NO_ERR) && strcmp(story.run, run) == 0;
}

struct journal *journal_reopen(const char *directory, const char *cluster, const char *run,
			       const struct tree *header, struct err *err)
{
	for (unsigned nth = 1; nth <= FILES_MAX; nth++) {
		scoped(mem) char *path = journal_file(directory, cluster, run, nth);
		if (access(path, F_OK))
			return create_journal(path, header, err);
		struct journal *journal = open_journal(path, err);
		if (!journal)
			return NULL;
		bool ours = is_journal_of(path, run);
		if (ours && !end_torn_line(journal, err))
			return journal;
		journal_free(journal);
		if (ours)
			return NULL;
	}
	scoped(mem) char *last = journal_file(directory, cluster, run, FILES_MAX);
	err_set(err, ERR_FILE, "cannot read %s or any earlier journal of this run", last);
	err_hint(err, "move these files to another directory");
	return NULL;
}

void journal_free(struct journal *journal)
{
	if (!journal)
		return;
	if (journal->fd >= 0)
		close(journal->fd);
	free(journal->path);
	free(journal);
}

const char *journal_path(const struct journal *journal)
{
	return journal->path;
}

int journal_add(struct journal *journal, const char *event, const char *step, const char *node,
		const char *error, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct tree *line = tree_map(arena);

	tree_set_string(arena, line, "time", TIME_TEXT(now_unix()));
	tree_set_string(arena, line, "event", event);
	if (step)
		tree_set_string(arena, line, "step", step);
	if (node)
		tree_set_string(arena, line, "node", node);
	if (error)
		tree_set_string(arena, line, "error", error);
	return write_line(journal, line, err);
}
