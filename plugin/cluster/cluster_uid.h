/*
 * cluster_uid: the UID of the kube-system namespace, which identifies a cluster and its snapshots;
 * and whether a member still has a cluster's data at all.
 */
#pragma once

#include "plugin/cluster/discover.h"

/* Asks the first member that answers and is not emptied.  The UID in d's arena; NULL: unknown. */
const char *cluster_uid(struct discovery *d);

/*
 * Sets `emptied` for each member that has kubeadm's manifest, but no ConfigMap kubeadm-config.
 * kubeadm's first etcd starts without complaint on an empty folder, and an API server fills it.
 */
void cluster_find_emptied(struct discovery *d);

/* Whether members answer, and all of them are emptied. */
bool cluster_is_emptied(const struct discovery *d);
