/*
 * apiserver: requests to the kube-apiserver of a node, through a tunnel to that node.
 */
#pragma once

#include "base/err.h"
#include "base/http.h"
#include "kube/static_pod.h"
#include "node/node.h"

/* A connection to an API server: its node and the certificates, in memory. */
struct apiserver_client;

/*
 * Reads the CA and the kubelet client certificate that the manifest names.  Uses `address`, the
 * node's, if the manifest has no --advertise-address.  Sends nothing to the API server.  NULL:
 * CONFIG, REMOTE.
 */
struct apiserver_client *apiserver_client_new(struct node *node, const struct apiserver *api,
					      const char *address, uint64_t deadline,
					      struct err *err);
/*
 * From now on the client is the user of a kubeconfig on the node, which must hold certificate and
 * key itself, as kubeadm's do.  -1: CONFIG, or as node_read; the client is then anonymous.
 */
int apiserver_client_login(struct apiserver_client *client, const char *kubeconfig,
			   uint64_t deadline, struct err *err);

void apiserver_client_free(struct apiserver_client *client); /* wipes the key; NULL is allowed */
void apiserver_client_scoped(struct apiserver_client **client);

/* GET a path such as "/readyz".  Result and answer as in http_do. */
int apiserver_get(struct apiserver_client *client, const char *path, uint64_t deadline,
		  struct http_answer *answer, struct err *err);

/* The same for a path that lists objects; the API server sends only their metadata. */
int apiserver_list(struct apiserver_client *client, const char *path, uint64_t deadline,
		   struct http_answer *answer, struct err *err);

/* POSTs an object in JSON.  Result and answer as in http_do. */
int apiserver_post(struct apiserver_client *client, const char *path, const char *object,
		   uint64_t deadline, struct http_answer *answer, struct err *err);
