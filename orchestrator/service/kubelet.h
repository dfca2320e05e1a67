/*
 * kubelet: makes kubelet start static pods without delay.
 *
 * kubelet starts a pod only after it has cleaned up the old pod of that name, a second or two after
 * the process exits.  A manifest that returns earlier waits for kubelet's next pass, 10 to 15 s
 * later (kubernetes 1.37, pkg/kubelet/pod_workers.go, allowPodStart).
 *
 * A kubelet that has not reached the API since it started never cleans up a pod, so the new pod
 * never starts (pkg/kubelet/kubelet.go, deletePod).  That is the state after a reboot during an
 * outage.  Only a restart makes it forget the old pod.  Other pods keep running.
 *
 * `pods` are some of the service's programs.  All functions also return 0 when kubelet is too slow:
 * later steps find out whether the pods serve.  Errors are those of node_run.
 */
#pragma once

#include "base/err.h"
#include "node/node.h"
#include "service/service.h"

#include <stdint.h>

/* Waits up to 5 s until kubelet has finished with the stopped pods. */
int kubelet_wait_ended(const struct service *s, const char *const pods[], uint64_t deadline,
		       struct err *err);

/*
 * Call before the manifests go back.  Waits likewise, and restarts kubelet if it still has the pods
 * 15 s after they were stopped; or 3 s if the cluster was down, where a reboot is the likely cause.
 */
int kubelet_release_pods(const struct service *s, const char *const pods[], uint64_t deadline,
			 struct err *err);

/*
 * Call once the manifests are back: waits until kubelet starts the pods.  A manifest that kubelet
 * ignores for some seconds is rewritten (see renew_manifest).  The last resort is a restart.
 */
int kubelet_wait_started(const struct service *s, const char *const pods[], uint64_t deadline,
			 struct err *err);
