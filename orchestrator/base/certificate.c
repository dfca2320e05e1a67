#include "base/certificate.h"

#include "base/mem.h"

#include <limits.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <time.h>

enum { HOUR = 3600, PEM_MAX = 16 * 1024 };

struct key_pair {
	X509 *cert;
	EVP_PKEY *key;
};

static void key_pair_scoped(struct key_pair *pair)
{
	X509_free(pair->cert);
	EVP_PKEY_free(pair->key);
}

static bool add_extension(X509 *cert, X509 *issuer, int nid, const char *value)
{
	X509V3_CTX ctx;

	X509V3_set_ctx(&ctx, issuer, cert, NULL, NULL, 0);
	X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &ctx, nid, value);
	bool done = extension && X509_add_ext(cert, extension, -1);
	X509_EXTENSION_free(extension);
	return done;
}

/* A new key, and its certificate without extensions or signature. */
static bool make_unsigned(struct key_pair *pair, const char *name, unsigned hours)
{
	uint32_t serial;

	random_bytes(&serial, sizeof(serial));
	pair->key = EVP_EC_gen("P-256");
	pair->cert = X509_new();
	return pair->key && pair->cert && X509_set_version(pair->cert, X509_VERSION_3) &&
	       ASN1_INTEGER_set_uint64(X509_get_serialNumber(pair->cert), 1 + (uint64_t)serial) &&
	       X509_NAME_add_entry_by_txt(X509_get_subject_name(pair->cert), "CN", MBSTRING_UTF8,
					  (const unsigned char *)name, -1, -1, 0) &&
	       X509_gmtime_adj(X509_getm_notBefore(pair->cert), -HOUR) &&
	       X509_gmtime_adj(X509_getm_notAfter(pair->cert), (long)hours * HOUR) &&
	       X509_set_pubkey(pair->cert, pair->key);
}

static bool make_ca(struct key_pair *ca, const char *name, unsigned hours)
{
	scoped(mem) char *ca_name = mem_printf("%s CA", name);

	return make_unsigned(ca, ca_name, hours) &&
	       X509_set_issuer_name(ca->cert, X509_get_subject_name(ca->cert)) &&
	       add_extension(ca->cert, ca->cert, NID_basic_constraints,
			     "critical,CA:TRUE,pathlen:0") &&
	       add_extension(ca->cert, ca->cert, NID_key_usage, "critical,keyCertSign") &&
	       add_extension(ca->cert, ca->cert, NID_subject_key_identifier, "hash") &&
	       X509_sign(ca->cert, ca->key, EVP_sha256());
}

static bool make_leaf(struct key_pair *leaf, const struct key_pair *ca, const char *name,
		      const char *address, unsigned hours)
{
	scoped(mem) char *alternative = mem_printf("IP:%s", address);

	return make_unsigned(leaf, name, hours) &&
	       X509_set_issuer_name(leaf->cert, X509_get_subject_name(ca->cert)) &&
	       add_extension(leaf->cert, ca->cert, NID_basic_constraints, "critical,CA:FALSE") &&
	       add_extension(leaf->cert, ca->cert, NID_key_usage, "critical,digitalSignature") &&
	       add_extension(leaf->cert, ca->cert, NID_ext_key_usage, "serverAuth,clientAuth") &&
	       add_extension(leaf->cert, ca->cert, NID_subject_alt_name, alternative) &&
	       add_extension(leaf->cert, ca->cert, NID_subject_key_identifier, "hash") &&
	       add_extension(leaf->cert, ca->cert, NID_authority_key_identifier, "keyid") &&
	       X509_sign(leaf->cert, ca->key, EVP_sha256());
}

/* Adds the key, or the certificate, as PEM. */
static bool write_pem(struct buf *out, const struct key_pair *pair, bool key)
{
	BIO *bio = BIO_new(key ? BIO_s_secmem() : BIO_s_mem());
	char *data;
	bool done = bio &&
		    (key ? PEM_write_bio_PKCS8PrivateKey(bio, pair->key, NULL, NULL, 0, NULL, NULL)
			 : PEM_write_bio_X509(bio, pair->cert));
	long len = done ? BIO_get_mem_data(bio, &data) : 0;

	done = done && len > 0 && !buf_add(out, data, (size_t)len);
	BIO_free(bio);
	return done;
}

