/*
 * manifest: generates the save and drill CronJobs from cronjob.yaml and drill.yaml.
 */
#pragma once

#include "kube/kube_api.h"
#include "plugin/commands/options.h"

struct schedule {
	const char *namespace, *name;
	const char *cron;
	const char *image;
	const char *secret;       /* holds the store's credentials */
	const char *drill_cron;   /* NULL: no drill */
	const char *drill_secret; /* holds the decryption key, as "identity" */
};

/*
 * Appends the YAML manifest to `out`, based on the etcd pods and their nodes in the Kubernetes API.
 * -1: USAGE (flags that `save` would reject), UNSAFE (no encryption key, or Kubernetes is too old
 * for a drill), KUBE, CONFIG.
 */
int manifest_write(const struct options *opts, const struct schedule *schedule, struct kube *kube,
		   struct buf *out, struct err *err);
