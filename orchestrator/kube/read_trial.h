/*
 * read_trial: whether an API server that is ready serves what etcd has.  It answers lists and
 * watches from a cache, which does not notice when etcd goes back in time, and which stops at a
 * value that it cannot decrypt.  /readyz shows neither.
 */
#pragma once

#include "etcd/etcd_api.h"
#include "kube/kube_client.h"

/*
 * Compares the names and revisions of Secrets, ConfigMaps, Pods and Deployments; of a resource with
 * more than 2,000 objects, only those in kube-system.  `kube` must be an administrator's client of
 * `api`.  -1: ALARM, with the difference, and its cure as the hint; any other code means "not
 * checked".
 */
int read_trial(struct kube *kube, const struct apiserver *api, struct etcd_client *etcd,
	       struct err *err);
