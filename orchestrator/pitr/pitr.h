/*
 * pitr: point-in-time recovery.  It makes a snapshot of a past state out of a base snapshot and
 * etcd's WAL.  The functions are called in the order in which they stand here: plugin/cli/open_at.c
 * does that for every command.  docs/wal.md has the rules.
 */
#pragma once

#include "cluster/discover.h"
#include "pitr/recovery_target.h"
#include "store/open_snapshot.h"

enum {
	PITR_RETRY_MS = 3 * 60 * 1000,    /* how long an outage of the store is waited for */
	PITR_MAX_AGE_MS = 15 * 60 * 1000, /* `archive` stores a segment at least every 5 minutes */
};

/*
 * The blank hosts of a cluster that has no nodes left.  Both are borrowed until the recovery ends.
 */
struct pitr_hosts {
	/* With the etcd CA that must have signed the base.  Those that are `read` may replay it. */
	const struct discovery *cluster;
	const char *doubt; /* why nothing vouches for that CA, after a snapshot's name; or NULL */
};

struct pitr_settings {
	const struct snapshot_settings *snapshot;
	const char *at; /* the recovery target: POINT, or POINT@SNAPSHOT */
	const struct discover_settings *discover; /* NULL: the command asks no node */
	const char *etcd, *etcdutl, *scratch;     /* see struct scratch_settings */
	uint64_t timeout_ms;                      /* 0: none */
	bool allow_incomplete; /* if the target is out of reach, take the last point that is not */
	/* a revision that several timelines have is that of the nodes' data */
	bool prefers_present;
	/*
	 * The store is on trial: the nodes fill in nothing, no older snapshot stands in for a
	 * damaged one, and "last" must be at most max_age_ms old (0: PITR_MAX_AGE_MS).
	 */
	bool store_only;
	uint64_t max_age_ms;
	/*
	 * Instead of `discover`; may be NULL.  It is called when a base is chosen that needs a
	 * replay.
	 */
	int (*find_hosts)(void *arg, const struct snapshot *base, struct pitr_hosts *out,
			  struct err *err);
	void *find_hosts_arg;
};

/* How a recovered snapshot came about.  It lives in that snapshot's arena. */
struct recovery {
	struct recovery_point found;
	const char *base;        /* as it is shown: a snapshot, or a member's database */
	const char *base_sha256; /* that of the result differs from one replay to the next */
	bool from_member;        /* the base is a member's database */
	bool base_has_alarms;    /* else any alarm of the result comes from the WAL */
	uint64_t entries;        /* of the WAL, after the base */
	const char *verified;    /* how the result was checked, or that it was not */
	const char *lacks;       /* why later changes may be missing; NULL: none is known of */
	const char *suffix;      /* of a revision in --at: see sources_revision_suffix() */
	uint64_t base_revision;
	struct wal_checkpoint checkpoint; /* the last one with a hash among the entries */
	/*
	 * For "last": its last entry, if the nodes' WAL may go on from there.  Else the index is 0.
	 */
	struct wal_mark goes_on_after;
	uint64_t members_timeline; /* then the cluster id of the members' data; 0: they have none */
	/* What opens it again: SNAPSHOT (NULL: none), --from (NULL: none) and --at. */
	const char *name, *from, *at;
};

struct pitr;

/*
 * Begins a recovery from the snapshot `name`.  With NULL or "latest" the base snapshot is chosen
 * from the store.  Both arguments are borrowed.
 */
struct pitr *pitr_new(const struct pitr_settings *settings, const char *name);
void pitr_scoped(struct pitr **pitr);

/*
 * Parses the target, and opens the named snapshot or lists those in the store.  *inventory (NULL:
 * none) is metadata that names the nodes, for discover().  -1: USAGE, or as snapshot_open().
 */
int pitr_open(struct pitr *pitr, const struct metadata **inventory, struct err *err);

/*
 * Chooses the timeline and the base, and finds the recovery point in the WAL.  It only reads from
 * the nodes.  `cluster` (NULL: no nodes) is borrowed; for "last" it must have been surveyed, see
 * member_database.h.  -1: as snapshot_open(); USAGE (the target is before the base); UNSAFE
 * (there is no base, or the revision names several states).
 */
int pitr_plan(struct pitr *pitr, const struct discovery *cluster, struct err *err);

/*
 * Whether what comes from the store may be used for this cluster.  -1: as signer_check() and
 * settings->find_hosts; UNSAFE.
 */
int pitr_check_signer(struct pitr *pitr, struct err *err);

/*
 * -1: UNSAFE, the recovery point falls short of the target, and the user may still want it; STORE,
 * the same for settings->store_only, where nobody may.
 */
int pitr_check_reach(const struct pitr *pitr, struct err *err);

/* Builds the recovery point on a scratch etcd.  -1: as replay.h; UNSAFE (a wrong revision). */
int pitr_replay(struct pitr *pitr, struct err *err);

/*
 * Compares the result's HashKV with that of a member, or else with a checkpoint of the archive, and
 * says how in recovery.verified.  -1: UNSAFE (they differ; the user may still want it).
 */
int pitr_verify(struct pitr *pitr, struct err *err);

/*
 * Hands the result to the caller, who releases it.  If nothing was built, *out is the base snapshot
 * as far as it is known: it may be the damaged one.
 */
void pitr_take(struct pitr *pitr, struct snapshot *out);

/*
 * Whether a member's database, a member's WAL, or the archive in the snapshot's store has changes
 * that go on from this snapshot.  It is only a hint: what cannot be read does not count.  The
 * cluster must have been surveyed.
 */
bool pitr_has_later_changes(const struct pitr_settings *settings, const struct snapshot *snapshot,
			    const struct discovery *cluster);

/* What identifies a snapshot, with its revision: its SHA-256, or that of a recovery's base. */
const char *snapshot_origin(const struct snapshot *snapshot);

/* "revision 1234, at 2026-11-21T10:41:07Z, up to 3 s before the target", in the arena. */
const char *recovery_point_text(struct arena *arena, const struct recovery_point *found);
