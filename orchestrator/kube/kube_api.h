/*
 * kube_api: the few things that we ask of the Kubernetes API, and what its answers mean.
 */
#pragma once

#include "base/tree.h"
#include "kube/kube_client.h"

/*
 * -1 unless the status is 2xx: KUBE, with the API server's message.  The cause may be MISSING,
 * DENIED, CONVERSION or UNREADABLE.
 */
int kube_check_answer(const struct kube *kube, const char *path, const struct http_answer *answer,
		      struct err *err);

/*
 * The object at this path, in the arena.  A client from a kubeconfig first runs its credential
 * plugin, and waits up to 5 s for an API server without RBAC roles.  NULL: as kube_do() and
 * kube_check_answer(); CONFIG.
 */
const struct tree *kube_get(struct kube *kube, struct arena *arena, const char *path,
			    uint64_t deadline, struct err *err);

/* The same for any other request, which is sent only once. */
const struct tree *kube_send(struct kube *kube, struct arena *arena, const char *path,
			     const struct kube_request *request, uint64_t deadline,
			     struct err *err);

/*
 * The pods in kube-system with a label ("component=etcd"): the items of the PodList, in the arena.
 * NULL: KUBE, in kubectl's words; TIMEOUT.
 */
const struct tree *kube_pods(struct kube *kube, struct arena *arena, const char *label,
			     uint64_t deadline, struct err *err);

/*
 * *has_role: the Node exists, and has kubeadm's label of a control plane.  The admission plugin
 * NodeRestriction keeps kubelets from setting that.  -1: as kube_get().
 */
int kube_node_is_control_plane(struct kube *kube, const char *node, uint64_t deadline,
			       bool *has_role, struct err *err);

/*
 * The InternalIP of a node, in the arena.  Needed for some seconds after a restore, when a pod does
 * not have its host's IP yet.  NULL: KUBE (no such node, or no right to get nodes), TIMEOUT.
 */
const char *kube_node_address(struct kube *kube, struct arena *arena, const char *node,
			      uint64_t deadline, struct err *err);

/* Waits until the API server of a kubeconfig is ready, by its /readyz. */
int kube_wait_ready(struct kube *kube, uint64_t deadline, struct err *err);
