/*
 * signers: which snapshots of a store count, by who has signed them.  Anybody who may write to the
 * store can add one that is not signed, or that is signed under a CA of their own.
 */
#pragma once

#include "store/catalog.h"

/*
 * Whether the metadata is signed under one of `cas` (see certificate_fingerprints).  NULL: any CA.
 */
bool signers_trust(const struct metadata *metadata, const char *cas);

/*
 * Sets the state CATALOG_UNTRUSTED on complete snapshots that are signed under a CA other than
 * `cas`, and on unsigned ones unless they are older than all that are signed under `cas`.  With
 * `spare_older`, those of another CA are spared if they are that old, too: the CA was replaced.
 */
void signers_distrust(struct catalog *catalog, const char *cas, bool spare_older);
