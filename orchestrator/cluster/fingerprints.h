/*
 * fingerprints: fingerprints of the files that a restored cluster needs besides etcd's data:
 * CAs, the key for ServiceAccount tokens, the encryption provider configuration.  A metadata file
 * keeps those of its time; a restore warns of what has changed since.
 */
#pragma once

#include "cluster/discover.h"

/*
 * One node's SHA-256 fingerprints in hex, indexed by METADATA_CLUSTER_CA etc.  "" means unknown;
 * "none" means that the API server uses no such file.
 */
struct pki_fingerprints {
	char prints[METADATA_FINGERPRINTS][65];
};

/* For messages: "the cluster CA". */
const char *pki_fingerprint_name(enum metadata_fingerprint which);

/*
 * Reads one node's fingerprints, on its worker.  The encryption configuration is hashed on the
 * node, the other files in our memory.  An unreadable file must not fail a save or restore, so it
 * is only logged (-v 1).  -1: CANCELLED.
 */
int pki_fingerprints_read(struct node *node, const struct host *found, uint64_t deadline,
			  struct pki_fingerprints *out, struct err *err);

/*
 * One fingerprint of each kind for the whole cluster, in d's arena; NULL: not known.  Warns where
 * nodes differ.
 */
void pki_fingerprints_common(struct discovery *d, const struct pki_fingerprints of_nodes[],
			     const char *prints[METADATA_FINGERPRINTS]);

/* Reads all nodes' fingerprints, and goes on as pki_fingerprints_common(). */
void pki_fingerprints_now(struct discovery *d, const char *prints[METADATA_FINGERPRINTS]);

/*
 * Returns the cluster CA's fingerprints (see certificate_fingerprints()) from the first node where
 * it is readable, in d's arena, or NULL.
 */
const char *pki_fingerprints_cluster_ca(struct discovery *d);

/*
 * For nodes that seem to lack the CA `wanted` (may be NULL).  True if that says nothing about their
 * cluster: each has either that CA, or one that has not issued the certificate of its own kubelet,
 * as when kubeadm has recreated a deleted PKI.  Another cluster's kubelets fit its CA.
 */
bool pki_fingerprints_were_recreated(struct discovery *d, const char *wanted);
/* Sets the error (UNSAFE) for such nodes, and returns -1. */
int pki_fingerprints_refuse_recreated(struct err *err);

/*
 * Reads all nodes' fingerprints, and adds a warning to d for each that differs from the metadata.
 */
void pki_fingerprints_compare(struct discovery *d, const struct metadata *before);

/* Like pki_fingerprints_compare(), for fingerprints that were already read. */
void pki_fingerprints_evaluate(struct discovery *d, const struct pki_fingerprints of_nodes[],
			       const struct metadata *before);

/*
 * What keeps the control plane's files of `before` from fitting the cluster that `now` describes:
 * "the cluster CA", "the version of Kubernetes" etc.  NULL: nothing that both know has changed.
 */
const char *pki_fingerprints_changed(const struct metadata *now, const struct metadata *before);

/*
 * The CAs that the members trust, as certificate_fingerprints(), in the discovery's arena.  Asks no
 * node.  NULL: none was read.
 */
const char *pki_fingerprints_etcd_cas(const struct discovery *d);
