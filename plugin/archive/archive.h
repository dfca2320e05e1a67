/*
 * archive: follows a member's WAL and ships it to a store; pitr/wal_archive.h has what lies there.
 * It keeps no state of its own: where to go on, it reads from the store.
 */
#pragma once

#include "pitr/wal_archive.h"
#include "plugin/cli/output.h"
#include "plugin/save/outcome.h"
#include "wal/reader.h"

enum {
	ARCHIVE_BASES = 3, /* base snapshots for one WAL in one hour, at most */
	ARCHIVE_BASES_KNOWN = ARCHIVE_BASES * CLUSTER_MEMBERS_MAX,
};

/* A restore begins a WAL with another cluster id, and `repair node` one with another member id. */
struct archive_base {
	uint64_t cluster_id, member_id;
	uint64_t ms; /* when it was taken; 0: there is none */
};

struct archive {
	const struct discover_settings *discover;
	const struct monitoring_settings *monitoring;
	const struct save_target *target;
	const char *prefix; /* of Kubernetes' keys */
	uint64_t check_every_ms, next_check_ms;

	/* these start as 0 */
	char cluster[256];     /* its name; "": not known yet */
	uint64_t shipped;      /* segments so far */
	uint64_t stored_until; /* the time of the newest segment, seconds since 1970 */
	uint64_t gap_at;       /* when a gap was last found, likewise */
	uint64_t lost_until;   /* the end of the newest hole that was reported, likewise */
	uint64_t read_back_to; /* the index up to which the checks have read the segments back */
	uint64_t reported_ms;  /* when the metrics were last sent */
	uint64_t cluster_id, member_id;                 /* of the WAL that is open */
	struct archive_base bases[ARCHIVE_BASES_KNOWN]; /* the newest first */
	unsigned refused_bases;                         /* in a row, by the store */
	uint64_t hold_until_ms;                         /* no other is taken before then */
	char view[SHA256_TEXT]; /* a hash of the cluster's versions and keys at the last check */
	bool starts_over;       /* those or the recipients have changed: archive_run() returns */
	bool is_failing;        /* nothing has worked since the last error */
	bool has_problem;       /* the last check failed */
	bool lacks_recipients;  /* their file cannot be read any more */
};

/*
 * Ships from one member after the other, and takes a new base if no member's WAL continues what the
 * store has.  Returns only when none of that helps, always with -1: CANCELLED, or why; or with
 * starts_over set, and then *err may be empty.
 */
int archive_run(struct archive *archive, struct err *err);

/* Sends the metrics, if the cluster's name is known. */
void archive_report(struct archive *archive);

/* --- archive_base.c */

/*
 * -1: another base snapshot must wait.  UNSAFE: there were too many.  STORE: the last was refused.
 */
int archive_may_save(const struct archive *archive, struct err *err);

/* How long to wait after the store has refused so many snapshots in a row. */
uint64_t archive_hold_ms(unsigned failures);

/* Takes a snapshot; not on a worker.  -1: as snapshot_save(), and none was stored. */
int archive_save_base(struct archive *archive, struct err *err);

/*
 * Compares the newest base snapshot with the cluster and with our recipients; not on a worker.  It
 * takes another, and sets starts_over, if the cluster's version or keys have changed, or if *err
 * says that the WAL after `base` is damaged (CORRUPT).  -1: the problem that is left.
 */
int archive_check_base(struct archive *archive, const struct catalog_entry *base, struct err *err);

/*
 * Reads --recipients-file again, into *out unless that is NULL.  True: these are not the target's
 * recipients.  A file that cannot be read is a warning, and leaves *out unchanged.
 */
bool archive_read_recipients(struct archive *archive, struct age_recipients *out);

/*
 * Whether the chain of that segment may be continued for the recipients with that hash.  The state
 * knows; if it is of another chain, no snapshot since the chain began may have other recipients.
 */
