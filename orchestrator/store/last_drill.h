/*
 * last_drill: when a cluster was last drilled, by the newest NAME.drill.json among its snapshots in
 * a store.
 */
#pragma once

#include "snapshot/metadata.h"
#include "store/store.h"

/*
 * The cluster is that of `metadata` (see clusters_differ).  *at: seconds since 1970; 0 if there is
 * no report, or that drill failed.  Looks at the newest 32 reports and skips those that are
 * invalid.  -1: the store's error.
 */
int last_drill_find(struct store *store, const struct metadata *metadata, uint64_t *at,
		    struct err *err);
