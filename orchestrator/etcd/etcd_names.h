/*
 * etcd_names: the names of all keys below a prefix, without their values.
 */
#pragma once

#include "etcd/etcd_api.h"
#include "etcd/name_set.h"

/*
 * Where kube-apiserver keeps Nodes and the addresses of API servers, after the --etcd-prefix.
 */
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

/* Where others than our API servers keep keys: "/calico/", or a whole key that has no such part. */
enum { OTHER_PREFIXES_MAX = 8, OTHER_PREFIX_SIZE = 64 };
struct other_prefixes {
	char list[OTHER_PREFIXES_MAX][OTHER_PREFIX_SIZE]; /* cut, and printable */
	size_t count;
	bool more; /* the list is full, and there are more */
};

/*
 * Notes a key's prefix, unless the key is below `own` (see kube_key_prefix), or is one that
 * kube-apiserver or a restore writes elsewhere.  The prefix ends at the first slash after the key
 * departs from `own`.  Returns its length, also if it is not noted.
 */
size_t other_prefixes_add(struct other_prefixes *set, const char *own, const char *key, size_t len);

/* Adds those of a member, with one request for each.  Works without quorum.  -1: as above. */
int other_prefixes_read(struct etcd_client *client, const char *own, uint64_t deadline,
			struct other_prefixes *out, struct err *err);
