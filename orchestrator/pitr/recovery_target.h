/*
 * recovery_target: finds the entry of a WAL that a time, a revision or "last" stands for.
 */
#pragma once

#include "kube/data_needs.h"
#include "pitr/changes.h"
#include "pitr/spool.h"
#include "wal/joined.h"
#include "wal/superseded.h"

struct recovery_target {
	enum { TARGET_LAST, TARGET_TIME, TARGET_REVISION } kind;
	uint64_t value; /* milliseconds since 1970, or the revision */
};

/*
 * Parses "last", a revision, RFC 3339, a time of today ("14:02", "14:02:10": local, unless a zone
 * such as "Z" follows), or how long ago ("10m", "1h30m", "2d").  -1: USAGE, also for a time in the
 * future.
 */
int recovery_target_parse(const char *text, uint64_t now_ms, struct recovery_target *out,
			  struct err *err);

/*
 * A time for people, in the arena: "2026-08-21T14:02:10+02:00".  It is local, so both the whole and
 * its time of day can be pasted into --at.
 */
const char *recovery_time_text(struct arena *arena, uint64_t ms);

enum { RECOVERY_CHANGES = 5 };

struct recovery_point {
	uint64_t index; /* replay up to this entry; the base's own if nothing is to be replayed */
	uint64_t revision; /* that etcd must arrive at */
	uint64_t bytes;    /* of the requests up to there */
	/*
	 * The state is that of a time from time_ms (0: not known) to before next_ms (0: not known).
	 */
	uint64_t time_ms, next_ms;
	uint64_t target_ms;          /* the time that was asked for; 0: none was */
	struct clock_offsets clocks; /* as the nodes tell them now */
	uint64_t skew_ms;            /* Leases have disagreed by this much; 0: they agree */
	const char *doubt;           /* see wal_applier_doubt() */
	uint64_t confirmed; /* see wal_applier_confirmed(); it may lie after the recovery point */
	bool lacks_write;   /* see wal_applier_lacks_write() */
	/*
	 * The WAL ends before what was wanted, or for "last" is not WAL_COMPLETE: say so, and ask.
	 */
	bool falls_short;
	bool at_end;        /* it is the last entry of the WAL */
	struct wal_end end; /* set with either of these */
	/* The last changes up to it and the first after it, oldest first, in the arena. */
	struct change kept[RECOVERY_CHANGES], lost[RECOVERY_CHANGES];
	size_t kept_count, lost_count;
	struct data_needs needs;       /* of all that was read of the WAL, also beyond the point */
	struct superseded *superseded; /* the values that a replay up to the point can do without */
};

/*
 * Reads the WAL from the base on; wal_joined_follow() must have accepted that base.  `base_ms`:
 * when the base was taken; 0: not known.  A time gives the last point that is proved to be before
 * it (lease_clock.h).  Each entry that is read goes to `spool`, unless that is NULL.  -1: USAGE
 * (the target is or may be before the base; it is a time, and the WAL has no clock), CORRUPT (the
 * base), CANCELLED.
 */
int recovery_point_find(struct wal_joined *wal, struct etcd_db *base,
			const struct etcd_db_info *info, uint64_t base_ms,
			struct recovery_target target, struct wal_spool *spool, struct arena *arena,
			struct recovery_point *out, struct err *err);
