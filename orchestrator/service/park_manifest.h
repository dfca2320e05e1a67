/*
 * park_manifest: takes the manifests of static pods out of kubelet's directory, and puts them back.
 *
 * The originals are parked in the run's directory, on the same file system.  When the run starts
 * the pods again, copies with an annotation go back in their place: the annotation gives the pod a
 * new UID.  With its old UID kubelet would remember its back-off, and a pod that was stopped a few
 * times lately would start after minutes.
 *
 * The service's programs are the names of manifests without ".yaml".  They are
 * moved by one command, so that kubelet sees them together.  Every function can be called again
 * after it was cut off.  Errors are those of node_run.
 */
#pragma once

#include "base/err.h"
#include "node/node.h"
#include "service/service.h"

enum { PODS_MAX = 3 };

/* Below the run's directory: the manifests that it brings, for a service with `new_files`. */
#define INCOMING "incoming"

/* New strings: MANIFESTS/POD.yaml, and RUNS/RUN/DIR/POD.yaml. */
char *path_manifest(const char *pod);
char *path_of_run(const char *run, const char *directory, const char *pod);

/* Where the files of one manifest exist. */
struct manifest_place {
	bool live;       /* in kubelet's directory */
	bool parked;     /* the original, in parked/ */
	bool started;    /* the original, in originals/: this run has put the copy back */
	bool copy_ready; /* the copy that will go back */
};

int find_manifests(const struct service *s, uint64_t deadline, struct manifest_place out[PODS_MAX],
		   struct err *err);

/*
 * Moves the manifests out of kubelet's directory.  `at` comes from find_manifests, here and below.
 */
int park_manifests(const struct service *s, const struct manifest_place at[PODS_MAX],
		   uint64_t deadline, struct err *err);

/*
 * *path: the manifest that the run will start the pod with, as a new string.  A rollback uses the
 * etcd and API server manifests from before the restore, if they were kept; and those of the
 * controllers, if that restore has brought its own.  Any other run prefers those in INCOMING.
 */
int pick_manifest(const struct service *s, const char *pod, bool parked, uint64_t deadline,
		  char **path, struct err *err);

/*
 * Writes the copies that will go back, before anything is stopped.  A rollback takes the manifests
 * from before the restore, where that run has kept them.
 */
int prepare_manifests(const struct service *s, uint64_t deadline, struct err *err);

/*
 * The driver's `join`: writes the copy of etcd's manifest with these members in --initial-cluster,
 * unless the run has started the pod already.
 */
int join_manifest(const struct service *s, const char *members, uint64_t deadline, struct err *err);

/*
 * Puts the copies into place and writes those that are missing; in an undo the originals go back.
 */
int unpark_manifests(const struct service *s, struct manifest_place at[PODS_MAX], uint64_t deadline,
		     struct err *err);

/*
 * For a pod that kubelet does not start: writes its manifest once more with another annotation.  To
 * kubelet that is a new pod.  attempt: from 1, different each time.
 */
int renew_manifest(const struct service *s, const char *pod, unsigned attempt, uint64_t deadline,
		   struct err *err);
