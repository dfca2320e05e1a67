/*
 * profile: what the user has set once for a cluster, in ~/.config/kubectl-etcd-backup/config.yaml:
 *
 *   profiles:
 *     prod:                       # a context of the kubeconfig
 *       store: s3://backups/prod
 *       identity: /root/prod.key
 */
#pragma once

#include "plugin/cli/options.h"

struct arena;

/*
 * Fills the options that neither a flag nor the environment set from the current context's profile,
 * if there is one.  Strings live in the arena.  -1: CONFIG, FILE, USAGE.
 */
int profile_apply(struct options *opts, struct arena *arena, struct err *err);
