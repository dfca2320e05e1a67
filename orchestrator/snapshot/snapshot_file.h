/*
 * snapshot_file: a snapshot in a file, as etcdctl writes it: the database, then its SHA-256.
 */
#pragma once

#include "base/err.h"
#include "db/bolt_info.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct snapshot_file {
	int fd;             /* open for reading, at offset 0; -1: not open */
	uint64_t size;      /* bytes, including the trailing hash */
	uint64_t db_size;   /* size - 32 */
	char sha256[65];    /* of the whole file, hex; "": not computed */
	char db_sha256[65]; /* of the database alone, hex; "": not computed */
	struct bolt_info info;
};

/*
 * Takes ownership of `fd` (closed on failure) and checks the file: its size, its trailing SHA-256,
 * and that it holds a complete bbolt database. `name` is used in messages.
 * Without check_hash, the SHA-256 is checked only if the database is invalid. Call
 * snapshot_file_check_hash() later, from any thread; it sets sha256 and db_sha256.
 * -1: FILE (unreadable, or not a regular file), CONFIG (an archive), CORRUPT.
 */
int snapshot_file_open(int fd, const char *name, bool check_hash, struct snapshot_file *out,
		       struct err *err);
int snapshot_file_check_hash(struct snapshot_file *file, const char *name, struct err *err);

/*
 * Turns a database file into a snapshot: replaces anything after the database by its hash.
 * -1: CORRUPT (not a complete database), CONFIG (an archive), FILE.
 */
int snapshot_file_append_hash(int fd, struct err *err);

void snapshot_file_close(struct snapshot_file *file);
#define snapshot_file_scoped snapshot_file_close
