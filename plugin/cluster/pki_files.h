/*
 * pki_files: the control plane's own files, for `save --with-pki`: certificates and keys, static
 * pods, kubeconfigs, the encryption provider configuration, the settings of kubelet and kubeadm;
 * etcd's certificates and the files of its unit, wherever they lie.
 * Without its keys a snapshot is often useless.  The files are only held in memory, which is wiped;
 * the caller must encrypt them before they leave this machine.
 */
#pragma once

#include "etcd/etcd_api.h"
#include "plugin/cluster/discover.h"
#include "snapshot/stream.h"

enum { CONTROL_FILES_MAX = 64 * 1024 * 1024, KUBEADM_CONFIG_MAX = 1024 * 1024 };

struct pki_files {
	struct buf archives[CLUSTER_MEMBERS_MAX]; /* one tar archive for each node */
	bool left_out[CLUSTER_MEMBERS_MAX];       /* set by the caller: the node was not read */
	struct buf kubeadm; /* the YAML of kubeadm's ClusterConfiguration; empty: not known */
};

void pki_files_init(struct pki_files *files);
void pki_files_release(struct pki_files *files); /* a zeroed struct is allowed */

/*
 * Reads the files of one node into its archive; runs on its worker.  member: used if found->read.
 * -1: REMOTE also if a host with an API server has no /etc/kubernetes/pki, or the files have more than
 * CONTROL_FILES_MAX bytes; as unit_read.
 */
int pki_files_read(struct node *node, const struct found_node *found, const struct member *member,
		   uint64_t deadline, struct pki_files *files, struct err *err);

/*
 * Reads ClusterConfiguration from etcd, because the API server may be down.  prefix: see
 * discover_key_prefix().  -1: it does not exist, or is encrypted.
 */
int pki_files_kubeadm(struct etcd_client *client, const char *prefix, uint64_t deadline,
		      struct pki_files *files, struct err *err);

/*
 * Writes everything as one tar archive, with a folder for each node that is not left out, and ends
 * the sink.
 */
int pki_files_write(const struct pki_files *files, const struct node nodes[], size_t count,
		    struct sink *to, struct err *err);
