/*
 * verify_pki: verifies the control plane's files, which `save` stores with a snapshot.
 */
#pragma once

#include "store/open_snapshot.h"
#include "store/verify.h"

/*
 * Adds a check to v: the archive matches the metadata's size and SHA-256, decrypts, has files of
 * every member whose host was read, and passes pki_archive_check.  Without a key it checks only
 * size and SHA-256, and says so.  Does nothing if the metadata has no archive.  -1: CORRUPT (also
 * if the archive is missing), CONFIG (no key matches), or the store's error.
 */
int verify_pki(struct verification *v, struct store *store, const struct metadata *metadata,
	       const struct snapshot_keys *keys, struct err *err);

/* As verify_pki, for a save, which needs no list of checks. */
int verify_stored_pki(struct store *store, const struct metadata *metadata,
		      const struct snapshot_keys *keys, struct err *err);
