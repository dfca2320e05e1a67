/*
 * impersonate: the headers that ask the API server to let the user act as another one, from the
 * kubeconfig and from --as, --as-group and --as-uid.
 */
#pragma once

#include "base/err.h"
#include "base/tree.h"
#include "kube/kube_settings.h"

/*
 * Sets *out to a NULL-terminated list such as "Impersonate-User: admin", in the arena.  `user` is
 * the kubeconfig's user entry, or NULL; flags override it.  -1: CONFIG.
 */
int impersonate_headers(struct arena *arena, const struct tree *user,
			const struct kube_settings *settings, const char *const **out,
			struct err *err);
