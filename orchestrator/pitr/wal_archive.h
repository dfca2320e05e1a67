/*
 * wal_archive: etcd's WAL in a store, as segments in its subdirectory "log".
 *
 * A chain is the segments that were shipped without a break.  It begins a little before a snapshot
 * that was taken for it, so that one and all later ones of its time are its bases.  A restore, or a
 * gap that no member can fill, begins a new chain.  A chain never mixes timelines.
 *
 * Segments may overlap.  `archive` writes the small ones of an hour once more as a large one, which
 * covers them, and they are removed later (prune_wal.h).
 */
#pragma once

#include "pitr/wal_segment.h"
#include "store/catalog.h"

struct wal_archive {
	struct store *wal;
	struct wal_segment *segments; /* by cluster id, chain and first index; the longest first */
	size_t count;
	bool shows_progress; /* of wal_archive_source(); false after wal_archive_list() */
};

/* Opens the subdirectory of the segments, and connects to nothing.  NULL: as store_open. */
struct store *wal_archive_open(struct store *store, struct err *err);

/*
 * Lists the segments of a store; it reads none.  A store without a WAL has count 0.  Release *out
 * even on failure.  -1: the store's error.
 */
int wal_archive_list(struct store *store, struct wal_archive *out, struct err *err);
/* Lists archive->wal again.  Pointers to the earlier segments become invalid. */
int wal_archive_list_again(struct wal_archive *archive, struct err *err);
void wal_archive_release(struct wal_archive *archive);
#define wal_archive_scoped wal_archive_release

/* What a snapshot and the WAL after it can restore, judged by names alone. */
struct wal_span {
	const struct wal_segment
		*segments; /* its chain from the snapshot on; points into the archive */
	size_t count;      /* up to the first missing segment */
	uint64_t until;    /* seconds since 1970 */
	bool broken;       /* a segment is missing, and more follow it */
};

/* When a snapshot began, which is the time of its state.  Seconds since 1970. */
uint64_t wal_archive_base_time(const struct metadata *base);

/* False: the archive has no WAL that goes on from this snapshot. */
bool wal_archive_span(const struct wal_archive *archive, const struct metadata *base,
		      struct wal_span *out);

/* The whole chain of a snapshot, also if it has ended before it.  Returns how many segments. */
size_t wal_archive_chain(const struct wal_archive *archive, const struct metadata *base,
			 const struct wal_segment **first);

/* When the last entry of a timeline was read, in seconds since 1970.  0: it has no segment. */
uint64_t wal_archive_end(const struct wal_archive *archive, uint64_t timeline);

/*
 * The entries of a timeline that the archiver has read between two times (seconds since 1970), in
 * whole segments.  If `since` is after the last segment, that one counts.  All zeros: there are
 * none.
 */
struct wal_range wal_archive_range(const struct wal_archive *archive, uint64_t timeline,
				   uint64_t since, uint64_t until);

/* Sets wal_since, wal_until and wal_broken of the good snapshots.  -1: as wal_archive_list. */
int wal_archive_mark(struct store *store, struct catalog *catalog, struct err *err);

/*
 * The chain of the snapshot `base`, as a source of entries; an empty one if it has none.  The
 * segments must be signed under the same CA as `base`, if that is signed.  One is open at a time,
 * and the next ones are fetched ahead (read_ahead.h).  All arguments are borrowed until the source
 * is freed.
 *
 * Only the first entry after a seek() may have another index than expected.  next() fails with
 * CORRUPT (the next segment is missing, changed, not signed, or does not continue the one before),
 * CONFIG (no key fits), or the store's error.  What it gave before is sure.
 */
struct wal_source *wal_archive_source(const struct wal_archive *archive,
				      const struct metadata *base,
				      const struct decoder_settings *keys);
