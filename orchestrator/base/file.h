/* file: helpers for local files and descriptors. Reads and writes are retried on EINTR. */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/mem.h"

#include <stdbool.h>
#include <stddef.h>

/*
 * Adds everything up to the end of the file.  -1 with errno; EFBIG when the buffer is too small.
 * Leaves no copy of a secret on the stack.
 */
int file_read(int fd, struct buf *out);

/* Opens a file and reads it.  `flags`: for open(2) besides O_RDONLY and O_CLOEXEC, or 0. */
int file_read_path(const char *path, int flags, struct buf *out);

/*
 * Whether the file does not exist. An inaccessible parent directory counts as missing, because a
 * job may run with another user's HOME.
 */
bool file_is_missing(const char *path);

/* Closes *fd unless it is negative, and sets it to -1. */
void file_close(int *fd);

/* Waits `ms` milliseconds (0: only looks).  -1 (CANCELLED) as soon as `cancel_fd` is readable. */
int file_wait_cancel(int cancel_fd, int ms, struct err *err);

/* Writes all `len` bytes. -1 with errno. */
int file_write(int fd, const void *data, size_t len);

/* Makes a file durable: fsync() alone leaves it in the disk's cache on macOS.  -1 with errno. */
int file_sync(int fd);

/*
 * Syncs the directory of `path`, so that a new or renamed file survives a power cut. Succeeds on
 * file systems that do not support this. -1 with errno.
 */
int file_sync_dir(const char *path);

/* Writes all `len` bytes to the open file at `path`, and syncs it and its name.  -1 with errno. */
int file_write_durably(int fd, const char *path, const void *data, size_t len);

/* Creates the missing directories above `path`, with mode 0700, and syncs each.  -1: FILE. */
int file_make_parents(const char *path, struct err *err);

/*
 * Writes a file atomically and durably.  An existing one must be writable, and keeps its mode and
 * the symbolic links to it; a new one gets mode 0600.  -1 with errno.
 */
int file_replace(const char *path, const struct buf *text);

/*
 * Renames without overwriting. Paths are relative to the open directory `directory`, or AT_FDCWD.
 * -1 with errno (EEXIST if `to` exists); `from` is then unchanged.
 */
int file_rename_new(int directory, const char *from, const char *to);

/* Removes a directory recursively, without crossing mount points. -1 with errno. */
int file_remove_tree(const char *path);

/* Like pipe(), but close-on-exec. -1 with errno. */
int file_pipe(int ends[2]);

/* Returns a non-blocking, close-on-exec stream socket. -1 with errno. */
int file_socket(int domain);

/* Makes a socket non-blocking and close-on-exec. Returns fd, which may be -1. */
int file_nonblocking(int fd);

/* The path for a later process, in the arena or borrowed.  NULL and URLs stay as they are. */
const char *file_absolute(struct arena *arena, const char *path);
/* The same; but NULL for a descriptor of this process, such as /dev/fd/3. */
const char *file_lasting(struct arena *arena, const char *path);
