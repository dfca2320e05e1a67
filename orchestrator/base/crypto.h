/*
 * crypto: X25519, HKDF-SHA256, ChaCha20-Poly1305 and scrypt (OpenSSL).
 * Call crypto_ready() first. After that, void functions fail only when out of memory, and abort.
 */
#pragma once

#include "base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { CRYPTO_KEY = 32, CRYPTO_NONCE = 12, CRYPTO_TAG = 16 };

/* -1 (CONFIG) when OpenSSL lacks one of the above, as in FIPS mode. */
int crypto_ready(struct err *err);

/* The public key that belongs to a secret key.  Any 32 random bytes are a secret key. */
void crypto_x25519_public(const uint8_t secret[CRYPTO_KEY], uint8_t out[CRYPTO_KEY]);

/* The secret that two key pairs share.  -1: the peer's key is of low order. */
int crypto_x25519_shared(const uint8_t secret[CRYPTO_KEY], const uint8_t peer[CRYPTO_KEY],
			 uint8_t out[CRYPTO_KEY]);

/* HKDF-SHA256 (extract, then expand to 32 bytes); salt_len 0 is no salt. */
void crypto_hkdf(const void *key, size_t key_len, const void *salt, size_t salt_len,
		 const void *info, size_t info_len, uint8_t out[CRYPTO_KEY]);

/* Additional data that is authenticated but not encrypted; {NULL, 0}: none. */
struct crypto_aad {
	const void *data;
	size_t len;
};

/* ChaCha20-Poly1305: out has len + CRYPTO_TAG bytes. */
void crypto_encrypt(const uint8_t key[CRYPTO_KEY], const uint8_t nonce[CRYPTO_NONCE],
		    struct crypto_aad aad, const void *plain, size_t len, uint8_t *out);

/*
 * Decrypts what crypto_encrypt() has made.  out has len - CRYPTO_TAG bytes, and must not be the
 * input.  -1 when it was made with another key, nonce or aad, or was changed; out is then wiped.
 */
int crypto_decrypt(const uint8_t key[CRYPTO_KEY], const uint8_t nonce[CRYPTO_NONCE],
		   struct crypto_aad aad, const void *encrypted, size_t len, uint8_t *out);

/*
 * scrypt with N = 2^log_n, r = 8, p = 1, which needs 2^log_n KiB.
 * -1: log_n is not 1 to 30, or out of memory.
 */
int crypto_scrypt(const void *passphrase, size_t passphrase_len, const void *salt, size_t salt_len,
		  unsigned log_n, uint8_t out[CRYPTO_KEY]);

/* Compares two secrets in constant time. */
bool crypto_equal(const void *a, const void *b, size_t len);
