#include "snapshot/age/age_chunk.h"

#include <string.h>

static const struct crypto_aad no_aad;

void age_chunks_begin(struct age_chunks *chunks, const uint8_t file_key[AGE_FILE_KEY],
		      const uint8_t nonce[AGE_NONCE])
{
	crypto_hkdf(file_key, AGE_FILE_KEY, nonce, AGE_NONCE, "payload", 7, chunks->key);
	chunks->number = 0;
}

/* The number in 11 bytes, big-endian, of which we use 8; then 1 for the last chunk. */
static void make_nonce(uint64_t number, bool last, uint8_t out[CRYPTO_NONCE])
{
	memset(out, 0, CRYPTO_NONCE);
	for (int i = 0; i < 8; i++)
		out[10 - i] = (uint8_t)(number >> 8 * i);
	out[11] = last;
}

void age_chunk_encrypt(struct age_chunks *chunks, const void *plain, size_t len, bool last,
		       uint8_t *out)
{
	uint8_t nonce[CRYPTO_NONCE];

	make_nonce(chunks->number++, last, nonce);
	crypto_encrypt(chunks->key, nonce, no_aad, plain, len, out);
}

int age_chunk_decrypt(struct age_chunks *chunks, const void *encrypted, size_t len, bool last,
		      uint8_t *out)
{
	uint8_t nonce[CRYPTO_NONCE];

	make_nonce(chunks->number, last, nonce);
	if (crypto_decrypt(chunks->key, nonce, no_aad, encrypted, len, out))
		return -1;
	chunks->number++;
	return 0;
}
