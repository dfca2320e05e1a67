/*
 * kubeadm_config: the cluster's own ClusterConfiguration, without the API.  Without it kubeadm
 * would silently use its defaults: other names in a certificate, another type of key, another
 * lifetime.
 */
#pragma once

#include "cluster/discover.h"

/*
 * Its YAML, in d's arena: from a member that answers, or else from a member's database file, which
 * is copied whole; `data_dir` is tried if no manifest leads to one.  NULL: the error of the last
 * attempt.  Not for a worker.
 */
const char *kubeadm_config_read(const struct discovery *d, const char *data_dir, struct err *err);
