/* age_encrypt: a stage that encrypts its input as an age file (age-encryption.org/v1). */
#pragma once

#include "snapshot/age/age_key.h"
#include "snapshot/stream.h"

/*
 * Encrypts for recipients, each of whom can read the file, or with a passphrase, which takes about
 * a second and 256 MiB.  Neither may be empty.  `next` is borrowed, and gets nothing before the
 * first write or the end.  NULL: CONFIG.
 */
struct sink *age_encrypt_new(const struct age_recipients *recipients, struct sink *next,
			     struct err *err);
struct sink *age_encrypt_new_passphrase(const struct buf *passphrase, struct sink *next,
					struct err *err);
