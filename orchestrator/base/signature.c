#include "base/signature.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509_vfy.h>
#include <pthread.h>
#include <stdlib.h>

/* As the password, it keeps OpenSSL from prompting on the terminal. */
static char no_password[] = "";

/* All that one operation holds of OpenSSL. */
struct held {
	STACK_OF(X509) * certs, *cas, *chain;
	EVP_PKEY *key;
	EVP_MD_CTX *md;
	BIO *bio;
};

static void held_scoped(struct held *held)
{
	sk_X509_pop_free(held->certs, X509_free);
	sk_X509_pop_free(held->cas, X509_free);
	sk_X509_pop_free(held->chain, X509_free);
	EVP_PKEY_free(held->key);
	EVP_MD_CTX_free(held->md);
	BIO_free(held->bio);
	ERR_clear_error();
}

static STACK_OF(X509) * read_certificates(const char *pem)
{
	STACK_OF(X509) *certs = sk_X509_new_null();
	BIO *bio = BIO_new_mem_buf(pem, -1);
	X509 *cert;

	while (bio && (cert = PEM_read_bio_X509(bio, NULL, NULL, no_password)))
		if (!sk_X509_push(certs, cert))
			X509_free(cert);
	BIO_free(bio);
	return certs;
}

/* Sets held->chain: from the first of held->certs to one of held->cas, which need not be a root. */
static bool find_chain(struct held *held)
{
	X509_STORE_CTX *ctx = X509_STORE_CTX_new();
	X509 *first = sk_X509_value(held->certs, 0);

	if (ctx && first && X509_STORE_CTX_init(ctx, NULL, first, held->certs)) {
		X509_STORE_CTX_set0_trusted_stack(ctx, held->cas);
		X509_STORE_CTX_set_flags(ctx,
					 X509_V_FLAG_NO_CHECK_TIME | X509_V_FLAG_PARTIAL_CHAIN);
		if (X509_verify_cert(ctx) == 1)
			held->chain = X509_STORE_CTX_get1_chain(ctx);
	}
	X509_STORE_CTX_free(ctx);
	return held->chain != NULL;
}

static const EVP_MD *digest_for(const EVP_PKEY *key)
{
	return EVP_PKEY_is_a(key, "ED25519") ? NULL : EVP_sha256();
}

static int fingerprint(const X509 *cert, char out[SHA256_TEXT])
{
	uint8_t sum[SHA256_SIZE];

	if (!X509_digest(cert, EVP_sha256(), sum, NULL))
		return -1;
	digest_hex(sum, sizeof(sum), out);
	return 0;
}

int signature_chain(const struct certificate *by, struct buf *out, struct err *err)
{
	scoped(held) struct held held = { .certs = read_certificates(buf_str(&by->cert)),
					  .cas = read_certificates(buf_str(&by->ca)),
					  .bio = BIO_new(BIO_s_mem()) };
	bool done = held.bio && find_chain(&held);
	char *pem;

	for (int i = 0; done && i < sk_X509_num(held.chain); i++)
		done = PEM_write_bio_X509(held.bio, sk_X509_value(held.chain, i));
	long len = done ? BIO_get_mem_data(held.bio, &pem) : 0;
	if (len <= 0 || buf_add(out, pem, (size_t)len))
		return err_set(err, ERR_CONFIG, "the certificate was not issued by the CA");
	return 0;
}

int signature_issuer(const char *cert, const char *cas, char out[SHA256_TEXT])
{
	scoped(held) struct held held = { .certs = read_certificates(cert),
					  .cas = read_certificates(cas) };

	if (!find_chain(&held))
		return -1;
	return fingerprint(sk_X509_value(held.chain, sk_X509_num(held.chain) - 1), out);
}

int signature_make(const struct certificate *by, const struct buf *data, struct buf *out,
		   struct err *err)
{
	scoped(held) struct held held = { .certs = read_certificates(buf_str(&by->cert)),
					  .md = EVP_MD_CTX_new(),
					  .bio = BIO_new_mem_buf(buf_str(&by->key), -1) };
	const X509 *cert = sk_X509_value(held.certs, 0);
	uint8_t signature[SIGNATURE_MAX];
	size_t len = sizeof(signature);

