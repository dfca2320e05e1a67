/*
 * other_etcd: the resources that kube-apiserver keeps in another etcd (--etcd-servers-overrides).
 * No snapshot of this etcd has them, and no restore brings them back.
 */
#pragma once

#include "cluster/discover.h"

/*
 * Adds to `list` (may be NULL) the resources that an API server on the nodes sends to another etcd,
 * each once: "events, leases.coordination.k8s.io".  In the discovery's arena; NULL: there are none.
 */
const char *other_etcd_resources(const struct discovery *d, const char *list);

/* Whether such a list has more than events, which expire within hours anyway.  NULL is allowed. */
bool other_etcd_matters(const char *list);
