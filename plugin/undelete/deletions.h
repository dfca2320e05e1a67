/*
 * deletions: what was deleted, and at which revision that began: from etcd's own history, or from
 * its WAL.  Times are seconds since 1970, by the Leases that the control plane renews.
 */
#pragma once

#include "pitr/recovery_target.h"
#include "plugin/history/history.h"
#include "plugin/undelete/undelete.h"
#include "wal/lease_clock.h"

struct deletions {
	/* Set by the caller. */
	struct undelete *u;
	uint64_t since; /* 0: no limit */
	struct recovery_target at;

	/* Of etcd's own history. */
	struct changes *changes; /* while it is read */
	struct lease_clock clock;
	uint64_t oldest;      /* revision that etcd still has; 0: all */
	uint64_t first_time;  /* when it begins */
	uint64_t at_revision; /* of `at`: for a time the last one before it; 0: none */
};

/* Reads etcd's own history into u->deletions.  -1: as etcd_history(). */
int deletions_read(struct deletions *d, struct err *err);

/* Whether u->deletions, which begin at the time `from`, have what is looked for. */
typedef bool deletions_enough_fn(struct undelete *u, uint64_t from);

/*
 * Replaces u->deletions by those in the WAL; *from: the time at which they begin.  It reads from
 * d->since on; or, with `is_enough`, from the newest snapshot on, and then from ever older ones.
 * It goes on into the timelines before a restore.  False: it has warned, and changed nothing.
 */
bool deletions_read_wal(const struct deletions *d, deletions_enough_fn *is_enough, uint64_t *from);

/* Fills in *target from the last deletion of its key, or that its selector matches; false: none. */
bool deletions_pick_newest(const struct undelete *u, struct target *target);

/* These set u->targets: to the deletions from d->since on, and to the incident at that revision. */
void deletions_pick_since(const struct deletions *d);
void deletions_pick_incident(struct undelete *u, uint64_t revision);

/* "2026-11-21T10:41:07Z (3m12s ago)" */
const char *time_and_age(struct arena *arena, uint64_t time);
