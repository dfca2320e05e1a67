/*
 * etcd_names: the names of all keys below a prefix, without their values.
 */
#pragma once

#include "etcd/etcd_api.h"
#include "etcd/name_set.h"

/* Where kube-apiserver keeps Nodes and the addresses of API servers, after the --etcd-prefix. */
#define KUBE_NODES_BELOW "/minions/"
#define KUBE_APIS_BELOW "/masterleases/"
/* kubeadm's ClusterRoleBindings, after any --etcd-prefix. */
#define KUBEADM_BINDINGS "/clusterrolebindings/kubeadm:"

/*
 * The start of all of kube-apiserver's keys, "/registry" by default, from its --etcd-prefix (NULL:
 * not given).  In the arena.
 */
const char *kube_key_prefix(struct arena *arena, const char *etcd_prefix);

/*
 * Adds the rest of each key after the prefix.  Reads at most about NAME_SET_MAX keys, then sets
 * out->incomplete.  Not linearizable: works without quorum.  -1: as the calls in etcd_api.h.
 */
int etcd_names_read(struct etcd_client *client, const char *prefix, uint64_t deadline,
		    struct arena *arena, struct name_set *out, struct err *err);
