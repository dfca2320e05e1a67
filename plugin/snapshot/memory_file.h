/*
 * memory_file: an in-memory file, which keeps the plaintext of a snapshot off the disk.  Systems
 * without such files (macOS) use a private directory instead, with a warning.
 */
#pragma once

#include "base/mem.h"
#include "plugin/cli/temp_dir.h"
#include "snapshot/stream.h"

#include <stdint.h>

/* Larger than any snapshot: etcd itself warns above 8 GiB. */
#define MEMORY_MAX (32ull << 30)

struct memory_file {
	struct sink sink;
	int fd; /* -1: not open, or taken */
	uint64_t size, max, room;
	struct temp_dir folder; /* path NULL: it is in memory */
};

/*
 * Opens an empty file; release it even on failure.  -1: FILE.  Its sink fails with CORRUPT beyond
 * `max` bytes, and with FILE when free memory runs out.
 */
int memory_file_open(struct memory_file *memory, uint64_t max, struct err *err);

/*
 * Usable memory in bytes, respecting a cgroup limit; UINT64_MAX if unknown.  `root` is a prefix for
 * /proc and /sys: "" except in tests.
 */
uint64_t memory_file_room(const char *root);

/* Hands the descriptor (returned) and *folder over to the caller.  *path reopens the file. */
int memory_file_take(struct memory_file *memory, struct arena *arena, const char **path,
		     struct temp_dir *folder);
void memory_file_release(struct memory_file *memory);
#define memory_file_scoped memory_file_release
