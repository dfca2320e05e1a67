/*
 * apiserver_flags: the flags of a scratch kube-apiserver over a scratch etcd.  It runs on the node
 * of a real one, and uses its encryption configuration and feature gates to read the data.
 */
#pragma once

#include "kube/static_pod.h"

enum { APISERVER_FLAGS_MAX = 40 };

struct apiserver_scratch {
	const char *etcd_url;
	const char *directory; /* on the node: holds the files below; must be writable */
	unsigned port;
};

/*
 * Files in the directory: a CA, a certificate for server and client, its key, and the authorization
 * policy.
 */
#define APISERVER_CA "ca.crt"
#define APISERVER_CERT "drill.crt"
#define APISERVER_KEY "drill.key"
#define APISERVER_POLICY "policy.jsonl"

/* The user in the certificate. */
#define APISERVER_USER "etcd-backup"

/*
 * Writes the flags and a NULL to `out`; returns their number.  Strings live in the arena.  The API
 * server listens on 127.0.0.1, accepts only certificates of the CA above, and is read-only: the
 * cluster's roles, tokens and administrator certificates do not work.  It calls no webhooks and
 * announces itself nowhere.  0 (CONFIG): the real API server's manifest lacks its certificate for
 * etcd, or its encryption configuration is not on a hostPath volume.
 */
size_t apiserver_flags(struct arena *arena, const struct apiserver *api,
		       const struct apiserver_scratch *scratch,
		       const char *out[APISERVER_FLAGS_MAX], struct err *err);

/* The text of the policy file: APISERVER_USER may read everything. */
extern const char apiserver_policy[];
