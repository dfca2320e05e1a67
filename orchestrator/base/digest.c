#include "base/digest.h"

#include <limits.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <stdbool.h>
#include <stdlib.h>

/* OpenSSL fails here only when out of memory, or if it was built without the algorithm. */
static void abort_unless(bool worked)
{
	if (!worked)
		abort();
}

int digest_md5(const void *data, size_t len, uint8_t out[MD5_SIZE])
{
	return EVP_Digest(data, len, out, NULL, EVP_md5(), NULL) ? 0 : -1;
}

void digest_sha1(const void *data, size_t len, uint8_t out[SHA1_SIZE])
{
	abort_unless(EVP_Digest(data, len, out, NULL, EVP_sha1(), NULL));
}

void digest_sha256(const void *data, size_t len, uint8_t out[SHA256_SIZE])
{
	abort_unless(EVP_Digest(data, len, out, NULL, EVP_sha256(), NULL));
}

void digest_sha256_hex(const void *data, size_t len, char out[SHA256_TEXT])
{
	uint8_t sum[SHA256_SIZE];

	digest_sha256(data, len, sum);
	digest_hex(sum, sizeof(sum), out);
}

void hmac_sha1(const void *key, size_t key_len, const void *data, size_t len,
	       uint8_t out[SHA1_SIZE])
{
	abort_unless(key_len <= INT_MAX &&
		     HMAC(EVP_sha1(), key, (int)key_len, data, len, out, NULL));
}

void hmac_sha256(const void *key, size_t key_len, const void *data, size_t len,
		 uint8_t out[SHA256_SIZE])
{
	abort_unless(key_len <= INT_MAX &&
		     HMAC(EVP_sha256(), key, (int)key_len, data, len, out, NULL));
}

/* A `struct digest` is OpenSSL's context, under a name that needs none of its headers. */
struct digest *digest_sha256_begin(void)
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();

	abort_unless(ctx && EVP_DigestInit_ex(ctx, EVP_sha256(), NULL));
	return (struct digest *)ctx;
}

struct digest *digest_copy(const struct digest *digest)
{
	struct digest *copy = digest_sha256_begin();

	abort_unless(EVP_MD_CTX_copy_ex((EVP_MD_CTX *)copy, (const EVP_MD_CTX *)digest));
	return copy;
}

void digest_add(struct digest *digest, const void *data, size_t len)
{
	abort_unless(EVP_DigestUpdate((EVP_MD_CTX *)digest, data, len));
}

void digest_end(struct digest *digest, uint8_t out[SHA256_SIZE])
{
	abort_unless(EVP_DigestFinal_ex((EVP_MD_CTX *)digest, out, NULL));
	digest_free(digest);
}

void digest_free(struct digest *digest)
{
	EVP_MD_CTX_free((EVP_MD_CTX *)digest);
}

void digest_hex(const uint8_t *data, size_t len, char *out)
{
	static const char digits[] = "0123456789abcdef";

	for (size_t i = 0; i < len; i++) {
		out[2 * i] = digits[data[i] >> 4];
		out[2 * i + 1] = digits[data[i] & 15];
	}
	out[2 * len] = '\0';
}

void random_bytes(void *out, size_t len)
{
	abort_unless(len <= INT_MAX && RAND_bytes(out, (int)len) == 1);
}
