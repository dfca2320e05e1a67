/*
 * entry: one entry of etcd's raft log, and a source of such entries.  A snapshot with consistent
 * index N and the entries N+1..M give the exact state at M.  Entries hold Secrets as the database
 * does.
 */
#pragma once

#include "base/err.h"

#include <stddef.h>
#include <stdint.h>

/* etcd takes requests of 1.5 MiB unless told otherwise, and advises against more than 10 MiB. */
enum { WAL_RECORD_MAX = 64 * 1024 * 1024 };

/*
 * What a live member said of its data, no later than the entry that carries it.  It comes from the
 * member's database, so it is a check of a replay that does not depend on the WAL.
 */
struct wal_checkpoint {
	uint64_t revision; /* 0: there is no checkpoint */
	uint64_t compact_revision;
	uint32_t hash; /* HashKV at these two revisions */
	bool has_hash;
};

struct wal_entry {
	uint64_t index, term;
	unsigned type;       /* 0: normal; else a change of members */
	const uint8_t *data; /* of a normal entry: its request (request.h); borrowed */
	size_t len;          /* 0: a new leader's empty entry */
	uint64_t seen_ms;    /* it was written before this time, in ms since 1970; 0: not known */
	struct wal_checkpoint checkpoint; /* only the archive has any */
};

/* The indexes from `first` to `last`. */
struct wal_range {
	uint64_t first, last;
};

#define WAL_EVERYTHING ((struct wal_range){ 0, INT64_MAX })

/* What tells an entry from one of the same index in another timeline.  Index 0: none. */
struct wal_mark {
	uint64_t index, term;
	uint32_t crc;
};

struct wal_mark wal_mark_of(const struct wal_entry *entry);

/*
 * Gives committed entries of one cluster: a member's files (reader.h), or the segments in a store.
 */
struct wal_source {
	const char *name; /* for messages: "cp-1:/var/lib/etcd/member/wal" */
	/* Makes next() go on at `index`, or at the first entry after it that the source has. */
	void (*seek)(struct wal_source *source, uint64_t index);
	/*
	 * 1: *out is the next entry, valid until the next call.  Indexes rise, and jump where the
	 * source has a gap: the caller must look.  0: there is no more, for now.  -1: it cannot be
	 * read, or is damaged here (CORRUPT); seek() may still find later entries.
	 */
	int (*next)(struct wal_source *source, struct wal_entry *out, struct err *err);
	void (*free)(struct wal_source *source);
};
