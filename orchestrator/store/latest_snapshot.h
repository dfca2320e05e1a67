/*
 * latest_snapshot: which snapshot of a store the word "latest" means.
 */
#pragma once

#include "store/catalog.h"

/*
 * Returns the newest complete snapshot that is not degraded, and warns of newer ones that it skips.
 * If any snapshot is signed, it must be signed, too.
 * A snapshot dated in the future wins only if there is no other, or if it has a higher revision of
 * the same etcd cluster.  NULL (STORE): there is none, the catalog has several clusters, or an
 * unreadable metadata may belong to a newer snapshot.
 */
const struct catalog_entry *latest_snapshot_find(const struct catalog *catalog, const char *url,
						 struct err *err);

/*
 * The same among the snapshots of `cluster` (NULL: any); it drops the others from the catalog.
 * NULL: also UNSAFE: there are signatures of several CAs, and --ignore-check signature would accept
 * any.
 */
const struct catalog_entry *latest_snapshot_choose(struct catalog *catalog, const char *url,
						   const char *cluster, bool ignores_signature,
						   struct err *err);
