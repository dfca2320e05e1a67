/*
 * static_pod: reads the flags of etcd and kube-apiserver from kubeadm's static pod manifests, or
 * from the mirror pods in the API, and adds annotations to manifests.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/tree.h"
#include "etcd/cluster.h"
#include "etcd/settings.h"

#define MANIFESTS "/etc/kubernetes/manifests"
#define ADMIN_CONF "/etc/kubernetes/admin.conf"
#define DEFAULT_DATA_DIR "/var/lib/etcd"
/* kubelet renews this certificate by itself.  The file has its key, too. */
#define KUBELET_CLIENT_PEM "/var/lib/kubelet/pki/kubelet-client-current.pem"
/*
 * An annotation of etcd's pod: "true" in a copy that must not write to the stores of its cluster.
 */
#define REHEARSAL_ANNOTATION "etcd-backup/rehearsal"

enum { MANIFEST_MAX = 256 * 1024 };

/*
 * Reads an etcd pod (a tree of kind Pod, from YAML or JSON) into a member; strings go to the arena.
 *
 * Flags may be --flag=value or --flag value in command and args, or a variable ETCD_FLAG.  Paths
 * become paths on the node, by volumeMounts and hostPath volumes.  node, address and image_id are
 * only set if the pod has spec.nodeName, status.hostIP and the container's imageID.
 *
 * -1 (CONFIG): no container called etcd; no --name, --data-dir or --initial-advertise-peer-urls; a
 * path that is on no hostPath; flags that the manifest does not show: a --config-file, a shell, a
 * variable.
 */
int static_pod_member(struct arena *arena, const struct tree *pod, struct member *member,
		      struct err *err);

/* Whether the pod has a container with that name. */
bool static_pod_has_container(const struct tree *pod, const char *container);

/*
 * What the container of that name is started with; nothing if the pod has none.  They borrow `pod`.
 * source: its file, for messages.
 */
struct settings static_pod_settings(struct arena *arena, const struct tree *pod, const char *name,
				    const char *source);

/* What a restore needs of an API server. */
struct apiserver {
	const char *etcd_servers;      /* --etcd-servers */
	const char *etcd_overrides;    /* --etcd-servers-overrides; NULL: not given */
	const char *advertise_address; /* --advertise-address; NULL: not given */
	const char *bind_address;      /* --bind-address; NULL: not given */
	unsigned port;                 /* --secure-port, 6443 by default */
	const char *version;           /* from the image's tag: "v1.37.2" */
	const char *ca_file;     /* --client-ca-file as a path on the node; kubeadm's ca.crt */
	const char *client_cert; /* --kubelet-client-certificate as a path on the node */
	const char *client_key;  /* --kubelet-client-key as a path on the node */
	bool by_kubeadm;
	/* the next three are also NULL if the path is not on a hostPath volume */
	const char *front_proxy_ca;    /* --requestheader-client-ca-file as a path on the node */
	const char *token_key;         /* --service-account-key-file, the last one */
	const char *encryption_config; /* --encryption-provider-config as a path on the node */
	bool encrypts;                 /* --encryption-provider-config is given */
	/* for a scratch API server (apiserver_flags.h); NULL: not given, or not on a hostPath */
	const char *etcd_ca, *etcd_cert, *etcd_key; /* --etcd-cafile, ... as paths on the node */
	const char *etcd_prefix;                    /* --etcd-prefix */
	const char *service_range;                  /* --service-cluster-ip-range */
	const char *feature_gates, *runtime_config; /* --feature-gates, --runtime-config */
};

/* Reads a kube-apiserver pod.  -1 (CONFIG): no container called kube-apiserver. */
int static_pod_apiserver(struct arena *arena, const struct tree *pod, struct apiserver *api,
			 struct err *err);

/* Whether --etcd-servers names only loopback addresses and members of the cluster. */
bool static_pod_etcd_is_local(const char *etcd_servers, const struct cluster *cluster);

/*
 * Copies a manifest to `out` and sets the annotation `key: "value"` in metadata.annotations; all
 * other bytes stay the same.  A changed annotation gives the pod a new UID, so kubelet starts it at
 * once, without the back-off of the old one.  -1 (CONFIG): the metadata is not in block style, or
 * the manifest is too long.
 */
int static_pod_annotate(const char *text, size_t len, const char *key, const char *value,
			struct buf *out, struct err *err);

/*
 * Appends etcd's manifest to `out` with --initial-cluster=MEMBERS and
 * --initial-cluster-state=existing; all other lines stay the same.  -1 (CONFIG): these flags are
 * not list items on lines of their own.
 */
int static_pod_join(const char *text, const char *members, struct buf *out, struct err *err);
