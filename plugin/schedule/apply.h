/*
 * apply: sends the objects of a manifest to the Kubernetes API, by server-side apply.
 */
#pragma once

#include "kube/kube_api.h"

/* Parses a multi-document manifest into a list, in the arena.  NULL: CONFIG. */
const struct tree *manifest_read(struct arena *arena, const char *text, struct err *err);

/*
 * Checks that no other CronJob saves to `url`, since the two would prune each other's snapshots.
 * -1: UNSAFE, KUBE.
 */
int apply_check_others(struct kube *kube, const char *namespace, const char *name, const char *url,
		       struct err *err);

/* Applies and prints each object.  -1: as kube_send(); earlier objects stay applied. */
int apply_objects(struct kube *kube, const struct tree *objects, struct err *err);
