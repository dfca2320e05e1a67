/*
 * age_wrap: encrypts ("wraps") the file key of an age file for a reader, and decrypts it: for the
 * owner of an X25519 key, or for everybody who knows a passphrase (scrypt).
 */
#pragma once

#include "snapshot/age/age_header.h"
#include "snapshot/age/age_key.h"

enum {
	AGE_WORK = 18,     /* log2 of our scrypt work factor: 256 MiB, about a second */
	AGE_WORK_MAX = 22, /* the highest that we accept: 4 GiB */
};

/* Adds the stanza for a recipient.  -1: CONFIG, a key of low order, or too many recipients. */
int age_wrap_x25519(const uint8_t recipient[AGE_KEY], const uint8_t file_key[AGE_FILE_KEY],
		    struct buf *header, struct err *err);

/* Adds the stanza for a passphrase, which must be the only stanza. */
int age_wrap_scrypt(const struct buf *passphrase, unsigned work,
		    const uint8_t file_key[AGE_FILE_KEY], struct buf *header, struct err *err);

/*
 * Finds the file key with the identities, or with the passphrase (NULL or empty: none).  Then call
 * age_header_prove(): this does not check the MAC.
 * -1: CONFIG (nothing given opens the file), CORRUPT.
 */
int age_unwrap(const struct age_header *header, const struct age_identities *identities,
	       const struct buf *passphrase, uint8_t file_key[AGE_FILE_KEY], struct err *err);
