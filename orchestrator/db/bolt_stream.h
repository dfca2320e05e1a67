/*
 * bolt_stream: reads the revision and members of a database from a stream, without storing it.
 *
 * The last key has the newest revision, but which page holds it is known only at the end. So we
 * record each branch's last child and each candidate leaf's last revision, then follow these links
 * from the root.
 * Memory: 16 bytes per branch page (about 50 KiB per GiB), plus a few KiB for the members.
 */
#pragma once

#include "base/err.h"
#include "db/bolt_map.h"

#include <stddef.h>
#include <stdint.h>

struct bolt_stream;

struct bolt_age {
	uint64_t revision;  /* the newest, see bolt_newest */
	uint64_t compacted; /* revision of the last compaction, finished or not; 0: never */
	uint64_t finished;  /* revision of the last finished one; 0: never */
};

/* min_revision is a lower bound for the database's revision: older leaves are not recorded. */
struct bolt_stream *bolt_stream_new(uint64_t min_revision);
void bolt_stream_add(struct bolt_stream *stream, const void *data, size_t len);
void bolt_stream_free(struct bolt_stream *stream); /* NULL is allowed */
void bolt_stream_scoped(struct bolt_stream **stream);

/*
 * Call it after the last byte.  The first db_size bytes are the database; its hash may follow.  -1:
 * CORRUPT (not a database of etcd, another size, damaged pages, or older than min_revision).
 */
int bolt_stream_age(struct bolt_stream *stream, uint64_t db_size, struct bolt_age *out,
		    struct err *err);

/*
 * Sets `out` to a sparse map in which only the bucket "members" can be walked. The map is valid as
 * long as the stream. -1: CORRUPT.
 */
int bolt_stream_members(const struct bolt_stream *stream, struct bolt_map *out, struct err *err);
