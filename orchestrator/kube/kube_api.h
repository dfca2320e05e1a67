/*
 * kube_api: the few requests that we send to the Kubernetes API, with the user's kubeconfig.
 */
#pragma once

#include "base/err.h"
#include "base/tree.h"
#include "kube/kubeconfig.h"

struct kube;

/* Reads the kubeconfig; sends nothing yet.  NULL: CONFIG. */
struct kube *kube_new(const struct kube_settings *settings, struct err *err);
void kube_free(struct kube *kube); /* NULL is allowed */
void kube_scoped(struct kube **kube);
const struct kubeconfig *kube_config(const struct kube *kube);

/* The object at this path, in the arena.  NULL: KUBE, in kubectl's words; TIMEOUT. */
const struct tree *kube_get(struct kube *kube, struct arena *arena, const char *path,
			    uint64_t deadline, struct err *err);

struct kube_body {
	const char *method; /* "POST", "PATCH" */
	const char *type;   /* "application/json" */
	const char *text;
	size_t len;
};

/* Creates or updates an object and returns the result.  Sends it only once.  NULL: as kube_get(). */
const struct tree *kube_send(struct kube *kube, struct arena *arena, const char *path,
			     const struct kube_body *body, uint64_t deadline, struct err *err);

/*
 * The pods in kube-system with a label ("component=etcd"): the items of the PodList, in the arena.
 * NULL: KUBE, in kubectl's words; TIMEOUT.
 */
const struct tree *kube_pods(struct kube *kube, struct arena *arena, const char *label,
			     uint64_t deadline, struct err *err);

/*
 * The InternalIP of a node, in the arena.  Needed for some seconds after a restore, when a pod does
 * not have its host's IP yet.  NULL: KUBE (no such node, or no right to get nodes), TIMEOUT.
 */
const char *kube_node_address(struct kube *kube, struct arena *arena, const char *node,
			      uint64_t deadline, struct err *err);

/* Later requests end (CANCELLED) when fd becomes readable; -1: never.  The caller closes fd. */
void kube_set_cancel_fd(struct kube *kube, int fd);

/* Waits until the API server is ready, by its /readyz. */
int kube_wait_ready(struct kube *kube, uint64_t deadline, struct err *err);
