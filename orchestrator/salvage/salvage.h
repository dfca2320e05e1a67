/*
 * salvage: makes a sound database of what can be read of damaged ones, of snapshots and of the WAL.
 * docs/salvage.md explains the rules.  Call the functions in the order in which they stand here.
 *
 * Memory: about 200 bytes and the name for each key, and the values that only the WAL has.
 */
#pragma once

#include "base/tree.h"
#include "db/etcd_db.h"
#include "wal/joined.h"
#include "wal/key_table.h"

enum salvage_source { SOURCE_TREE, SOURCE_WAL, SOURCE_OLD_PAGE, SOURCE_SNAPSHOT };
enum salvage_verdict {
	SALVAGE_ABSENT,
	SALVAGE_CERTAIN,
	SALVAGE_EARLIER,  /* it is from a member's tree, but a later write may be lost */
	SALVAGE_DOUBTFUL, /* it may have been changed or deleted long ago */
	SALVAGE_VERDICTS,
};

/* What must be true for a request in the WAL to have succeeded. */
enum salvage_premise { IF_NOTHING, IF_RECORD_IS_CERTAIN, IF_NO_HOLES, IF_UNKNOWN };

struct salvaged_key {
	/* The result, after salvage_judge(); before that, they describe its newest record. */
	struct bolt_slice value;
	enum salvage_source source;
	enum salvage_verdict verdict;

	/* That record, in its file.  `stored` is emptied if the result differs from it. */
	struct bolt_slice name, stored_key, stored;
	uint64_t position;  /* see salvage_position(); 0: there is no record */
	uint64_t newest_at; /* up to this revision the key had no later one */
	bool is_live, is_transient, is_in_wal;
	bool is_suspect; /* it has a page of zeros, or a copy differs; any other source is better */
	bool has_rival;  /* only old pages have it, and their bytes differ */

	/* What the WAL has done to it after that record. */
	bool is_written;
	uint8_t *put; /* NULL: it has deleted the key */
	size_t put_len;
	uint64_t compared, written_after; /* revisions */
	unsigned rises;                   /* of `compared` */
	enum salvage_premise premise;
};

/* Ranges of positions, without their ends.  The first `sorted` are in order, and apart. */
struct spans {
	struct span {
		uint64_t from, to;
	} * list;
	size_t count, sorted;
};

struct salvage {
	struct arena *arena;
	struct key_table keys;  /* of struct salvaged_key */
	struct spans known;     /* every write in them has been seen */
	struct spans compacted; /* a tree shows all that a compaction has left of them */
	uint64_t revision, consistent_index; /* the highest that were seen */
	uint64_t wal_from; /* the position from which the WAL has every write; 0: none */
	const struct bolt_map *settings; /* has sound buckets besides "key"; NULL: no file has */
	char prefix[OBJECT_PREFIX_SIZE];
	bool has_prefix, has_alarm, has_tree; /* the last: `settings` is a member's present root */
	bool has_stale_page; /* so one that fits its parent may be from before a compaction, too */

	/* The report.  The lists have sentences. */
	const char *lacks_end; /* why the last writes are not known; NULL: they are */
	bool is_wal_whole;     /* it has neither a gap nor damage */
	size_t counts[SALVAGE_VERDICTS];
	struct tree *holes, *doubtful, *missing, *protected;
	size_t encrypted;       /* objects whose references cannot be read */
	bool has_hidden_volume; /* a PersistentVolume is among them */
	bool is_complete;       /* nothing is lost but Events and other keys with a lease */
};

/* etcd's main and sub revision as one number. */
enum { SUB_BITS = 16 };
static inline uint64_t salvage_position(uint64_t revision)
{
	return revision << SUB_BITS;
}

struct salvage salvage_new(void);
void salvage_scoped(struct salvage *s);

/*
 * Reads database files with any damage, which must outlive `s`: first those of the members, the
 * newest first, and then the snapshots.  Returns a bit for each file that was left out, because it
 * does not have the history of those before it.  There are 32 files at most.
 */
unsigned salvage_read_files(struct salvage *s, const struct bolt_slice files[], size_t members,
			    size_t count);

/* Reads all of the chosen timeline, past any gaps.  -1: CANCELLED. */
int salvage_read_wal(struct salvage *s, struct wal_joined *wal, struct err *err);

/* Decides on each key, and fills in the report up to `doubtful`. */
void salvage_judge(struct salvage *s);

/* Unless all is complete: changes the objects that controllers would delete, and reports that. */
void salvage_protect(struct salvage *s);

/* Writes the database to an empty file, without a snapshot's hash.  -1: FILE, CORRUPT (no key). */
int salvage_write(struct salvage *s, int fd, struct err *err);

/* --- for the files of this directory */

void spans_add(struct spans *spans, uint64_t from, uint64_t to);
void spans_sort(struct spans *spans);
/* Whether one of the sorted ones has both positions. */
bool spans_have(const struct spans *spans, uint64_t first, uint64_t last);

/* The key in slot *i or after it, with its `name`; NULL: there is none.  Begin with 0. */
struct salvaged_key *salvage_next(const struct salvage *s, size_t *i);
