/*
 * file_faults: decides what is missing or wrong among the files of kubeadm's control planes.  It
 * asks nobody: survey.h reads the facts.  Only what would keep a pod or kubelet from working is a
 * fault, so an external CA or etcd, and a rotation that is under way or done, are none.
 */
#pragma once

#include "pki/pki_host.h"
#include "snapshot/metadata.h"

#define KUBELET_CONF KUBERNETES_DIR "/kubelet.conf"
#define ROOT_KUBECONFIG "/root/.kube/config"
#define ETCD_MANIFEST MANIFESTS "/etcd.yaml"
#define API_MANIFEST MANIFESTS "/kube-apiserver.yaml"

/* "etcd", then the API server and the controllers; ends with NULL. */
extern const char *const control_plane_pods[];

struct file_fault {
	enum {
		FILE_SHARED,   /* all control planes have the same: a CA, sa.key, an audit policy */
		FILE_MANIFEST, /* they differ by name and address */
		FILE_LEAF,     /* a certificate with its key */
		FILE_KUBECONFIG,
		FILE_ENCRYPTION_KEY, /* the API server lacks one; `path` is its manifest */
	} kind;
	const char *path;
	const char *evidence; /* a sentence that names the file */
	/*
	 * The part of `kubeadm init phase` that makes it, the pod of a manifest, or the key's name.
	 */
	const char *name;
	const char *ca_key; /* the path of the key with which kubeadm makes it; NULL: it cannot */
	bool minor;         /* nothing stops for it: it is repaired only together with others */
	/* What a person must decide.  If set, it is repaired only on a host that the user names. */
	const char *advice;
	const char *parked; /* where the host has a copy of a manifest that is missing, or NULL */
	bool unproved; /* a CA or sa.pub is missing, and no evidence vouches for its replacement */
};

enum { FILE_FAULTS_MAX = 48 };

/* All texts are in the arena of `files`. */
struct surveyed_host {
	struct pki_host files;
	const char *unread; /* why `files` is of no use; NULL: it was read */
	/* kubeadm has made it one, and not reset it; else it has no faults */
	bool is_control_plane;
	bool has_etcd_pod; /* or should have one */
	bool etcd_serves;  /* its member is in the quorum, and has accepted the host's files */
	bool gives_way;    /* the user has named it, so its keys lose where no evidence decides */
	/* The keys that its running API server accepts, as public_keys_of(); NULL: not known. */
	const char *token_keys;

	/* set by file_faults_find() */
	struct file_fault faults[FILE_FAULTS_MAX];
	size_t fault_count;
	bool has_recreated_ca;  /* its CA is not the one that its kubelet knows */
	const char *expired;    /* a sentence about the first certificate that has; NULL: none */
	const char *no_renewal; /* why kubeadm cannot renew those; NULL: it can */
	bool kubelet_expired; /* kubelet's is among them, which `kubeadm certs renew` passes over */
	struct tree *leaves;  /* list: the paths of the files that `kubeadm certs renew` rewrites */
	uint64_t now;         /* seconds since 1970; set by the caller */
};

struct file_facts {
	struct surveyed_host hosts[CLUSTER_MEMBERS_MAX];
	size_t count;
	const char *data_dir;          /* where a host without etcd's manifest has its data */
	const char *good_cas;          /* fingerprints of the CAs that kubelets know; may be NULL */
	const struct metadata *newest; /* of the cluster's newest snapshot; NULL: there is none */
	bool newest_is_signed;         /* under the etcd CA of one of the members */
	const char *stored_cas;  /* the cluster CAs of its snapshots, with spaces; may be NULL */
	const char *needed_keys; /* by the data, see key_names.h; NULL: none, or not known */
};

/* Fills in the rest of each host, also once more after their files were changed. */
void file_faults_find(struct file_facts *facts);

/* The host's fault of that file; NULL: it has none. */
const struct file_fault *file_fault_of(const struct surveyed_host *host, const char *path);

/*
 * The name of an encryption key that the data needs and the host lacks, in its arena; NULL: none.
 */
const char *file_faults_lost_key(const struct file_facts *facts, const struct surveyed_host *host);

/* Whether it is a minor one of admin.conf or of a CA's key, which may be missing on purpose. */
bool file_fault_is_optional(const struct file_fault *fault);

/* All its faults but the minor ones as one sentence, in the arena.  NULL: it has none. */
const char *file_faults_text(const struct surveyed_host *host, struct arena *arena);

/*
 * Why a repair of the host's faults may lose something or undo a decision, as a clause in its
 * arena.  NULL: it only fills in missing files, and evidence vouches for the keys among them.
 */
const char *file_faults_risk(const struct file_facts *facts, const struct surveyed_host *host);

/*
 * Whether those files have what repairs a fault of `host`.  Only its own earlier files have a leaf:
 * that is for the caller to see to.  A manifest must be of the same minor version of Kubernetes.
 */
bool file_fault_fits(const struct file_fault *fault, const struct pki_host *host,
		     const struct pki_host *files);

/* Another host whose files are good and repair the fault; NULL: there is none. */
const struct pki_host *file_fault_donor(const struct file_facts *facts,
					const struct surveyed_host *host,
					const struct file_fault *fault);

/* The path of a file in kubeadm's certificatesDir, in the host's arena. */
const char *pki_host_pki_path(const struct pki_host *host, const char *name);

/* The names of the keys that its API server has, in its arena.  "": none.  NULL: not known. */
const char *pki_host_keys(const struct pki_host *host);

/* "1.37.2", from the first of its manifests that tells; NULL: none does. */
const char *pki_host_version(const struct pki_host *host);
