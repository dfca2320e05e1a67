/*
 * copy_wal: copies the archived WAL that goes on from a snapshot to another store, unchanged.  It
 * needs no key.
 */
#pragma once

#include "pitr/wal_archive.h"

/*
 * Copies the segments of base's chain from that snapshot on, unless `to` has them, after checking
 * their hashes and signatures.  Returns how many it has copied.  If nobody has shipped this WAL to
 * `to`, it records there that none is expected (wal_state.h).
 *
 * -1: CORRUPT (one is missing or damaged; those before it are copied), UNSAFE (one is not
 * encrypted, and `must_be_encrypted` is set), or a store's error.
 */
ssize_t copy_wal(const struct wal_archive *from, const struct metadata *base, struct store *to,
		 bool must_be_encrypted, struct err *err);
