/*
 * rebuild: what the steps of playbooks/rebuild.yaml put on blank hosts.  Only the process that
 * begins the run has it.  Once put-files has ended, the hosts hold all that another one needs.
 */
#pragma once

#include "base/tree.h"
#include "etcd/cluster.h"
#include "kube/static_pod.h"
#include "node/node.h"
#include "snapshot/tar.h"

/* Below the run's directory.  The manifests of the control plane are in parked/. */
#define REBUILD_KUBEADM "kubeadm.yaml" /* for kubeadm's --config */
#define REBUILD_NOTES "rebuild.json"   /* see rebuild_notes_read() */
#define REBUILD_PODS "pods"            /* the manifests of other static pods */

#define MARK_FILES_PUT "files-put"
#define MARK_SET_UP_BEGUN "set-up-begun"
#define MARK_SET_UP "set-up"

#define KUBELET_DIR "/var/lib/kubelet"

struct play_ctx;

/* What one host gets, and what it must have. */
struct rebuild_node {
	struct tree *run_files;  /* map: a path below the run's directory, and its text */
	struct tar_entry *files; /* the old host's own, a directory before what is in it */
	size_t file_count;
	struct tree *images; /* list */
	struct tree *needs;  /* list: paths that the pods need, and that are not among the files */
	/* List of the other static pods: {name, images, interfaces}.  The last two are lists. */
	struct tree *pods;
	const char *certificates_dir;
};

struct play_rebuild {
	struct rebuild_node nodes[CLUSTER_MEMBERS_MAX]; /* by node->index */
	struct tree *old_ports; /* list of "ADDRESS/PORT", where nothing may answer any more */
	/*
	 * The URL by which the new kubelets will seek the API, and the CA's PEM.  NULL: it is not
	 * asked.
	 */
	const char *server, *ca;
	bool ignores_pods;   /* the other static pods are not checked */
	bool keeps_data;     /* a host may have etcd data, which the run puts aside */
	const char *if_used; /* the hint for a host that is not blank; NULL: that of a rebuild */
};

/*
 * Reads the node's REBUILD_NOTES into the arena:
 *
 *   replaces         {name, address} of the old control plane whose place it takes
 *   old              a list of {name, address, now} of all; `now` is the new address
 *   server           the URL by which workers must reach the API
 *   serverMoved      true: they know another one
 *   certificatesDir  kubeadm's
 *   pods             as in struct rebuild_node
 *   leases           the names of the Leases in kube-system that old control planes hold
 *   backupJobs       only in a rehearsal: the keys, after the prefix, of what `schedule` runs
 *
 * NULL: as node_read; CONFIG, it is damaged.
 */
const struct tree *rebuild_notes_read(struct node *node, const char *run, struct arena *arena,
				      uint64_t deadline, struct err *err);

/* Writes a file so that drop-files can undo it.  run: the path of the run's directory. */
int run_put_file(struct node *node, const char *run, const struct tar_entry *file,
		 uint64_t deadline, struct err *err);

/* Returns -1 (UNSAFE) for a run that is resumed before its files have reached the node. */
int run_lacks_files(struct err *err);

/* Whether this can be the API's URL.  It becomes a part of commands, which people paste, too. */
bool rebuild_server_is_plain(const char *url);
