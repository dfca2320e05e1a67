/*
 * journal: what happened in a run, in a file on the workstation: one JSON line an event, synced to
 * the disk before and after each step.  It never has secrets.
 */
#pragma once

#include "base/err.h"
#include "base/tree.h"

struct journal;

/*
 * The directory above the clusters' directories: `directory` itself unless NULL, else
 * $XDG_STATE_HOME/kubectl-etcd-backup or ~/.local/state/kubectl-etcd-backup.  A new string.
 */
char *journal_dir(const char *directory);

/*
 * Creates <directory>/<cluster>/<run>.jsonl (0600 in directories of 0700) and writes the header.
 * directory: as of journal_dir, here and below.  NULL: FILE.
 */
struct journal *journal_new(const char *directory, const char *cluster, const char *run,
			    const struct tree *header, struct err *err);

/*
 * Opens the journal of a run that is resumed, or creates one when the local machine has none.  A
 * file that is damaged, of another version or of another run is left alone, and <run>.2.jsonl, ...
 * is taken.  NULL: FILE; UNSAFE, when another process plays the run.
 */
struct journal *journal_reopen(const char *directory, const char *cluster, const char *run,
			       const struct tree *header, struct err *err);
void journal_free(struct journal *journal); /* NULL is allowed */
const char *journal_path(const struct journal *journal);

/*
 * Adds {"time","event","step","node","error"} and syncs.  event: begin, ok, failed, undo, undone,
 * commit, end, finish.  NULL parts are left out.  -1: FILE. Before the commit the caller must stop
 * then; an undo, and what follows the commit, go on.
 */
int journal_add(struct journal *journal, const char *event, const char *step, const char *node,
		const char *error, struct err *err);

/* UNKNOWN: the local machine has no journal of the run; HELD: a process on it plays the run. */
enum journal_use { JOURNAL_UNKNOWN, JOURNAL_IDLE, JOURNAL_HELD };
enum journal_use journal_use(const char *directory, const char *run);

/* A journal that was read; strings are in the arena. */
struct journal_story {
	const char *path, *cluster, *run;
	const struct tree *header;
	/* "done", "undone", "untouched", or an error's text; NULL: the run has not ended */
	const char *outcome;
	bool committed;
	bool finished; /* what follows the last step was done, too, such as saving a snapshot */
};

/*
 * -1: FILE; CONFIG, when it is no journal or of another version.  Lines that a crash cut off or
 * filled with zeros are passed over.
 */
int journal_read(const char *path, struct arena *arena, struct journal_story *out, struct err *err);

/*
 * Calls `each` for every journal of the local machine, oldest run first; run: only for that one's,
 * unless NULL.  For a journal that cannot be read, `bad` is the error, and the story has only the
 * path.  -1 from `each` ends it, and is returned.  A missing directory is no error.
 */
typedef int journal_each_fn(void *arg, const struct journal_story *story, const struct err *bad);
int journal_each(const char *directory, const char *run, struct arena *arena, journal_each_fn *each,
		 void *arg);
