/*
 * pod_log: why a static pod's process has ended, from the log that kubelet keeps in /var/log/pods.
 * `pod` is "etcd" or one of api_pods.  A node that cannot tell is never an error here.
 */
#pragma once

#include "verbs/verb.h"

struct pod_end {
	bool twice;     /* kubelet had restarted it already */
	char line[320]; /* its last fatal line, or else its last line */
};

/*
 * True if the process does not run, and has ended since its manifest was put in place.  since: a
 * file on the node that must be older than that end, too; NULL: none.
 */
bool pod_log_last_end(struct node *node, const char *pod, const char *since, uint64_t deadline,
		      struct pod_end *out);

/*
 * For a loop that waits for the pod.  True, with err set to `code` and the fatal line, if the
 * process has ended twice during this run: nobody need wait any longer.  *next, 0 at first, is when
 * to look again: a pod that starts well is not slowed down.
 */
bool pod_log_gave_up(struct node *node, const struct play_ctx *ctx, const char *pod,
		     enum err_code code, uint64_t *next, struct err *err);
