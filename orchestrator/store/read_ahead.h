/*
 * read_ahead: fetches the objects that will be read next, many at a time, so that the round trips
 * to a store overlap.  It only saves time: what it could not fetch is read again with store_get(),
 * which retries and explains.
 */
#pragma once

#include "store/store.h"

enum { READ_AHEAD_OBJECTS = 32, READ_AHEAD_BYTES = 16 * 1024 * 1024 };

struct read_ahead;

/* The store is borrowed.  Use the result from one thread at a time. */
struct read_ahead *read_ahead_new(struct store *store);
void read_ahead_free(struct read_ahead *ahead);

/* How many objects were added, and not yet read. */
size_t read_ahead_count(const struct read_ahead *ahead);

/*
 * Begins to fetch an object of `size` bytes.  False: it would exceed one of the two limits, or this
 * kind of store serves one request at a time.
 */
bool read_ahead_add(struct read_ahead *ahead, const char *name, uint64_t size);

/*
 * Replaces the contents of `out` by an object.  If that is not the oldest of those that were added,
 * they are all dropped.  -1: CORRUPT (it does not fit), or as store_get().
 */
int read_ahead_get(struct read_ahead *ahead, const char *name, struct buf *out, struct err *err);
