/*
 * latest_snapshot: which snapshot of a store the word "latest" means.
 */
#pragma once

#include "store/catalog.h"

/*
 * Returns the newest complete snapshot that is not degraded, and warns of newer ones that it skips.
 * A snapshot dated in the future wins only if there is no other, or if it has a higher revision of
 * the same etcd cluster.  NULL (STORE): there is none, the catalog has several clusters, or an
 * unreadable recipe may belong to a newer snapshot.
 */
const struct catalog_entry *latest_snapshot_find(const struct catalog *catalog, const char *url,
						 struct err *err);
