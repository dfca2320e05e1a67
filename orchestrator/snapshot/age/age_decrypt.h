/*
 * age_decrypt: a stage that decrypts an age file (age-encryption.org/v1, binary or armored). Each
 * chunk is authenticated before it is passed on, but the file is known to be complete only when
 * `end` returns 0.
 */
#pragma once

#include "snapshot/age/age_key.h"
#include "snapshot/stream.h"

/*
 * Decrypts with any of the identities or with the passphrase; either may be NULL or empty. Both are
 * copied, and the copies wiped once the header is read. `next` is borrowed.
 * NULL: CONFIG (see crypto_ready). The stage fails with CORRUPT if the file is damaged, truncated,
 * reordered or has trailing data, and with CONFIG if no key matches.
 */
struct sink *age_decrypt_new(const struct age_identities *identities, const struct buf *passphrase,
			     struct sink *next, struct err *err);
