/*
 * digest: MD5, SHA-1, SHA-256, HMAC and random bytes (OpenSSL).  MD5 and SHA-1 only where others
 * use them: S3 for Content-MD5, etcd for its ids, OpenSSH for hashed host names.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum { MD5_SIZE = 16, SHA1_SIZE = 20, SHA256_SIZE = 32, SHA256_TEXT = 65 };

/* -1: the local machine does not allow MD5 (FIPS mode). */
int digest_md5(const void *data, size_t len, uint8_t out[MD5_SIZE]);
void digest_sha1(const void *data, size_t len, uint8_t out[SHA1_SIZE]);
void digest_sha256(const void *data, size_t len, uint8_t out[SHA256_SIZE]);
void digest_sha256_hex(const void *data, size_t len, char out[SHA256_TEXT]);

void hmac_sha1(const void *key, size_t key_len, const void *data, size_t len,
	       uint8_t out[SHA1_SIZE]);
void hmac_sha256(const void *key, size_t key_len, const void *data, size_t len,
		 uint8_t out[SHA256_SIZE]);

/*
 * An incremental SHA-256. digest_end() writes the result and frees the digest; digest_free()
 * discards it, and accepts NULL.
 */
struct digest;
struct digest *digest_sha256_begin(void);
struct digest *digest_copy(const struct digest *digest); /* with what was added so far */
void digest_add(struct digest *digest, const void *data, size_t len);
void digest_end(struct digest *digest, uint8_t out[SHA256_SIZE]);
void digest_free(struct digest *digest);

/* Lower-case hex with a NUL: out has 2 * len + 1 bytes. */
void digest_hex(const uint8_t *data, size_t len, char *out);

/* Random bytes for keys, from the kernel. */
void random_bytes(void *out, size_t len);
