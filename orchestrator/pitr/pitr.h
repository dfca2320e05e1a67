/*
 * pitr: what --at makes of a snapshot and etcd's WAL.  A point in time is a snapshot: open_snapshot.c
 * calls pitr_open(), and no command knows about WALs.  docs/point-in-time.md has the rules.
 */
#pragma once

#include "cluster/discover.h"
#include "pitr/recovery_target.h"
#include "store/open_snapshot.h"

/* How a point in time came about.  It lives in its snapshot's arena. */
struct recovery {
	struct recovery_point found;
	const char *base;        /* as it is shown: a snapshot, or a member's database */
	const char *base_sha256; /* the recovery point's own differs from one replay to the next */
	bool from_member;        /* the base is a member's database */
	bool by_time;            /* --at was a time */
	bool base_has_alarms;    /* else any alarm of the recovery point comes from the WAL */
	uint64_t entries;        /* of the WAL, after the base */
	const char *agrees;      /* a member that has the same HashKV; NULL: none could tell */
	const char *lacks;       /* why later changes may be missing; NULL: none is known of */
	/* What opens it again: SNAPSHOT (NULL: none), --from (NULL: none) and --at. */
	const char *name, *from, *at;
};

/*
 * Builds the recovery point settings->at from the snapshot `name`, or if that is NULL from the best one in
 * the store.  If a time or a revision is out of reach, it offers the last committed point.  Release
 * *out even on failure: it may tell of a damaged base.
 * -1: as snapshot_open and replay.h; USAGE; UNSAFE (out of reach, or the result cannot be proved).
 */
int pitr_open(const struct snapshot_settings *settings, const char *name, struct snapshot *out,
	      struct err *err);

/*
 * Whether a member's database, a member's WAL, or the log in the snapshot's store has changes that
 * go on from this snapshot.  Only a hint: what cannot be read does not count.
 */
bool pitr_has_later_changes(const struct snapshot_settings *settings,
			    const struct snapshot *snapshot, struct discovery *d);

/* --- recovery_show.c */

/* "revision 1234, at 2026-11-21T10:41:07Z", in the arena. */
const char *recovery_point_text(struct arena *arena, const struct recovery_point *found);

/* The lines of a plan: which point in time it is, how sure, and what is kept and lost. */
void recovery_show(const struct recovery *recovery);
