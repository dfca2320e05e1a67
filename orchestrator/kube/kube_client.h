/*
 * kube_client: the client of the Kubernetes API.  It is opened from the user's kubeconfig or
 * through a node, and sends requests.  kube_api.h reads the answers.
 */
#pragma once

#include "base/http.h"
#include "kube/kubeconfig.h"
#include "kube/static_pod.h"
#include "node/node.h"

struct kube {
	struct kubeconfig config; /* through a node: only server and certificates */
	struct node *node;        /* borrowed; its tunnel carries the requests.  NULL: none */
	/* Without a node: requests end (CANCELLED) when this is readable; -1: never.  Borrowed. */
	int cancel_fd;
	bool logged_in; /* by a credential plugin */
};

/* Reads the kubeconfig; sends nothing yet.  NULL: CONFIG. */
struct kube *kube_new(const struct kube_settings *settings, struct err *err);

/*
 * For the API server of a node.  Reads the CA and the kubelet client certificate that the manifest
 * names; sends nothing yet.  Uses `address`, the node's, if the manifest has no
 * --advertise-address.  NULL: CONFIG, or as node_read.
 */
struct kube *kube_through_node(struct node *node, const struct apiserver *api, const char *address,
			       uint64_t deadline, struct err *err);

/*
 * From now on a client through a node is the user of a kubeconfig on that node, which must hold
 * certificate and key itself, as kubeadm's do.  -1: CONFIG, or as node_read; the client is then
 * anonymous.
 */
int kube_login_on_node(struct kube *kube, const char *kubeconfig, uint64_t deadline,
		       struct err *err);

void kube_free(struct kube *kube); /* wipes what is secret; NULL is allowed */
void kube_scoped(struct kube **kube);

struct kube_request {
	const char *method;      /* NULL: "GET" */
	const char *type, *body; /* "application/json", and such a text; NULL: no body */
	const char *accept;      /* NULL: "application/json" */
	bool as_self;            /* without impersonation */
	size_t body_len;         /* 0: the body is a string */
};

/*
 * Sends one request, once.  `request` NULL: a plain GET.  Result and answer as in http_do, or as
 * node_tunnel.  The body has 32 MiB at most, and is wiped when the answer is released.
 */
int kube_do(struct kube *kube, const char *path, const struct kube_request *request,
	    uint64_t deadline, struct http_answer *answer, struct err *err);
