/*
 * age_chunk: the payload of an age file, encrypted in chunks of 64 KiB. Each nonce holds the
 * chunk's number and a flag that marks the last chunk.
 */
#pragma once

#include "base/crypto.h"
#include "snapshot/age/age_header.h"

enum {
	AGE_CHUNK = 64 * 1024,                  /* plain bytes of every chunk but the last */
	AGE_ENCRYPTED = AGE_CHUNK + CRYPTO_TAG, /* the same, encrypted */
	AGE_NONCE = 16,                         /* bytes in front of the payload */
};

/* The payload's key, and the number of the next chunk.  The owner wipes it. */
struct age_chunks {
	uint8_t key[CRYPTO_KEY];
	uint64_t number;
};

void age_chunks_begin(struct age_chunks *chunks, const uint8_t file_key[AGE_FILE_KEY],
		      const uint8_t nonce[AGE_NONCE]);

/* Encrypts the next chunk: out has len + CRYPTO_TAG bytes. */
void age_chunk_encrypt(struct age_chunks *chunks, const void *plain, size_t len, bool last,
		       uint8_t *out);

/*
 * Decrypts the next chunk into len - CRYPTO_TAG bytes. -1 if it is damaged or out of order; out is
 * then wiped, and the chunk number does not advance.
 */
int age_chunk_decrypt(struct age_chunks *chunks, const void *encrypted, size_t len, bool last,
		      uint8_t *out);
