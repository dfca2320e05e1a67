/*
 * static_pod_check: whether we can read a container's flags from its manifest.  A shell, a variable
 * or another object could change them: then the checks fail with CONFIG.  For static_pod.c.
 */
#pragma once

#include "base/err.h"
#include "base/tree.h"

/* Fails if a shell starts the container's program. */
int static_pod_check_program(const struct tree *container, struct err *err);

/* As above, and fails if a flag or ETCD_ variable gets its value from outside the manifest. */
int static_pod_check_etcd(const struct tree *container, struct err *err);

/* Fails if the value contains "$(VARIABLE)".  NULL is allowed. */
int static_pod_check_value(const char *value, struct err *err);
