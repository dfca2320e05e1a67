/*
 * log_archive: etcd's log in a store, as pieces in its subdirectory "log".
 *
 * A series is the pieces that were shipped without a break.  It begins a little before a snapshot
 * that was taken for it, so that one and all later ones of its time are its bases.  A restore, or a
 * gap that no member can fill, begins a new series.  A series never mixes timelines.
 */
#pragma once

#include "pitr/wal_segment.h"
#include "store/catalog.h"

struct log_archive {
	struct store *log;
	struct log_piece *pieces; /* by cluster id, series, first and last index */
	size_t count;
};

/* Opens the subdirectory of the pieces, and connects to nothing.  NULL: as store_open. */
struct store *log_archive_open(struct store *store, struct err *err);

/*
 * Lists the pieces of a store; it reads none.  A store without a log has count 0.  Release *out
 * even on failure.  -1: the store's error.
 */
int log_archive_list(struct store *store, struct log_archive *out, struct err *err);
void log_archive_release(struct log_archive *archive);
#define log_archive_scoped log_archive_release

/* What a snapshot and the log after it can restore, judged by names alone. */
struct log_span {
	const struct log_piece
		*pieces; /* its series from the snapshot on; points into the archive */
	size_t count;    /* up to the first missing piece */
	uint64_t until;  /* seconds since 1970 */
	bool broken;     /* a piece is missing, and more follow it */
};

/* False: the archive has no log that goes on from this snapshot. */
bool log_archive_span(const struct log_archive *archive, const struct recipe *base,
		      struct log_span *out);

/* The whole series of a snapshot, also if it has ended before it.  Returns how many pieces. */
size_t log_archive_series(const struct log_archive *archive, const struct recipe *base,
			  const struct log_piece **first);

/* Sets log_since, log_until and log_broken of the good snapshots.  -1: as log_archive_list. */
int log_archive_mark(struct store *store, struct catalog *catalog, struct err *err);

/*
 * The series of the snapshot `base`, as a source of entries; an empty one if it has none.  The pieces
 * must be signed under the same CA as `base`, if that is signed.  One is in memory at a time.  All
 * arguments are borrowed until the source is freed.
 *
 * Only the first entry after a seek() may have another index than expected.  next() fails with
 * CORRUPT (the next piece is missing, changed, not signed, or does not continue the one before),
 * CONFIG (no key fits), or the store's error.  What it gave before is sure.
 */
struct wal_source *log_archive_source(const struct log_archive *archive, const struct recipe *base,
				      const struct unseal_settings *keys);
