/*
 * bolt_write: writes a new database file from start to end, as a defragmentation does: give it
 * buckets and entries in the order of their keys.  Format: bolt_meta.h.
 */
#pragma once

#include "db/bolt_map.h"

struct bolt_write;

/*
 * `fd` is a borrowed, empty file. Names, keys and values are not copied: they must stay valid until
 * bolt_write_end(). Memory: 256 KiB, plus a few pages per tree level.
 */
struct bolt_write *bolt_write_new(int fd, uint64_t page_size);
void bolt_write_scoped(struct bolt_write **write);

/*
 * Starts a top-level bucket. Fails like bolt_write_entry(), but a name that is out of order is only
 * detected when the bucket ends.
 */
int bolt_write_bucket(struct bolt_write *write, struct bolt_slice name, struct err *err);

/* Adds an entry to the current bucket. -1: FILE; BUG (key out of order, or no bucket). */
int bolt_write_entry(struct bolt_write *write, struct bolt_slice key, struct bolt_slice value,
		     struct err *err);

/* Completes the file and sets *size in bytes. Nothing more may be written. -1: FILE. */
int bolt_write_end(struct bolt_write *write, uint64_t *size, struct err *err);
