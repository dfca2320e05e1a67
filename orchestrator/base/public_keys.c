#include "base/public_keys.h"

#include "base/base64.h"
#include "base/digest.h"
#include "base/tree.h"

#include <openssl/err.h>
#include <openssl/pem.h>

/* NULL: that block of PEM has no key. */
static EVP_PKEY *read_key(const char *kind, const unsigned char *der, long len)
{
	if (strstr(kind, "PRIVATE KEY"))
		return d2i_AutoPrivateKey(NULL, &der, len);
	if (strcmp(kind, PEM_STRING_PUBLIC) == 0)
		return d2i_PUBKEY(NULL, &der, len);
	if (strcmp(kind, PEM_STRING_RSA_PUBLIC) == 0)
		return d2i_PublicKey(EVP_PKEY_RSA, NULL, &der, len);
	X509 *cert = d2i_X509(NULL, &der, len);
	EVP_PKEY *key = cert ? X509_get_pubkey(cert) : NULL;
	X509_free(cert);
	return key;
}

const char *public_keys_of(struct arena *arena, const char *pem)
{
	BIO *bio = pem ? BIO_new_mem_buf(pem, -1) : NULL;
	const char *all = NULL;
	char *kind, *header, hash[SHA256_TEXT];
	unsigned char *der;
	long len;

	while (bio && PEM_read_bio_ex(bio, &kind, &header, &der, &len,
				      PEM_FLAG_SECURE | PEM_FLAG_EAY_COMPATIBLE)) {
		EVP_PKEY *key = read_key(kind, der, len);
		unsigned char *public = NULL;
		const int size = key ? i2d_PUBKEY(key, &public) : 0;
		if (size > 0) {
			digest_sha256_hex(public, (size_t)size, hash);
			all = arena_join_list(arena, all, " ", arena_strdup(arena, hash));
		}
		OPENSSL_free(public);
		EVP_PKEY_free(key);
		OPENSSL_secure_free(kind);
		OPENSSL_secure_free(header);
		OPENSSL_secure_clear_free(der, (size_t)len);
	}
	BIO_free(bio);
	ERR_clear_error();
	return all;
}

const char *public_keys_of_jwks(struct arena *arena, const struct tree *jwks)
{
	const char *all = NULL;

	for (const struct tree *key = tree_first(jwks, "keys"); key; key = key->next) {
		scoped(buf) struct buf bytes = BUF_INIT(SHA256_TEXT);
		char *id = arena_strdup(arena, tree_string(key, "kid")), hash[SHA256_TEXT];
		if (!id)
			continue;
		for (char *at = strpbrk(id, "-_"); at; at = strpbrk(at, "-_"))
			*at = *at == '-' ? '+' : '/';
		if (base64_decode(id, strlen(id), &bytes) || bytes.len != SHA256_TEXT / 2)
			continue;
		digest_hex((const uint8_t *)bytes.data, bytes.len, hash);
		all = arena_join_list(arena, all, " ", arena_strdup(arena, hash));
	}
	return all;
}
