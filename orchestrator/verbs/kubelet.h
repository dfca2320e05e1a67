/*
 * kubelet: makes kubelet start static pods without delay.
 *
 * kubelet starts a pod only after it has cleaned up the old pod of that name, a second or two after
 * the process exits.  A manifest that returns earlier waits for kubelet's next pass, 10 to 15 s
 * later (kubernetes 1.37, pkg/kubelet/pod_workers.go, allowPodStart).
 *
 * `pods` as in park_manifest.h.  Both functions also return 0 when kubelet is too slow: later steps
 * find out whether the pods serve.  Errors are those of node_run.
 */
#pragma once

#include "base/err.h"
#include "node/node.h"
#include "verbs/verb.h"

#include <stdint.h>

/*
 * Before manifests go back: waits some seconds at most, until kubelet has finished with the old
 * pods.  since: when their processes ended, in monotonic ms; 0: long ago.
 */
int kubelet_wait_ended(struct node *node, const char *const pods[], uint64_t since,
		       uint64_t deadline, struct err *err);

/*
 * Call once the manifests are back: waits until kubelet starts the pods.  A manifest that kubelet
 * ignores for some seconds is rewritten (see renew_manifest).
 */
int kubelet_wait_started(struct node *node, const struct play_ctx *ctx, const char *const pods[],
			 uint64_t deadline, struct err *err);
