/* journal_read: reads the journals of earlier runs. */
#include "base/buf.h"
#include "base/file.h"
#include "base/json.h"
#include "base/mem.h"
#include "play/journal.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>

enum { JOURNAL_MAX = 16 * 1024 * 1024, LINE_MAX_BYTES = 64 * 1024, NAMES_MAX = 4096 };

static void read_event(const struct tree *line, struct journal_story *out)
{
	const char *event = tree_string(line, "event");

	out->finished |= text_same(event, "finish");
	if (!event || text_same(event, "finish"))
		return;
	/* an undo after the commit: no node had the mark of the commit yet */
	out->committed =
		strcmp(event, "commit") == 0 || (out->committed && strncmp(event, "undo", 4) != 0);
	out->outcome = NULL; /* an event after the end: the run was resumed */
	if (strcmp(event, "end") == 0) {
		const char *message = tree_string(line, "error");
		out->outcome = message ? message : "done";
	}
}

static int read_header(const struct tree *line, const char *path, struct journal_story *out,
		       struct err *err)
{
	const char *kind = tree_string(line, "kind"), *version = tree_string(line, "apiVersion");

	if (!kind || strcmp(kind, "RunJournal") != 0)
		return err_set(err, ERR_CONFIG, "%s is not the journal of a run", path);
	if (!version || strcmp(version, API_VERSION) != 0)
		return err_set(err, ERR_CONFIG,
			       "%s: apiVersion is %s, but this program reads etcd-backup/v1", path,
			       version ? version : "missing");
	out->header = line;
	out->cluster = tree_string(line, "cluster");
	out->run = tree_string(line, "run");
	if (!out->cluster || !out->run)
		return err_set(err, ERR_CONFIG, "%s: cluster or run is missing", path);
	return 0;
}

int journal_read(const char *path, struct arena *arena, struct journal_story *out, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(JOURNAL_MAX);

	*out = (struct journal_story){ .path = arena_strdup(arena, path) };
	if (file_read_path(path, O_NOFOLLOW, &text))
		return errno == EFBIG ? err_set(err, ERR_FILE, "%s: more than %d MiB", path,
						JOURNAL_MAX >> 20)
				      : err_errno(err, ERR_FILE, "%s", path);
	const char *at = buf_str(&text), *end = at + text.len;
	while (at < end) {
		const char *newline = memchr(at, '\n', (size_t)(end - at));
		size_t len = (size_t)((newline ? newline : end) - at);
		struct err torn = ERR_INIT;
		const struct tree *line = json_parse(arena, at, len, LINE_MAX_BYTES, &torn);
		if (!line && !out->header)
			return err_set(err, ERR_CONFIG, "%s is not the journal of a run: %s", path,
				       torn.text);
		if (line && !out->header && read_header(line, path, out, err))
			return -1;
		/* skip invalid lines: a crash may cut one off, a power cut may leave zeros */
		if (line && out->header != line)
			read_event(line, out);
		at += len + (newline != NULL);
	}
	return out->header ? 0 : err_set(err, ERR_CONFIG, "%s is empty", path);
}

/* Paths of directories or journals. */
struct names {
	char **list;
	size_t count;
};

static void names_scoped(struct names *names)
{
	for (size_t i = 0; i < names->count; i++)
		free(names->list[i]);
	free(names->list);
}

/* Matches RUN.jsonl and RUN.2.jsonl; a NULL run matches every run. */
static bool is_journal(const char *name, const char *run)
{
	size_t run_len = run ? strlen(run) : 0;

	if (!text_ends(name, ".jsonl"))
		return false;
	return !run || (strncmp(name, run, run_len) == 0 && name[run_len] == '.');
}

/* Adds a directory's entries; with `journals` only the run's journals. */
static void add_names(struct names *names, const char *directory, bool journals, const char *run)
{
	DIR *dir = opendir(directory);

	for (struct dirent *entry; dir && (entry = readdir(dir));) {
		if (names->count == NAMES_MAX || entry->d_name[0] == '.' ||
		    (journals && !is_journal(entry->d_name, run)))
			continue;
		names->list = mem_grow(names->list, (names->count + 1) * sizeof(char *));
		names->list[names->count++] = mem_printf("%s/%s", directory, entry->d_name);
	}
	if (dir)
		closedir(dir);
}

/* A run's name begins with its time; "RUN.2" sorts before "RUN.jsonl". */
static int by_run(const void *a, const void *b)
{
	return strcmp(strrchr(*(char *const *)a, '/'), strrchr(*(char *const *)b, '/'));
}

int journal_each(const char *directory, const char *run, struct arena *arena, journal_each_fn *each,
		 void *arg)
{
	scoped(mem) char *above = journal_dir(directory);
	scoped(names) struct names clusters = { 0 }, files = { 0 };

	add_names(&clusters, above, false, NULL);
	for (size_t i = 0; i < clusters.count; i++)
		add_names(&files, clusters.list[i], true, run);
	if (files.count)
		qsort(files.list, files.count, sizeof(char *), by_run);
	for (size_t i = 0; i < files.count; i++) {
		struct journal_story story;
		struct err bad = ERR_INIT;
		int failed = journal_read(files.list[i], arena, &story, &bad);
		if (each(arg, &story, failed ? &bad : NULL))
			return -1;
	}
	return 0;
}

static int check_use(void *arg, const struct journal_story *story, const struct err *bad)
{
	enum journal_use *use = arg;
	scoped(fd) int fd = open(story->path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);

	(void)bad;
	if (fd >= 0 && *use != JOURNAL_HELD)
		*use = flock(fd, LOCK_EX | LOCK_NB) ? JOURNAL_HELD : JOURNAL_IDLE;
	return 0;
}

enum journal_use journal_use(const char *directory, const char *run)
{
	scoped(arena) struct arena *arena = arena_new();
	enum journal_use use = JOURNAL_UNKNOWN;

	journal_each(directory, run, arena, check_use, &use);
	return use;
}
