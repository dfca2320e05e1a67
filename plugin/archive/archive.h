/*
 * archive: follows a member's WAL and ships it to a store; pitr/wal_archive.h has what lies there.
 * It keeps no state of its own: where to go on, it reads from the store.
 */
#pragma once

#include "pitr/wal_archive.h"
#include "plugin/cli/output.h"
#include "plugin/save/outcome.h"
#include "wal/reader.h"

struct archive {
	const struct discover_settings *discover;
	const struct monitoring_settings *monitoring;
	const struct save_target *target;
	const char *prefix; /* of Kubernetes' keys */
	const char *cluster;

	/* these start as 0 */
	uint64_t shipped;     /* segments so far */
	uint64_t gap_at;      /* when a gap was last found, seconds since 1970 */
	uint64_t reported_ms; /* when the metrics were last sent */
	uint64_t bases_ms[3]; /* when the last bases were taken, the newest first */
};

/*
 * Ships from one member after the other, and takes a new base if no member's WAL continues what the
 * store has.  Returns only when none of that helps, always with -1: CANCELLED, or why.
 */
int archive_run(struct archive *archive, struct err *err);

/* --- archive_follow.c: one member's WAL, for as long as it goes on. */

enum { SEGMENT_BYTES = 1000 * 1000 }; /* a segment is shipped as soon as it has so many */

/* What archive_merge.c keeps.  It starts as all zeros. */
struct merger {
	struct wal_segment large; /* the range of `entries` */
	struct buf entries;       /* of the segments that were shipped since the last large one */
	size_t parts;             /* how many those are */
	struct wal_archive listed;
	bool *goes;       /* for each listed segment; NULL: none is waiting to be removed */
	uint64_t tidy_at; /* when to list again, in seconds since 1970 */
};

struct follower {
	struct archive *archive;
	struct store *store, *wal;
	/* set by follower_open */
	struct node *node;
	struct wal_reader *reader;
	struct etcd_client *client;
	const struct certificate *signer; /* NULL: the segments are not signed */

	/* The segment that is being filled.  Its first entry was shipped before, unless it is_first. */
	struct wal_segment segment;
	bool is_first;
	char wanted[SHA256_TEXT]; /* the hash of entry segment.first, until that has been read */
	struct buf entries;
	size_t last_offset; /* of the last entry in `entries` */
	bool matters;       /* it has a change that should not wait */
	uint64_t shipped_ms;
	struct merger merger;
	/* It waits for the entry `checkpoint_index`, or a later one, to carry it. */
	struct wal_checkpoint checkpoint;
	uint64_t checkpoint_index;
	uint64_t next_checkpoint_ms; /* when the next one is due; 0: now */
	bool cannot_continue;        /* it failed because this WAL does not continue the store's */
};

/* Opens the member's WAL and reads its key.  Release the follower even on failure. */
int follower_open(struct follower *f, struct node *node, const struct member *member, bool is_local,
		  struct err *err);
void follower_release(struct follower *f);

/* Goes on after `last`, a segment in the store whose last entry has that hash. */
void follower_resume(struct follower *f, const struct wal_segment *last, const char *hash);

/* Begins a chain, for a base that is taken next.  -1: the member is not healthy. */
int follower_begin(struct follower *f, struct err *err);

/* Reads and ships until something fails; always -1.  What was read may still need follower_ship. */
int follower_run(struct follower *f, struct err *err);

/* At the end: stores what was read and is not yet stored, if anything.  -1: as wal_segment_put. */
int follower_ship(struct follower *f, struct err *err);

/*
 * --- archive_merge.c: replaces small segments by large ones.  The small ones are safe in the store,
 * so whatever fails here is only a warning.
 */

/* Takes f->segment, which was just shipped.  Stores a large one, or removes small ones, when due. */
void merge_add(struct follower *f);

/* Stores a large segment before its hour is over, if that is worth it. */
void merge_finish(struct follower *f);

/*
 * Merges the small segments that a killed process has left at the end of the span.  It moves
 * f->reader, so call it before follower_resume().
 */
void merge_leftovers(struct follower *f, const struct wal_span *span,
		     const struct catalog *catalog);

void merger_release(struct merger *merger);
