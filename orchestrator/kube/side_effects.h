/*
 * side_effects: what else a restore of a snapshot brings back, besides the objects: alarms, auth,
 * the cluster's version, leases, and old nodes, API servers and kubeadm's role bindings.
 */
#pragma once

#include "base/certificate.h"
#include "db/bolt_map.h"
#include "db/object_name.h"
#include "etcd/name_set.h"
#include "kube/stored_object.h"

struct side_effects {
	unsigned alarms;                 /* ETCD_ALARM_ flags */
	char alarm_names[256];           /* "NOSPACE on 1a2b; ..." */
	bool auth;                       /* authentication is enabled */
	char version[32];                /* etcd's cluster version: "3.5.0"; "": missing */
	char downgrade[32];              /* target of an unfinished downgrade: "3.6.0"; "": none */
	char prefix[OBJECT_PREFIX_SIZE]; /* of Kubernetes' keys, see object_prefix_of() */
	uint64_t leases;
	uint64_t in_use; /* bytes of pages that are not free */
	/* certificate_fingerprints() of the CA in kube-public/cluster-info; "": missing */
	char cluster_ca[FINGERPRINTS_SIZE];
	char uid[KUBE_UID_SIZE];     /* of the namespace kube-system; "": missing or encrypted */
	struct name_set nodes;       /* names of the Node objects */
	struct name_set api_servers; /* addresses of API servers */
	struct name_set bindings;    /* kubeadm's ClusterRoleBindings, without their "kubeadm:" */
};

/*
 * Reads the whole database in one walk, with little memory.  Strings go to the arena.  -1: CORRUPT.
 */
int side_effects_read(const struct bolt_map *map, struct arena *arena, struct side_effects *out,
		      struct err *err);
