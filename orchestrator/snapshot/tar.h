/*
 * tar: archives of control-plane files in ustar format (POSIX.1-2017), with only files, directories
 * and symbolic links.  Archives are untrusted: damage and paths that escape are rejected.
 */
#pragma once

#include "snapshot/stream.h"

#include <stddef.h>
#include <stdint.h>

enum { TAR_BLOCK = 512 };

enum tar_kind { TAR_FILE, TAR_DIR, TAR_LINK };

struct tar_entry {
	const char *path; /* without a slash at its end */
	enum tar_kind kind;
	unsigned mode, uid, gid; /* the mode has only the bits 0777 */
	uint64_t mtime;          /* seconds since 1970 */
	const char *data;        /* of a file */
	size_t len;
	const char *link; /* of a link: its target, which nobody has checked; else NULL */
};

/* -1: CONFIG (the path is not relative, or it or the target is too long), or the sink's error. */
int tar_add(struct sink *to, const struct tar_entry *entry, struct err *err);

/* Writes the end of the archive.  The sink itself is not ended. */
int tar_add_end(struct sink *to, struct err *err);

/* The entry is valid during the call.  Its path is relative, and has no "..". */
typedef int tar_each(void *arg, const struct tar_entry *entry, struct err *err);

/* -1: CORRUPT (the archive is invalid, truncated or has trailing data), or the error of `each`. */
int tar_read(const void *archive, size_t len, tar_each *each, void *arg, struct err *err);