bool archive_chain_has_recipients(const struct wal_state *state, const struct catalog *catalog,
				  const struct wal_segment *segment, const char *recipients);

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
	const char *cluster_uid; /* NULL: not known */
	/* set by follower_open */
	struct node *node;
	const struct member *member;
	bool is_local;
	struct wal_reader *reader;
	struct etcd_client *client;
	const struct certificate *signer; /* NULL: the segments are not signed */

	/*
	 * The segment that is being filled.  Its first entry was shipped before, unless it
	 * is_first.
	 */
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
	bool is_stopping; /* follower_ship() first reads on to the last acknowledged write */
};

/* Opens the member's WAL and reads its key.  Release the follower even on failure. */
int follower_open(struct follower *f, struct node *node, const struct discovery *d,
		  struct err *err);
void follower_release(struct follower *f);
#define follower_scoped follower_release

/* The fingerprint of the CA that our segments are signed under; NULL: they are not signed. */
const char *follower_ca(const struct follower *f);

/* Goes on after `last`, a segment in the store whose last entry has that hash. */
void follower_resume(struct follower *f, const struct wal_segment *last, const char *hash);

/*
 * Begins a chain, for a base that is taken next, and no later than at the entry `from` unless that
 * is 0.  -1: the member is not healthy.
 */
int follower_begin(struct follower *f, uint64_t from, struct err *err);

/*
 * Reads and ships until something fails (-1), or until a check is due or the archive starts over
 * (0).  What was read may still need follower_ship.
 */
int follower_run(struct follower *f, struct err *err);

/* At the end: stores what was read and is not yet stored, if anything.  -1: as wal_segment_put. */
int follower_ship(struct follower *f, struct err *err);

/*
 * --- archive_merge.c: replaces small segments by large ones.  The small ones are safe in the
 * store, so whatever fails here is only a warning.
 */

/*
 * Takes f->segment, which was just shipped.  Stores a large one, or removes small ones, when due.
 */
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

/* --- archive_repair.c: the store as a restore would find it.  All of this runs on the worker. */

struct stored_wal {
	struct wal_archive archive;
	struct catalog catalog;
	struct wal_state state;
	/*
	 * The newest snapshot of the member's timeline that has a WAL.  NULL: the rest is not set.
	 */
	const struct catalog_entry *base;
	struct wal_span span;
	const struct wal_segment *chain,
		*newest; /* the whole chain; the one that reaches furthest */
	size_t count;    /* of `chain` */
};

/* *out starts as zeros; release it even on failure.  -1: the store's error. */
int stored_wal_read(const struct follower *f, struct stored_wal *out, struct err *err);
void stored_wal_release(struct stored_wal *stored);
#define stored_wal_scoped stored_wal_release

/* Whether the member's WAL has an entry with that index and log_entry_hash(). */
bool follower_has_entry(const struct follower *f, uint64_t index, const char *hash);

/*
 * These two write segments from the member's WAL, which must be known to continue the chain.
 *
 * The first fills the holes of the chain, and updates *stored; a hole that the member no longer has
 * is a warning.  The second reads some segments after the base, in turn, and replaces those that
 * are damaged.  -1: the store's error, or CORRUPT if a damaged one cannot be replaced.
 */
int stored_wal_fill_holes(const struct follower *f, struct stored_wal *stored, struct err *err);
int stored_wal_read_back(const struct follower *f, const struct stored_wal *stored,
			 struct err *err);

/* The last segment of the chain before stored->chain, if entries are missing between the two. */
const struct wal_segment *stored_wal_before_gap(const struct stored_wal *stored);

/*
 * Continues the chain of `before`, which is that segment, up to stored->chain.  -1: UNSAFE (the
 * member's WAL does not join the two), CORRUPT, or the store's error.
 */
int stored_wal_close_gap(const struct follower *f, const struct stored_wal *stored,
			 const struct wal_segment *before, struct err *err);

/* --- archive_await.c: the end of a repair. */

/*
 * If the store given->store->from expects the WAL of the cluster of `access`, waits until new WAL
 * arrives: for three minutes, or given->timeout_ms if that is less.  Then it closes a gap that
 * the archive has just left, for which it needs the recipients of `given`.  A store that does not
 * say what it expects, and a gap that stays, are warnings.  -1: ALARM.
 */
int archive_await(const struct save_settings *given, const struct discover_settings *access,
		  struct err *err);
