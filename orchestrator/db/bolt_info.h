/*
 * bolt_info: the revision and storage version of a snapshot file.  Reads only the few pages that
 * have them; bolt_check.h checks all pages.
 */
#pragma once

#include "base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bolt_info {
	uint64_t revision;               /* the newest, see bolt_newest */
	uint64_t compact_revision;       /* of the last finished compaction; 0: none */
	uint64_t consistent_index, term; /* of the last entry that was applied; 0: missing */
	uint64_t db_size;                /* bytes; the file may be longer */
	bool has_alarm;
	char members[2048];       /* that have started, as in --initial-cluster; "": not known */
	char storage_version[32]; /* etcd 3.6 and later; "" before */
};

/*
 * Reads the first db_size bytes of a regular file, which must be the whole database.  -1: CORRUPT
 * (not a database of etcd, damaged pages, another size), FILE.
 */
int bolt_info(int fd, uint64_t db_size, struct bolt_info *out, struct err *err);

/*
 * Reads `len` bytes at `offset` into `to`; what lies past the file's end stays.  0, or -1 with err.
 */
typedef int bolt_read_fn(void *arg, uint64_t offset, size_t len, uint8_t *to, struct err *err);

/*
 * The same for a file of file_size bytes that is elsewhere, and may be longer than its database.
 * Calls `read` about ten times.  -1: CORRUPT, or the error of `read`.
 */
int bolt_info_fetch(bolt_read_fn *read, void *arg, uint64_t file_size, struct bolt_info *out,
		    struct err *err);
