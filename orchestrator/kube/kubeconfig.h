/*
 * kubeconfig: reads the user's kubeconfig files as kubectl does (client-go
 * tools/clientcmd/loader.go, client_config.go), and gives one server with the credentials for it.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/mem.h"
#include "kube/kube_settings.h"

#include <stdbool.h>

struct kubeconfig {
	struct arena *arena;
	const char *context, *cluster, *user; /* their names; user "": none is needed */
	const char *server;                   /* begins with https:// or http:// */
	bool tls;                             /* https */
	const char *tls_server_name; /* for the certificate check; NULL: the server's host */
	const char *proxy_url;
	bool skip_verify;
	bool oidc; /* the token is one that kubectl renews */
	/*
	 * The credential plugin (see exec_plugin.h) and the cluster's extension for it.  Both live
	 * in `files` and may be NULL.  exec_dir is the directory of the user's kubeconfig file,
	 * with a trailing slash, or "".
	 */
	const struct tree *exec, *exec_config;
	const char *exec_dir;
	struct arena *files;             /* may have secrets */
	const char *const *act_as;       /* headers, see impersonate.h; ends with NULL */
	struct buf ca, cert, key, token; /* PEM texts, and the token; empty: not given */
	struct buf password; /* "name:password" in base64, for an Authorization: Basic */
};

/* Without server and credentials, for the caller to fill in and to release. */
struct kubeconfig kubeconfig_empty(void);

/*
 * Reads the file of --kubeconfig, which must exist; without the flag the files in $KUBECONFIG, or
 * ~/.kube/config, or kubeadm's admin.conf.  -1 (CONFIG): a file or an entry is missing or wrong;
 * with CAUSE_MISSING if the user neither has nor names a kubeconfig.
 */
int kubeconfig_load(const struct kube_settings *settings, struct kubeconfig *out, struct err *err);
/* The names of all contexts in those files, as a list.  NULL: as kubeconfig_load(). */
const struct tree *kubeconfig_contexts(const struct kube_settings *settings, struct arena *arena,
				       struct err *err);
void kubeconfig_release(struct kubeconfig *config); /* wipes what is secret */
#define kubeconfig_scoped kubeconfig_release
