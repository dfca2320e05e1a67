/*
 * overview: summarises the clusters of a store from a single listing.  It reads no metadata files: the
 * cluster and time of a save come from its name.  So it cannot tell apart two clusters with the
 * same name in one directory, nor see degraded snapshots or failed drills.
 */
#pragma once

#include "store/store.h"

struct cluster_overview {
	const char *name;    /* "prod", or "eu/prod" in a subdirectory */
	uint64_t saves;      /* complete ones, with both object and metadata */
	uint64_t last_save;  /* seconds since 1970; 0: there is none */
	uint64_t interval;   /* usual seconds from one save to the next; 0: not known */
	uint64_t last_drill; /* when the newest report was written; 0: there is none */
	uint64_t size;       /* bytes of the last save as it is stored */
	uint64_t stored;     /* bytes of all that the cluster has in the store */
	/* bytes a day by which `size` has grown in the last 30 days */
	int64_t growth;
	bool growth_known; /* the saves span at least a day */
};

struct overview {
	struct cluster_overview *clusters; /* by name */
	size_t count;
	size_t unnamed; /* metadata files without a cluster in their name, from `save FILE` */
};

/* Includes subdirectories.  The result lives in the arena.  -1: the store's error. */
int overview_read(struct store *store, struct arena *arena, struct overview *out, struct err *err);
