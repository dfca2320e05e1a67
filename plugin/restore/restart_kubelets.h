/*
 * restart_kubelets: restarts the kubelets that --restart-kubelets names, on nodes outside the
 * control plane.  A kubelet registers its node only when it starts, so a node that the snapshot
 * does not know comes back by this.
 */
#pragma once

#include "cluster/discover.h"
#include "etcd/name_set.h"

/*
 * `named` is "NAME=ADDRESS,..."; NULL: none.  Logs in to each node, as to those of the discovery,
 * and looks whether its kubelet runs.  -1, with what is wrong with all of them: USAGE, UNSAFE, SSH,
 * ... of the first.
 */
int restart_kubelets_check(const char *named, const struct discovery *discovery, struct err *err);

/*
 * The same with any function, for the nodes of that flag.  One that fails does not stop the others.
 */
int kubelets_call(const char *flag, const char *named, const struct discovery *discovery,
		  node_fn *call, void *arg, struct err *err);

/*
 * Restarts each, and warns of those where that failed.  *done gets the names of the others, in the
 * discovery's arena.  -1: USAGE.
 */
int restart_kubelets(const char *named, const struct discovery *discovery, struct name_set *done,
		     struct err *err);
