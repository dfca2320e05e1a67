/*
 * repair: the files that a run puts on the hosts of a cluster that exists.  Only the process that
 * begins the run has them.  Once put-repair has ended, the hosts hold all that another one needs.
 */
#pragma once

#include "snapshot/tar.h"
#include "steps/step.h"

/*
 * Below the run's directory, beside REBUILD_KUBEADM and the driver's INCOMING:
 *
 *   kubeadm   a list of its commands, each a list of words
 *   pki       its certificatesDir
 *   restarts  the first pod to restart: "etcd", "kube-apiserver" or "kube-controller-manager".
 *             Those
 *             after it restart too.  Missing: none does.
 *   atOnce    true: the host's member did not serve.  Unless it does now, it need not wait for its
 *             turn
 *   downtime  true: the plan has said that etcd restarts although the quorum needs it
 *   dataFrom  a directory whose member etcd is to use from now on; missing: its data stays
 *   noQuorum  true: the members cannot find each other yet, so nothing is waited for
 *   kubelet   true: kubelet has new settings
 *   rotates   true: kubeadm recreates kubelet.conf, and kubelet renews its certificate itself
 */
#define REPAIR_NOTES "repair.json"
/* What was replaced lies here, below the run's directory, under its own path. */
#define REPAIR_KEPT "replaced"

struct repair_node {
	struct tree *run_files; /* map: a path below the run's directory, and its text */
	struct tar_entry *files;
	size_t file_count;
	/* Lists of paths that kubeadm will write: it renews the first, and recreates the second. */
	struct tree *kept, *removed;
	bool needs_kubeadm;
};

struct play_repair {
	struct repair_node nodes[CLUSTER_MEMBERS_MAX]; /* by node->index */
};

/*
 * For a run that is resumed: sets the host's member and API server, in the arena, by the manifests
 * that it will have in the end.  -1: as node_read.
 */
int repair_read_roles(struct node *node, const struct play_ctx *ctx, struct arena *arena,
		      uint64_t deadline, struct err *err);

/* A part of check-repair. */
step_fn repair_check_kubeadm;
