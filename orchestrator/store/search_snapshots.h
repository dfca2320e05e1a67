/*
 * search_snapshots: looks through the snapshots of a store, newest first, for one that still has
 * something.
 */
#pragma once

#include "db/etcd_db.h"
#include "store/open_snapshot.h"

enum { SEARCH_SNAPSHOTS_MAX = 10 }; /* each is downloaded whole */

struct snapshot_search {
	const struct metadata *like;    /* only snapshots of its cluster, see clusters_differ() */
	const char *cas;                /* see signers_distrust(); NULL: any signer */
	const char *skip;               /* the name of one that need not be opened; NULL: none */
	uint64_t until, until_revision; /* only those up to then (seconds since 1970); 0: all */
	/* 1: found, which ends the search; 0: not here; -1: an error. */
	int (*look)(void *arg, const struct snapshot *snapshot, struct etcd_db *db,
		    struct err *err);
	void *arg;

	size_t opened, foreign; /* set by the search; foreign: of another cluster or signer */
};

/*
 * Opens up to SEARCH_SNAPSHOTS_MAX complete snapshots that are not degraded; a damaged one is
 * passed over with a warning.  Returns the last result of `look`.  -1: also as snapshot_open().
 */
int search_snapshots(const struct snapshot_settings *settings, struct snapshot_search *search,
		     struct err *err);

/* Calls search->look for a snapshot that is open already. */
int search_one_snapshot(const struct snapshot *snapshot, const struct snapshot_search *search,
			struct err *err);
