/*
 * kept_data: reads the data that a run has replaced, and keeps in DATA-DIR/.before-RUN.  etcd was
 * killed over it, so its last writes may be only in the WAL, and only in that of some members.
 */
#pragma once

#include "cluster/discover.h"
#include "scratch/scratch.h"
#include "store/open_snapshot.h"

struct kept_data {
	const struct discovery *view; /* borrowed; the paths below are in its arena */
	const char *run;
	struct member members[CLUSTER_MEMBERS_MAX]; /* with the directories of the kept data */
	struct history_end ends[CLUSTER_MEMBERS_MAX];
	size_t newest;     /* see kept_data_choose() */
	uint64_t deadline; /* for copies of the database */
};

/*
 * The member whose log would win an election, and so has every acknowledged write.  One that has
 * started empty does not count, whatever its term.  Returns `count` if no database was read.
 */
size_t kept_data_choose(const struct history_end ends[], size_t count);

/* Whether the WAL of that choice was read to its end, and no member without a database has more. */
bool kept_data_is_complete(const struct history_end ends[], size_t count, size_t chosen);

/* Reads where each member's files end.  -1: CORRUPT (no database is left), or a node's error. */
int kept_data_find(const struct discovery *view, const char *run, struct kept_data *out,
		   struct err *err);

/* Copies the newest member's database, as live_snapshot_of() does.  Always release *out. */
int kept_data_copy(const struct kept_data *kept, struct snapshot *out, struct err *err);

/*
 * Calls `each` for the entries of the newest member's WAL that follow the index `after`, including
 * those that are not marked as committed.  -1: its error, that of the node, or CORRUPT (some of
 * these entries are gone).
 */
int kept_data_entries(const struct kept_data *kept, uint64_t after,
		      int (*each)(void *arg, const struct wal_entry *entry, struct err *err),
		      void *arg, struct err *err);

/* Reads it as a rollback does, for 10 s at most.  -1: CORRUPT (it is of no use), or a node's. */
int kept_data_check(const struct discovery *view, const char *run, struct err *err);

/*
 * Makes a snapshot of all that the run has kept, without metadata.  If the database lacks writes, a
 * scratch etcd applies them.  Always release *out.  -1: as above, or as replay_end().
 */
int kept_data_snapshot(const struct discovery *view, const char *run,
		       const struct scratch_settings *settings, struct snapshot *out,
		       struct err *err);
