/*
 * clusters: which snapshots belong to the same cluster, by their metadata files.  The best sign is
 * the UID of the namespace kube-system: it is in the data, so a restore keeps it, though it gives
 * etcd a new id.  Names are a weak sign, as kubeadm calls every cluster "kubernetes".
 */
#pragma once

#include "store/catalog.h"

enum { CLUSTERS_ID = 24 }; /* fits "etcd:00000000000000aa" and its NUL */

/*
 * True if two metadata files are known to be of different clusters.  Compares the UIDs if both
 * metadata files have one, else etcd's CAs, else the names.  A cluster that was copied by a restore
 * elsewhere has the same UID: it differs if both its CA and its name do, as each of them alone may
 * change in one cluster.
 */
bool clusters_differ(const struct metadata *a, const struct metadata *b);

/*
 * True if two metadata files are known to be of the same cluster: same UID, or, if one has none,
 * the same etcd id and name and no difference.  Both functions can be false: then nothing is known.
 */
bool clusters_same(const struct metadata *a, const struct metadata *b);

/*
 * True if `now` has the etcd CA of `then`, and its name or a member's address, but another UID.
 * That cluster has lost its data and started over.
 */
bool clusters_replaced(const struct metadata *now, const struct metadata *before);

/*
 * Completes what the nodes have told of the cluster `own`, from the newest snapshot that has one of
 * its members: the same peer URL, and no other host key.  Without its CA file a cluster has no
 * known name, and its etcd cannot be asked.  So `own` borrows that snapshot's name; and if it has
 * neither a UID nor a CA, its UID.
 */
void clusters_recognise(struct metadata *own, const struct catalog *catalog);

/*
 * For blank hosts, which tell nothing of their cluster: `own` borrows the name and the UID of the
 * newest snapshot with one of these etcd CAs (see certificate_fingerprints(); NULL: with any).  If
 * there is none, `own` stays as it is.
 */
void clusters_assume(struct metadata *own, const char *etcd_cas, const struct catalog *catalog);

/*
 * Groups the entries by cluster: for each entry the index of the entry that represents its cluster,
 * or catalog->count if its metadata cannot be read.  An entry without a UID joins a cluster that
 * has one, unless it would fit several.  The array is in the arena.
 */
const size_t *clusters_group(struct arena *arena, const struct catalog *catalog);

/*
 * Tells clusters of the same name apart: the UID, or "etcd:00000000000000aa", written to `room`.
 */
const char *clusters_label(const struct metadata *metadata, char room[CLUSTERS_ID]);

/*
 * Whether `cluster` (a name, an id, or NULL) selects the entry.  True for unreadable metadata
 * files.
 */
bool clusters_selects(const char *cluster, const struct catalog_entry *entry);
