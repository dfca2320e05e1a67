/*
 * directory: the files of a member's WAL, on a node or on the local machine.
 */
#pragma once

#include "node/node.h"

/* Its name is SEQ-INDEX.wal, both in 16 hex digits. */
struct wal_file {
	uint64_t seq;
	uint64_t index; /* of the entry after the last one that was written before it began */
};

enum { WAL_FILE_NAME = 38 };
void wal_file_name(struct wal_file file, char out[WAL_FILE_NAME]);

struct wal_directory {
	struct node *node; /* NULL: the local machine, whose image may have no programs */
	char *path;
	struct wal_file *files; /* by seq; the owner frees both */
	size_t count;
};

/* Lists the files again.  -1: FILE or the node's error; with CAUSE_MISSING if there are none. */
int wal_directory_list(struct wal_directory *directory, struct err *err);

/* Adds `len` bytes from `offset` on, or fewer at the file's end.  -1: FILE or the node's error. */
int wal_directory_read(const struct wal_directory *directory, struct wal_file file, uint64_t offset,
		       size_t len, struct buf *out, struct err *err);

/*
 * Looks at all of the file from `offset` on, without fetching it from the node.  1: it has other
 * bytes than zeros there.  0: it has not.  -1: FILE or the node's error.
 */
int wal_directory_has_data(const struct wal_directory *directory, struct wal_file file,
			   uint64_t offset, struct err *err);
