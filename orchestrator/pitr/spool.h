/*
 * spool: keeps the entries that were read to find the recovery point, so that the replay need not
 * fetch them again.  Beyond the first 4 MiB they go into a file without a name (memory_file.h),
 * encrypted with a key that only this process has.  If no disk has room, the spool gives up.
 */
#pragma once

#include "wal/entry.h"

#include <stdbool.h>

struct wal_spool;

struct wal_spool *wal_spool_new(void);
void wal_spool_scoped(
	struct wal_spool **spool); /* frees it, if there is one, and sets it to NULL */

/* Copies an entry. */
void wal_spool_add(struct wal_spool *spool, const struct wal_entry *entry);

/* Call it once, between adding and reading.  False: the spool has given up, so do not read it. */
bool wal_spool_end(struct wal_spool *spool);

/* 1: *out is the next entry, valid until the next call.  0: the end.  -1: FILE. */
int wal_spool_next(struct wal_spool *spool, struct wal_entry *out, struct err *err);
