/*
 * tar: archives of control-plane files in ustar format (POSIX.1-2017), with only files and
 * directories, as `tar --format=ustar --dereference --hard-dereference` writes them. Archives are
 * untrusted: damage and paths that escape the target directory are rejected.
 */
#pragma once

#include "snapshot/stream.h"

#include <stddef.h>
#include <stdint.h>

enum { TAR_BLOCK = 512 };

/*
 * Copies the entries of `archive` to `to`, below the directory `folder`. -1: REMOTE (invalid
 * archive, or a path gets too long), CONFIG (`folder` is not a plain name), or the sink's error.
 */
int tar_add_archive(struct sink *to, const char *folder, const void *archive, size_t len,
		    struct err *err);

/*
 * Adds a file with mode 0600, owner root and mtime `at` (seconds since 1970).
 * -1: CONFIG (the name is not plain, or exceeds 99 bytes), or the sink's error.
 */
int tar_add_file(struct sink *to, const char *name, const void *data, size_t len, uint64_t at,
		 struct err *err);

/* Writes the end of the archive.  The sink itself is not ended. */
int tar_add_end(struct sink *to, struct err *err);

/* Called with the path of each regular file. */
typedef void tar_each(void *arg, const char *path);

/*
 * A stage that validates an archive and discards it. It fails with CORRUPT if the archive is
 * invalid, truncated or has trailing data.
 */
struct tar_check {
	struct sink sink;
	tar_each *each;
	void *arg;
	char header[TAR_BLOCK];
	size_t held;    /* header bytes received */
	uint64_t left;  /* content bytes still to skip */
	unsigned zeros; /* blocks of zeros in a row: two are the end */
};

void tar_check_init(struct tar_check *check, tar_each *each, void *arg);
