/*
 * history: what has changed in a cluster lately, from its WAL.  With a snapshot to start from the
 * revisions are exact.  Without one they are estimated (wal_applier_estimating()).
 */
#pragma once

#include "cluster/discover.h"
#include "pitr/changes.h"
#include "plugin/cli/output.h"
#include "store/open_snapshot.h"
#include "wal/joined.h"

struct history {
	struct arena *arena;
	struct changes *changes;
	uint64_t entries;        /* of the WAL that were read */
	uint64_t from_ms, to_ms; /* the span that was seen; 0: the WAL has no clock */
	const char *base;        /* the snapshot that it started from; NULL: none */
	uint64_t
		start_ms; /* the time of that snapshot, if the WAL before it was left out; else 0 */
	uint64_t before_ms; /* just before this timeline, if the store has an earlier one; else 0 */
	const char *suffix; /* of an exact revision in --at: see sources_revision_suffix() */
	const char *gaps;   /* what is missing within the span; NULL: nothing */
	const char *doubt;  /* see wal_applier_doubt() */
	uint64_t skew_ms;   /* the most by which the nodes' clocks differed; 0: they agreed */
	struct wal_end end;
};

/*
 * Reads the WAL of d's nodes (NULL: none) and of the store in `settings`, if that names one.  It
 * starts from the snapshot `name`; if that is NULL, from the best one in the store, if any.  With
 * filter->deleted this is "what was deleted lately, and at which revision did that begin".
 * Always release *out.  -1: there is no WAL at all (CAUSE_MISSING), `name` is of no use, CANCELLED.
 */
int history_read(const struct discovery *d, const struct snapshot_settings *settings,
		 const char *name, const struct change_filter *filter, struct history *out,
		 struct err *err);

void history_release(struct history *history);
#define history_scoped history_release
