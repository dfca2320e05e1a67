/*
 * verify_wal: reads the archived WAL that goes on from a snapshot, as a restore would, but replays
 * nothing.
 */
#pragma once

#include "store/verify.h"

/*
 * Adds the check "WAL" to v.  -1: CORRUPT (a segment is missing, changed or not signed), STORE
 * (also if no WAL goes on from `base`), CONFIG (no key fits).
 */
int verify_wal(struct verification *v, struct store *store, const struct metadata *base,
	       const struct snapshot_keys *keys, struct err *err);
