/*
 * db_trim: writes a copy of a database with only the current keys below a prefix: no deleted keys,
 * no old values.  That is like a compaction at the newest revision and a defragmentation
 * (server/storage/mvcc in etcd 3.5 to 3.7).  At that revision the copy gives the same answers below
 * the prefix.  Leases, auth, alarms and members stay.
 */
#pragma once

#include "db/etcd_db.h"

/* Estimates the size of the trimmed copy, in bytes. -1: CORRUPT, FILE. */
int db_trim_size(struct etcd_db *db, const char *prefix, uint64_t *size, struct err *err);

/* Writes the copy to the borrowed, empty file `fd`, and sets *size in bytes. -1: FILE, CORRUPT. */
int db_trim_write(struct etcd_db *db, const char *prefix, int fd, uint64_t *size, struct err *err);

/*
 * The same, but it only finishes the database's last compaction, and defragments it.  The copy has
 * every key and every revision that etcd would serve, and so the same HashKV.
 */
int db_compact_write(struct etcd_db *db, int fd, uint64_t *size, struct err *err);
