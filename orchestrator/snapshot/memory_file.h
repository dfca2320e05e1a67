/*
 * memory_file: an in-memory file, which keeps the plaintext of a snapshot off the disk.  When
 * memory is short it moves, with a warning, to a private file without a name: in TMPDIR, or if that
 * is not set in /var/tmp or /tmp.  Systems without in-memory files (macOS) always use a private
 * directory.
 */
#pragma once

#include "base/mem.h"
#include "base/temp_dir.h"
#include "snapshot/stream.h"

#include <stdint.h>

/* Larger than any snapshot: etcd itself warns above 8 GiB. */
#define MEMORY_MAX (32ull << 30)

struct memory_file {
	struct sink sink;
	int fd; /* -1: not open, or taken.  It changes when the file moves */
	uint64_t size, max;
	uint64_t room;             /* the size that it may reach where it is now */
	const char *dir;           /* NULL: it is in memory */
	struct temp_dir directory; /* only without in-memory files */
};

/*
 * Opens an empty file; release it even on failure.  -1: FILE.  Its sink fails with CORRUPT beyond
 * `max` bytes, and as memory_file_expect.
 */
int memory_file_open(struct memory_file *memory, uint64_t max, struct err *err);

/* The same on the disk from the start, for data that is encrypted. */
int memory_file_open_on_disk(struct memory_file *memory, uint64_t max, struct err *err);

/*
 * Makes room for `size` bytes in all.  The sink does so too; call it early to spare a copy, or a
 * late error.  -1: FILE (neither memory nor the disk has room, or the directory is in memory).
 */
int memory_file_expect(struct memory_file *memory, uint64_t size, struct err *err);

/* Hands the descriptor (returned) and *directory over to the caller.  *path reopens the file. */
int memory_file_take(struct memory_file *memory, struct arena *arena, const char **path,
		     struct temp_dir *directory);
void memory_file_release(struct memory_file *memory);
#define memory_file_scoped memory_file_release
