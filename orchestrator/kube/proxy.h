/*
 * proxy: chooses the proxy for the API server as kubectl does.  curl would read the environment in
 * a different order, and would use a proxy even for localhost.
 */
#pragma once

#include "kube/kubeconfig.h"

/* For struct http_request; "": none.  Lives in the arena, the kubeconfig or the environment. */
const char *proxy_find(struct arena *arena, const struct kubeconfig *config);

/* Whether a NO_PROXY list has the server: "10.0.0.0/8,.corp,api.example:6443". */
bool proxy_is_excepted(const char *list, const char *server);
