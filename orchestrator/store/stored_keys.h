/*
 * stored_keys: which of a store's snapshots has the control plane's files for another one.  They
 * count for later snapshots of the cluster as long as the fingerprints of its keys stay the same.
 */
#pragma once

#include "store/catalog.h"

/* The first fingerprint that both know, and that differs; METADATA_FINGERPRINTS: there is none. */
enum metadata_fingerprint stored_keys_differ(const char *const a[], const char *const b[]);

/*
 * The newest complete snapshot whose files count for the one with that metadata, which may be
 * itself.  If that is signed, the other must be signed under the same CA.  `after` is NULL, or an
 * earlier result to get the next best.  NULL: there is none.
 */
const struct catalog_entry *stored_keys_find(const struct catalog *catalog,
					     const struct metadata *metadata,
					     const struct catalog_entry *after);

/*
 * The newest complete snapshot of that metadata's cluster whose files have the encryption key of
 * that name (kube/key_names.h).  Failing that, the newest whose files may have it, because their
 * metadata does not say.  NULL: there is none.
 */
const struct catalog_entry *stored_keys_find_named(const struct catalog *catalog,
						   const struct metadata *metadata,
						   const char *name);
