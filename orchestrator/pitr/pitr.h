/*
 * moment: what --at makes of a snapshot and etcd's log.  A moment is a snapshot: open_snapshot.c
 * calls moment_open(), and no command knows about logs.  docs/point-in-time.md has the rules.
 */
#pragma once

#include "cluster/discover.h"
#include "pitr/recovery_target.h"
#include "store/open_snapshot.h"

/* How a moment came about.  It lives in its snapshot's arena. */
struct moment {
	struct found_moment found;
	const char *base;        /* as it is shown: a snapshot, or a member's database */
	const char *base_sha256; /* the moment's own differs from one replay to the next */
	bool from_member;        /* the base is a member's database */
	bool by_time;            /* --at was a time */
	bool base_has_alarms;    /* else any alarm of the moment comes from the log */
	uint64_t entries;        /* of the log, after the base */
	const char *agrees;      /* a member that has the same HashKV; NULL: none could tell */
	const char *lacks;       /* why later changes may be missing; NULL: none is known of */
	/* What opens it again: SNAPSHOT (NULL: none), --from (NULL: none) and --at. */
	const char *name, *from, *at;
};

/*
 * Builds the moment settings->at from the snapshot `name`, or if that is NULL from the best one in
 * the store.  If a time or a revision is out of reach, it offers the last moment that is sure.  Release
 * *out even on failure: it may tell of a damaged base.
 * -1: as snapshot_open and replay.h; USAGE; UNSAFE (out of reach, or the result cannot be proved).
 */
int moment_open(const struct snapshot_settings *settings, const char *name,
		const struct snapshot_keys *keys, struct snapshot *out, struct err *err);

/*
 * Whether a member's database, a member's log, or the log in the snapshot's store has changes that
 * go on from this snapshot.  Only a hint: what cannot be read does not count.
 */
bool moment_is_later(const struct snapshot_settings *settings, const struct snapshot *snapshot,
		     struct discovery *d);

/* --- recovery_show.c */

/* "revision 1234, at 2026-11-21T10:41:07Z", in the arena. */
const char *moment_text(struct arena *arena, const struct found_moment *found);

/* The lines of a plan: which moment it is, how sure, and what is kept and lost. */
void moment_show(const struct moment *moment);