	held.key = held.bio ? PEM_read_bio_PrivateKey(held.bio, NULL, NULL, no_password) : NULL;
	if (!held.key || !cert || X509_check_private_key(cert, held.key) != 1)
		return err_set(err, ERR_CONFIG, "the key is not that of the certificate");
	if (!held.md ||
	    EVP_DigestSignInit(held.md, NULL, digest_for(held.key), NULL, held.key) != 1 ||
	    EVP_DigestSign(held.md, signature, &len, (const uint8_t *)buf_str(data), data->len) !=
		    1 ||
	    buf_add(out, signature, len))
		return err_set(err, ERR_CONFIG, "OpenSSL cannot sign with this kind of key");
	return 0;
}

/* A chain whose first certificate leads to its last. */
struct checked_chain {
	char *pem;
	EVP_PKEY *key;
	char name[128], ca[SHA256_TEXT];
};

static int check_chain(const char *pem, struct checked_chain *out)
{
	scoped(held) struct held held = { .certs = read_certificates(pem),
					  .cas = sk_X509_new_null() };
	X509 *cert = sk_X509_value(held.certs, 0);
	X509 *ca = sk_X509_value(held.certs, sk_X509_num(held.certs) - 1);
	struct checked_chain chain = { .key = cert ? X509_get0_pubkey(cert) : NULL };

	if (!chain.key || !X509_add_cert(held.cas, ca, X509_ADD_FLAG_UP_REF) ||
	    !find_chain(&held) || fingerprint(ca, chain.ca) ||
	    !X509_NAME_oneline(X509_get_subject_name(cert), chain.name, sizeof(chain.name)) ||
	    !EVP_PKEY_up_ref(chain.key))
		return -1;
	chain.pem = mem_strdup(pem);
	free(out->pem);
	EVP_PKEY_free(out->key);
	*out = chain;
	return 0;
}

static bool is_signed_by(EVP_PKEY *key, const struct buf *data, const struct buf *signature)
{
	scoped(held) struct held held = { .md = EVP_MD_CTX_new() };

	return held.md && EVP_DigestVerifyInit(held.md, NULL, digest_for(key), NULL, key) == 1 &&
	       EVP_DigestVerify(held.md, (const uint8_t *)buf_str(signature), signature->len,
				(const uint8_t *)buf_str(data), data->len) == 1;
}

int signature_check(const char *chain, const struct buf *data, const struct buf *signature,
		    struct arena *arena, struct signer *out)
{
	/* Parsing a chain takes far longer than a check, and many segments share one chain. */
	static struct checked_chain last;
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

	pthread_mutex_lock(&lock);
	const bool is_good =
		((last.pem && !strcmp(last.pem, chain)) || !check_chain(chain, &last)) &&
		is_signed_by(last.key, data, signature);
	if (is_good)
		*out = (struct signer){ arena_strdup(arena, last.name),
					arena_strdup(arena, last.ca) };
	pthread_mutex_unlock(&lock);
	return is_good ? 0 : -1;
}

static bool key_signs_for(EVP_PKEY *key, const X509 *cert, EVP_MD_CTX *md)
{
	static const uint8_t data[] = "any text";
	EVP_PKEY *public = X509_get0_pubkey(cert);
	uint8_t signature[SIGNATURE_MAX];
	size_t len = sizeof(signature);

	return public && EVP_PKEY_eq(public, key) == 1 && EVP_MD_CTX_reset(md) &&
	       EVP_DigestSignInit(md, NULL, digest_for(key), NULL, key) == 1 &&
	       EVP_DigestSign(md, signature, &len, data, sizeof(data)) == 1 &&
	       EVP_MD_CTX_reset(md) &&
	       EVP_DigestVerifyInit(md, NULL, digest_for(public), NULL, public) == 1 &&
	       EVP_DigestVerify(md, signature, len, data, sizeof(data)) == 1;
}

int signature_key_owner(const char *bundle, const char *key, char out[SHA256_TEXT])
{
	scoped(held) struct held held = { .certs = read_certificates(bundle),
					  .md = EVP_MD_CTX_new(),
					  .bio = BIO_new_mem_buf(key, -1) };

	held.key = held.bio ? PEM_read_bio_PrivateKey(held.bio, NULL, NULL, no_password) : NULL;
	for (int i = 0; held.key && held.md && i < sk_X509_num(held.certs); i++) {
		const X509 *cert = sk_X509_value(held.certs, i);
		if (key_signs_for(held.key, cert, held.md) && !fingerprint(cert, out))
			return 0;
	}
	return -1;
}
