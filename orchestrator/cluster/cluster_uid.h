/*
 * cluster_uid: the UID of the kube-system namespace, which identifies a cluster and its snapshots;
 * and whether a member still has a cluster's data at all.
 */
#pragma once

#include "cluster/discover.h"

/* Asks the first member that answers and is, or is not, emptied.  In d's arena; NULL: unknown. */
const char *cluster_uid(struct discovery *d, bool of_emptied);

/* For a command that wants the members' data even if it lacks kubeadm's objects. */
void cluster_accept_emptied(struct discovery *d);
/* For a command that wants a file of a node, whatever runs there. */
void cluster_ignore_answers(struct discovery *d);

/*
 * Asks whether a member, whose keys begin with `prefix`, has none of KUBEADM_KEYS.  kubeadm's first
 * etcd starts without complaint on an empty directory, and an API server fills it.  discover() asks
 * each member that has kubeadm's manifest.  `deadline` is in now_ms().
 * -1: as etcd_get_value(), and *emptied is unchanged.
 */
int cluster_ask_emptied(struct etcd_client *client, const char *prefix, uint64_t deadline,
			bool *emptied, struct err *err);

/* Whether members answer, and all of them are emptied. */
bool cluster_is_emptied(const struct discovery *d);
