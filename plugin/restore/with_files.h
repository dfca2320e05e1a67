/*
 * with_files: for restore --with-files, which goes back to before an upgrade: every host gets the
 * four manifests that were saved with the snapshot.  Certificates and keys stay as they are.
 */
#pragma once

#include "plugin/restore/plan.h"

/*
 * Puts the manifests into the plan, unless that is done; `base` is the snapshot that they belong
 * to.  From then on the discovery has their images and versions, so that all checks, the replay and
 * the restore tool are those of that time.  -1: as pki_archive_open(); UNSAFE, they do not fit the
 * hosts.
 */
int with_files_use(const struct snapshot_settings *settings, const struct snapshot *base,
		   struct plan *plan, struct discovery *d, struct err *err);

/*
 * For a rollback: gives the discovery the images and versions of the manifests that `run` has kept.
 * -1: CONFIG, or as node_read().
 */
int with_files_assume_kept(const char *run, struct discovery *d, struct err *err);

/*
 * Pulls their images where needed, and warns of a kubelet that is too new.  -1: UNSAFE, or as
 * node_run.
 */
int with_files_check(const struct plan *plan, struct discovery *d, struct err *err);
