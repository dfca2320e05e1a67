/*
 * deletions: what was deleted, and at which revision that began: from etcd's own history, or from its
 * WAL.  Times are seconds since 1970, by the Leases that the control plane renews.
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
	struct changes
		*changes[TEXTS_MAX]; /* one for each of u->targets; without any, one for all */
	size_t count;
	struct lease_clock clock;
	uint64_t oldest;      /* revision that etcd still has; 0: all */
	uint64_t first_time;  /* when it begins */
	uint64_t at_revision; /* of `at`: for a time the last one before it; 0: none */
};

/* Reads etcd's own history.  Always release *d.  -1: as etcd_history(). */
int deletions_read(struct deletions *d, struct err *err);
void deletions_release(struct deletions *d);
#define deletions_scoped deletions_release

/* Reads the WAL, for one object or with NULL for all.  False: it has warned.  Always release *out. */
bool deletions_read_wal(const struct deletions *d, const struct selector *selector,
			struct history *out);

/* Fills in *target from the last deletion that its selector matches, if there is one. */
void deletions_pick_newest(const struct deletions *d, const struct changes *changes,
			   struct target *target);

/* Sets u->targets to the deletions from d->since on. */
void deletions_pick_since(const struct deletions *d, const struct changes *changes);

/* "2026-11-21T10:41:07Z (3m12s ago)" */
const char *time_and_age(struct arena *arena, uint64_t time);
