/*
 * keys: what decrypts snapshots and WAL segments.  A command has one set of keys, and reads its
 * files only once, because they may be pipes.
 */
#pragma once

#include "base/text.h"
#include "snapshot/age/age_key.h"

struct snapshot_keys {
	struct texts identity_files; /* --identity */
	const char *passphrase_file; /* NULL: none */

	/* Set by snapshot_keys_read().  Both are empty if no key was given. */
	struct age_identities identities;
	struct buf passphrase;
	bool is_read;
};

/* Reads the files, unless an earlier call has.  Not thread-safe.  -1: FILE, CONFIG. */
int snapshot_keys_read(struct snapshot_keys *keys, struct err *err);

/* Wipes what was read. */
void snapshot_keys_release(struct snapshot_keys *keys);
