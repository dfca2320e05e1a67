/*
 * kube_hazards: the objects in a snapshot that hurt once it is restored, although etcd and the API
 * servers are well.  Objects that are encrypted or cannot be parsed are passed over.
 */
#pragma once

#include "db/etcd_db.h"
#include "etcd/etcd_names.h"
#include "kube/data_needs.h"

enum { HAZARDS_SHOWN = 5 };

struct hazard_list {
	size_t count;
	const char *names; /* "a, b": at most HAZARDS_SHOWN of them; NULL: none */
};

/* "No backend": the snapshot lacks the Service, or that has no ready address. */
struct kube_hazards {
	/* fail closed and have no backend: "validatingwebhookconfiguration/policy" */
	struct hazard_list webhooks;
	struct hazard_list api_services; /* have no backend: "v1beta1.metrics.k8s.io" */
	char kubeadm_version[32];        /* kubernetesVersion in kubeadm-config; "": not known */
	struct data_needs needs;         /* of the current objects */
	struct other_prefixes others;    /* of keys that are not below the database's prefix */
};

/* Reads the current objects; strings go to the arena.  -1: CORRUPT, FILE. */
int kube_hazards_read(struct etcd_db *db, struct arena *arena, struct kube_hazards *out,
		      struct err *err);
