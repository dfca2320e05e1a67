/*
 * cluster_uid: the UID of the kube-system namespace, which identifies a cluster and its snapshots.
 */
#pragma once

#include "plugin/cluster/discover.h"

/* Queries the first member that answers.  Returns the UID in d's arena, or NULL if unknown. */
const char *cluster_uid(struct discovery *d);
