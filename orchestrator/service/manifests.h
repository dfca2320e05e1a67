/*
 * manifests: a run stops etcd and the API server by moving their manifests away.  But kubelet reads
 * every file in its directory, whatever its name: a copy of one of them there would start it again.
 */
#pragma once

#include "base/err.h"
#include "base/mem.h"
#include "node/node.h"

#include <stdint.h>

/*
 * -1 (UNSAFE): a file other than etcd.yaml defines an etcd container, or mentions etcd and cannot
 * be parsed.  Likewise for kube-apiserver.
 */
int manifests_check(struct node *node, uint64_t deadline, struct err *err);

/*
 * The path of a file that kubelet prefers to the manifest of "etcd" or "kube-apiserver", in the
 * arena.  Of the files that define the same pod it takes the last by name.  NULL: none was found.
 */
const char *manifests_find_override(struct node *node, const char *pod, struct arena *arena,
				    uint64_t deadline);

/* A manifest that a run has put back has this annotation, with the run's name. */
#define RUN_ANNOTATION "etcd-backup/run"

/*
 * names: which of the two manifests somebody has changed since that run, "etcd.yaml,
 * kube-apiserver.yaml"; "": none.  The run's annotation is no change, and a manifest that the run
 * has not kept counts as unchanged.
 */
enum { MANIFESTS_CHANGED = 40 };
int manifests_changed(struct node *node, const char *run, uint64_t deadline,
		      char names[MANIFESTS_CHANGED], struct err *err);
