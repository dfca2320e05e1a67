/*
 * settle: whether the applications have arrived where a restore has sent them.  At first the API
 * shows pods as Ready that do not exist, so the kubelets are asked what they run.
 */
#pragma once

#include "kube/kube_client.h"
#include "workloads/objects.h"

/*
 * What to wait for, as a map in the arena that fits into a journal; NULL: what runs does not
 * change.  `nodes` has the Nodes whose pods change as its keys.  `workloads` has keys such as
 * "shop/deployments/web", which are true if that was ready in the target.  `truncated` is true if
 * either has more than some hundred.
 */
struct tree *settle_plan(const struct objects *all, struct arena *arena);

/* Whether a Deployment, StatefulSet or DaemonSet has finished its rollout, and is ready. */
bool workload_is_ready(const struct tree *workload);

/* Both are PodLists of that Node: that of the API, and kubelet's /runningpods/. */
bool kubelet_has_caught_up(const char *node, const struct tree *recorded,
			   const struct tree *running);

/* The lists have names, each with its reason, and are in the arena. */
struct settling {
	struct tree *nodes, *workloads; /* that have not caught up; that are not ready */
	bool is_over;                   /* none of them is worth waiting for */
};

/*
 * Looks once, as an administrator.  What cannot be read by the deadline is listed with its error.
 */
struct settling settle_look(struct kube *kube, const struct tree *plan, uint64_t deadline,
			    struct arena *arena);
