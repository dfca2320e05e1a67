/*
 * saved_files: the control plane's files in a store, for a cluster that has lost some of its own.
 * Whoever may write to the store can add files, and these name what runs as root.  So they count
 * only if they have the key of the cluster's CA; or, if that is external, are signed under its etcd
 * CA.
 */
#pragma once

#include "pki/pki_archive.h"
#include "pki/survey.h"

/* The caller sets the first part, which is borrowed, and always releases it. */
struct saved_files {
	const struct snapshot_settings *settings;
	const struct known_cluster *known; /* may be NULL */
	const struct discovery *d;
	const struct file_facts *facts; /* set it after saved_files_open() */

	struct store *store; /* NULL: none was given, or see `error` */
	struct catalog catalog;
	struct err error;               /* why the store is of no use */
	unsigned failures;              /* archives that were of no use */
	struct saved_archive *archives; /* by entry of the catalog */
};

/* Reads the catalog.  A failure only sets `error`: another node may have all that is needed. */
void saved_files_open(struct saved_files *saved);
void saved_files_release(struct saved_files *saved);
#define saved_files_scoped saved_files_release

/*
 * The newest files that repair a fault of the host with that index and address (may be NULL), as
 * repair_sources.stored has it.  NULL: UNSAFE, or as pki_archive_load().
 */
const struct pki_host *saved_files_find(struct saved_files *saved, size_t host, const char *address,
					const struct file_fault *fault, const char **shown,
					struct err *err);

/* kubeadm's ClusterConfiguration from the newest files that have it.  NULL: as above. */
const char *saved_files_kubeadm_config(struct saved_files *saved, struct err *err);
