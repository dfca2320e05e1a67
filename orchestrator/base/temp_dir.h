/*
 * temp_dir: a private directory that lasts for one command.  It is locked while the command runs,
 * so later commands can recognise and remove the leftovers of a killed one.
 */
#pragma once

#include "base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct temp_dir {
	char *path; /* NULL: not created */
	int fd;     /* holds the lock on the directory */
};

/*
 * Creates a directory in `parent`, mode 0700, with `kind` ("drill", "browse") in its name.  First
 * removes this user's stale directories of that kind.  -1: FILE.
 */
int temp_dir_make(const char *parent, const char *kind, struct temp_dir *out, struct err *err);

/* Free bytes on the filesystem of `path`, and whether that is in memory (tmpfs).  -1: FILE. */
int temp_dir_free_space(const char *path, uint64_t *free_bytes, bool *memory, struct err *err);

/* Writes a new file in it, mode 0600.  -1: FILE. */
int temp_dir_write(const struct temp_dir *dir, const char *name, const void *data, size_t len,
		   struct err *err);

/* Removes the directory and its contents.  -1: FILE. */
int temp_dir_remove(struct temp_dir *dir, struct err *err);
void temp_dir_scoped(struct temp_dir *dir);
