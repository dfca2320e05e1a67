/*
 * apply: sends the objects of a manifest to the Kubernetes API, by server-side apply.
 */
#pragma once

#include "plugin/schedule/manifest.h"

#define APPLY_MANAGER "kubectl-etcd-backup" /* our name in managedFields */

/* Parses a multi-document manifest into a list, in the arena.  NULL: CONFIG. */
const struct tree *manifest_read(struct arena *arena, const char *text, struct err *err);

/* Prints the manifest's text, or with -o json a List of its objects.  -1: as print_flush(). */
int manifest_print(enum output output, struct arena *arena, const struct buf *text,
		   const struct tree *objects, struct err *err);

/*
 * Checks that no other CronJob saves to the same store, since the two would prune each other's
 * snapshots; and that the one to be replaced does not lose the store's CA.  -1: UNSAFE, KUBE.
 */
int apply_check_others(struct kube *kube, const struct schedule *s, struct err *err);

/* "cronjobs/etcd-backup", in the arena. */
const char *apply_name(struct arena *arena, const struct tree *object);

/*
 * Sets *live to the cluster's version of the object, or to NULL if it has none.  -1: as kube_get().
 */
int apply_find(struct kube *kube, struct arena *arena, const struct tree *object,
	       const struct tree **live, struct err *err);

/*
 * Returns the object as the API server has stored it, or would, in the arena.  NULL: as
 * kube_send().
 */
const struct tree *apply_object(struct kube *kube, struct arena *arena, const struct tree *object,
				bool dry_run, struct err *err);

/* Names what an earlier schedule has installed and this one lacks, and says how to delete it. */
void apply_hint_leftovers(const struct schedule *s, struct kube *kube);
