/*
 * manifest: generates the save and drill CronJobs from cronjob.yaml and drill.yaml, and the
 * Deployment that ships the WAL from archive.yaml.
 */
#pragma once

#include "backup/save.h"
#include "kube/kube_api.h"
#include "plugin/catalog/prune.h"
#include "plugin/schedule/template.h"

#define MANIFEST_S3_CA "/s3-ca/ca.crt" /* where the pods have schedule.s3_ca */

/* A ConfigMap holds 1 MiB, and a system's bundle of CAs has some 250 KiB. */
enum { MANIFEST_TEXT_MAX = 4 * 1024 * 1024, MANIFEST_S3_CA_MAX = 1000 * 1000 };

struct schedule {
	const char *namespace, *name;
	const char *cron, *time_zone;
	const char *calendar; /* the same times for systemd; "" with --cron */
	const char *image;
	const char *secret;       /* holds the store's credentials */
	const char *s3_role;      /* the ARN of a role that the pods assume; NULL: none */
	const char *s3_ca;        /* PEM text for a ConfigMap; NULL: none */
	const char *drill_cron;   /* NULL: no drill */
	const char *drill_secret; /* holds the decryption key, as "identity" */
	const char *push_metrics;
	bool ships_wal; /* --archive */
	const struct save_settings *save;
	const struct prune_settings *prune;
	struct template_value keep, s3; /* those flags as they were given: "--keep-last=7" */
};

/*
 * Appends the YAML manifest to `out`, based on the pods of etcd and the API servers, and their
 * nodes.  -1: USAGE (flags that `save` would reject), UNSAFE (no encryption key; for a drill,
 * Kubernetes is too old or etcd has no pods), KUBE, CONFIG (no mounts fit all nodes).
 */
int manifest_write(const struct discover_settings *settings, const struct schedule *schedule,
		   struct kube *kube, struct buf *out, struct err *err);