int certificate_make(const char *name, const char *address, unsigned hours, struct certificate *out,
		     struct err *err)
{
	scoped(key_pair) struct key_pair ca = { NULL, NULL };
	scoped(key_pair) struct key_pair leaf = { NULL, NULL };
	struct certificate texts = { .ca = BUF_INIT(PEM_MAX),
				     .cert = BUF_INIT(PEM_MAX),
				     .key = BUF_SECRET(PEM_MAX) };

	if (!make_ca(&ca, name, hours) || !make_leaf(&leaf, &ca, name, address, hours) ||
	    !write_pem(&texts.ca, &ca, false) || !write_pem(&texts.cert, &leaf, false) ||
	    !write_pem(&texts.key, &leaf, true)) {
		unsigned long code = ERR_get_error();
		const char *reason = code ? ERR_reason_error_string(code) : NULL;
		certificate_release(&texts);
		ERR_clear_error();
		return err_set(err, ERR_CONFIG, "cannot create a certificate for %s: %s", address,
			       reason ? reason : "unknown OpenSSL error");
	}
	*out = texts;
	return 0;
}

void certificate_release(struct certificate *certificate)
{
	buf_release(&certificate->ca);
	buf_release(&certificate->cert);
	buf_release(&certificate->key);
}

/* As the password, it keeps OpenSSL from prompting when a certificate is encrypted. */
static char no_password[] = "";

int certificate_fingerprints(const char *pem, size_t len, char out[FINGERPRINTS_SIZE])
{
	BIO *bio = len <= INT_MAX ? BIO_new_mem_buf(pem, (int)len) : NULL;
	uint8_t sum[SHA256_SIZE];
	size_t at = 0;
	X509 *cert;

	while (bio && at < FINGERPRINTS_SIZE &&
	       (cert = PEM_read_bio_X509(bio, NULL, NULL, no_password))) {
		if (X509_digest(cert, EVP_sha256(), sum, NULL)) {
			if (at)
				out[at - 1] = ' ';
			digest_hex(sum, sizeof(sum), out + at);
			at += SHA256_TEXT;
		}
		X509_free(cert);
	}
	BIO_free(bio);
	ERR_clear_error(); /* OpenSSL queues an error at the end of the text */
	return at ? 0 : -1;
}

bool certificate_fingerprints_share(const char *a, const char *b)
{
	for (size_t at = 0; at < strlen(a); at += SHA256_TEXT) {
		char current[SHA256_TEXT];
		snprintf(current, sizeof(current), "%s", a + at);
		if (strstr(b, current))
			return true;
	}
	return false;
}

int certificate_common_name(const char *pem, char *out, int size)
{
	BIO *bio = BIO_new_mem_buf(pem, -1);
	X509 *cert = bio ? PEM_read_bio_X509(bio, NULL, NULL, no_password) : NULL;
	const int len = cert ? X509_NAME_get_text_by_NID(X509_get_subject_name(cert),
							 NID_commonName, out, size)
			     : -1;

	X509_free(cert);
	BIO_free(bio);
	ERR_clear_error();
	return len > 0 ? 0 : -1;
}

static int read_time(const ASN1_TIME *time, uint64_t *out)
{
	struct tm tm;
	time_t at;

	if (!ASN1_TIME_to_tm(time, &tm))
		return -1;
	at = timegm(&tm);
	*out = at > 0 ? (uint64_t)at : 0;
	return 0;
}

int certificate_validity(const char *pem, size_t len, bool bundle, struct validity *out)
{
	BIO *bio = len <= INT_MAX ? BIO_new_mem_buf(pem, (int)len) : NULL;
	struct validity all = { 0 }, one = { 0 };
	size_t count = 0;
	int failed = 0;
	X509 *cert;

	while (bio && !failed && (bundle || !count) &&
	       (cert = PEM_read_bio_X509(bio, NULL, NULL, no_password))) {
		failed = read_time(X509_get0_notBefore(cert), &one.from) ||
			 read_time(X509_get0_notAfter(cert), &one.until);
		all.from = !count++ || one.from < all.from ? one.from : all.from;
		all.until = one.until > all.until ? one.until : all.until;
		X509_free(cert);
	}
	BIO_free(bio);
	ERR_clear_error(); /* OpenSSL queues an error at the end of the text */
	if (failed || !count)
		return -1;
	*out = all;
	return 0;
}
