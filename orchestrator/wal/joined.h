/*
 * joined: one WAL out of many sources.  It fills one source's gaps from another, never goes on over
 * a gap, never mixes two timelines, and says where and why it ends.
 *
 * A timeline is what one cluster has written between two restores.  etcd itself checks nothing: it
 * applies a WAL of another timeline without a word.
 */
#pragma once

#include "db/etcd_db.h"
#include "wal/reader.h"

enum { WAL_SOURCES_MAX = 64 };

struct wal_end {
	enum {
		WAL_COMPLETE, /* no source that was read has a later entry */
		/* too few WALs were read to tell whether later entries were committed */
		WAL_UNCERTAIN,
		WAL_BROKEN, /* a gap or damage: later entries were committed, or may have been */
	} kind;
	uint64_t index;   /* of the last entry that was given */
	uint64_t resumes; /* the first entry after a gap; 0: none is known */
	char why[400];    /* a phrase for people, also when it is complete */
};

/* How the clocks that have written the times into the WAL compare with the local one. */
struct clock_offsets {
	uint64_t behind_ms; /* the most by which one is behind; add it to the WAL's times */
	uint64_t doubt_ms;  /* those sums may then be too late by this much */
	bool all_asked;     /* else the others may be off by any time */
};

struct wal_joined;

/*
 * `members`: the cluster has at least so many, read or not.  What most of them hold is committed.
 */
struct wal_joined *wal_joined_new(size_t members);
void wal_joined_free(struct wal_joined *wal); /* with its sources; NULL is allowed */
void wal_joined_scoped(struct wal_joined **wal);

/*
 * These take the source, before any reading.  The members are read first, in their order, and
 * a store for what they lack.  More than WAL_SOURCES_MAX are dropped.
 */
void wal_joined_add(struct wal_joined *wal, struct wal_source *source, uint64_t cluster_id);
/* (index, term): the consistent index of the member's database; 0: not known. */
void wal_joined_add_member(struct wal_joined *wal, struct wal_reader *reader, uint64_t index,
			   uint64_t term);

/* A cluster that has lost its quorum. */
struct wal_outage {
	uint64_t cluster_id;
	size_t databases;       /* of members whose WAL cannot be opened */
	uint64_t applied, term; /* the highest consistent index and term among these */
};

/*
 * In that timeline, the whole of the newest log counts as committed, as it would after an election;
 * except for entries that most members are known to lack.
 */
void wal_joined_set_outage(struct wal_joined *wal, struct wal_outage outage);

/*
 * Chooses the timeline that the snapshot belongs to, by cluster id (of its metadata; 0: not known),
 * term and content, and goes to the entry after its consistent index.  May be called again with
 * another snapshot.  -1: UNSAFE (the WALs are of another cluster or timeline; or, with
 * CAUSE_MISSING, none reaches back to the snapshot), CORRUPT (the snapshot), CANCELLED.
 */
int wal_joined_follow(struct wal_joined *wal, const struct etcd_db *base,
		      const struct etcd_db_info *info, uint64_t cluster_id, struct err *err);

/*
 * Without a snapshot: chooses the timeline by its id (0: that of the first member), at its oldest
 * entry.
 */
void wal_joined_choose(struct wal_joined *wal, uint64_t cluster_id);

/*
 * For these entries a store comes before the members, as only it has times and checkpoints.  All
 * zeros, as at first: for none.  It holds until the next call.
 */
void wal_joined_prefer_store(struct wal_joined *wal, struct wal_range range);

/* Whether a store has turned out to be of another timeline than the one that is followed. */
bool wal_joined_store_differs(const struct wal_joined *wal);

/* Frees the sources that wal_joined_add() has taken.  Then choose a timeline again. */
void wal_joined_drop_stores(struct wal_joined *wal);

/* Writes the ids of the timelines that the members have a WAL of, and returns how many. */
size_t wal_joined_timelines(const struct wal_joined *wal, uint64_t ids[WAL_SOURCES_MAX]);

/* The id of the chosen timeline. */
uint64_t wal_joined_cluster(const struct wal_joined *wal);

/* Goes to an entry of the chosen timeline, forward or back.  0: the oldest that any source has. */
void wal_joined_seek(struct wal_joined *wal, uint64_t index);

/*
 * 1: *out is the next entry, committed, with the index after the last one; valid until the next
 * call.  0: the end, see wal_joined_end().  A source that fails is no error.  -1: CANCELLED.  No
 * command runs on a node between two calls.
 */
int wal_joined_next(struct wal_joined *wal, struct wal_entry *out, struct err *err);

const struct wal_end *wal_joined_end(const struct wal_joined *wal);

/* The entry before the next one; index 0 if it has not been read. */
struct wal_mark wal_joined_last(const struct wal_joined *wal);

/*
 * After an end, or a refusal of wal_joined_follow(): the error of a source that could not be read,
 * and so may have more.  NULL: what is missing is lost or damaged.  Valid until the next call.
 */
const char *wal_joined_read_error(const struct wal_joined *wal);

/* All zeros, until whoever adds the members fills it in. */
struct clock_offsets *wal_joined_clocks(struct wal_joined *wal);
