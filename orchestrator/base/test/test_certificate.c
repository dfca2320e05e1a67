/*
 * test_certificate: what openssl(1) says of the certificates that we make, and what we read in
 * others.
 */
#include "base/certificate.h"

#include "base/digest.h"
#include "base/test/tool.h"

#include <stdlib.h>
#include <unistd.h>

static char directory[] = "/tmp/test-certificate-XXXXXX";

static char *keep(const char *name, const struct buf *text)
{
	char *path = mem_printf("%s/%s", directory, name);
	FILE *file = fopen(path, "w");

	CHECK(file && fwrite(text->data, 1, text->len, file) == text->len);
	if (file)
		fclose(file);
	return path;
}

static void test_made(void)
{
	struct err err = ERR_INIT;
	scoped(certificate) struct certificate one = { .ca = BUF_INIT(1) };
	scoped(certificate) struct certificate two = { .ca = BUF_INIT(1) };
	scoped(buf) struct buf message = BUF_INIT(16 * 1024);
	scoped(buf) struct buf of_key = BUF_INIT(16 * 1024);
	scoped(buf) struct buf of_cert = BUF_INIT(16 * 1024);
	struct validity valid = { 0 };

	CHECK_INT(certificate_make("root", "127.0.0.1", 25, &one, &err), 0);
	CHECK_INT(certificate_make("root", "127.0.0.1", 25, &two, &err), 0);
	CHECK(mkdtemp(directory) != NULL);
	scoped(mem) char *ca = keep("ca", &one.ca);
	scoped(mem) char *cert = keep("cert", &one.cert);
	scoped(mem) char *key = keep("key", &one.key);
	scoped(mem) char *other = keep("other", &two.ca);
	const char *const verify[] = { "openssl",    "verify",    "-x509_strict",
				       "-verify_ip", "127.0.0.1", "-CAfile",
				       ca,           cert,        NULL };
	const char *const verify_other[] = { "openssl", "verify", "-CAfile", other, cert, NULL };
	const char *const show[] = { "openssl", "x509", "-noout", "-text", "-in", cert, NULL };
	const char *const key_of[] = { "openssl", "pkey", "-pubout", "-in", key, NULL };
	const char *const cert_of[] = { "openssl", "x509", "-pubkey", "-noout", "-in", cert, NULL };

	CHECK_INT(run_tool(verify, NULL, NULL), 0);
	CHECK(run_tool(verify_other, NULL, NULL) != 0);
	CHECK_INT(run_tool(show, NULL, &message), 0);
	CHECK_HAS(buf_str(&message), "Subject: CN = root");
	CHECK_HAS(buf_str(&message), "IP Address:127.0.0.1");
	CHECK_HAS(buf_str(&message),
		  "TLS Web Server Authentication, TLS Web Client Authentication");
	CHECK_HAS(buf_str(&message), "CA:FALSE");
	CHECK_INT(run_tool(key_of, NULL, &of_key), 0);
	CHECK_INT(run_tool(cert_of, NULL, &of_cert), 0);
	CHECK_STR(buf_str(&of_key), buf_str(&of_cert));
	CHECK_INT(certificate_validity(buf_str(&one.cert), one.cert.len, false, &valid), 0);
	CHECK(valid.from < now_unix() && valid.until > now_unix() + 24 * 3600 &&
	      valid.until <= now_unix() + 25 * 3600);
	unlink(ca);
	unlink(cert);
	unlink(key);
	unlink(other);
	rmdir(directory);
}

static void test_bad_address(void)
{
	struct err err = ERR_INIT;
	struct certificate one = { .ca = BUF_INIT(1) };

	CHECK_INT(certificate_make("root", "not an address", 1, &one, &err), -1);
	CHECK_ERR(err, ERR_CONFIG, "not an address");
	CHECK_INT(one.ca.len, 0);
}

/* openssl req -x509 -newkey ed25519; openssl x509 -outform DER | sha256sum */
static const char certificate[] =
	"-----BEGIN CERTIFICATE-----\n"
	"MIIBOjCB7aADAgECAhQCadKhTgvr+vFpNuLifbZeWnEFljAFBgMrZXAwEjEQMA4G\n"
	"A1UEAwwHZXRjZC1jYTAgFw0yNjExMjEwNjEyNDlaGA8yMTI2MTAyODA2MTI0OVow\n"
	"EjEQMA4GA1UEAwwHZXRjZC1jYTAqMAUGAytlcAMhALbchmXF+yfUMO0S5d1+mu5z\n"
	"S5tbJk8jOWHdrhjMdUtmo1MwUTAdBgNVHQ4EFgQUrWEtXoWnm2hHZFt1EmDeMil2\n"
	"h/MwHwYDVR0jBBgwFoAUrWEtXoWnm2hHZFt1EmDeMil2h/MwDwYDVR0TAQH/BAUw\n"
	"AwEB/zAFBgMrZXADQQBX7PCGXXCi0u5qoVPSUR/enf/Aq/gb2EWOFBmhYD/lZC02\n"
	"8VfN1PdE0k2VZboA006a7/CJMh8vYdPebWIHHT8H\n"
	"-----END CERTIFICATE-----\n";
static const char fingerprint[] =
	"50801db02931e63eaa1269c26b3b24333b1117abfdccedf1f18b9cc9e87edaa1";

static void test_fingerprints(void)
{
	static const char encrypted[] = "-----BEGIN CERTIFICATE-----\n"
					"Proc-Type: 4,ENCRYPTED\n"
					"DEK-Info: AES-128-CBC,00112233445566778899AABBCCDDEEFF\n\n"
					"AAAAAAAAAAAAAAAAAAAAAA==\n"
					"-----END CERTIFICATE-----\n";
	char print[FINGERPRINTS_SIZE] = "7";

	CHECK_INT(certificate_fingerprints("", 0, print), -1);
	CHECK_INT(certificate_fingerprints("nothing", 7, print), -1);
	CHECK_INT(certificate_fingerprints(certificate, sizeof(certificate) / 2, print), -1);
	CHECK_INT(certificate_fingerprints(encrypted, sizeof(encrypted) - 1, print),
		  -1); /* asks nobody */
	CHECK_STR(print, "7");
	CHECK_INT(certificate_fingerprints(certificate, sizeof(certificate) - 1, print), 0);
	CHECK_STR(print, fingerprint);
}

/* As `certificate`, but -days 2. */
static const char short_lived[] =
	"-----BEGIN CERTIFICATE-----\n"
	"MIIBNDCB56ADAgECAhQm/gk8XNMAo1s/M0msCC9JaFeHXjAFBgMrZXAwEDEOMAwG\n"
	"A1UEAwwFc2hvcnQwHhcNMjYxMTIxMTIwNzE1WhcNMjYxMTIzMTIwNzE1WjAQMQ4w\n"
	"DAYDVQQDDAVzaG9ydDAqMAUGAytlcAMhAHB21qp6w9GlVvBG2Fw6t5QbwIXOYjvs\n"
	"/TlSbamt8Wldo1MwUTAdBgNVHQ4EFgQUZILYTLhxhsh+Q8eZMtkK382QVp4wHwYD\n"
	"VR0jBBgwFoAUZILYTLhxhsh+Q8eZMtkK382QVp4wDwYDVR0TAQH/BAUwAwEB/zAF\n"
	"BgMrZXADQQBuwur2TojaSlGScd4qXk1kb7ETjRDCXMWdEMlGdi/BfY3ax16qdN/a\n"
	"kmKjJRea6cf5HPkazKLRrNMKAtiFMH4G\n"
	"-----END CERTIFICATE-----\n";

/* While one CA replaces another a file has both. */
static void test_bundle(void)
{
	scoped(mem) char *both = mem_printf("words in front\n%s%s", short_lived, certificate);
	char old[FINGERPRINTS_SIZE], bundle[FINGERPRINTS_SIZE];

	certificate_fingerprints(short_lived, strlen(short_lived), old);
	CHECK_INT(certificate_fingerprints(both, strlen(both), bundle), 0);
	CHECK_INT(strlen(bundle), 2 * SHA256_TEXT - 1);
	CHECK(certificate_fingerprints_share(bundle, fingerprint));
	CHECK(certificate_fingerprints_share(fingerprint, bundle));
	CHECK(certificate_fingerprints_share(old, bundle));
	CHECK(!certificate_fingerprints_share(old, fingerprint));
}

static void test_expiry(void)
{
	scoped(mem) char *both = mem_printf("words in front\n%s%s", short_lived, certificate);
	struct validity valid = { .until = 7 };

	CHECK_INT(certificate_validity("", 0, false, &valid), -1);
	CHECK_INT(certificate_validity(certificate, sizeof(certificate) / 2, false, &valid), -1);
	CHECK_INT(valid.until, 7);
	CHECK_INT(certificate_validity(both, strlen(both), false, &valid), 0);
	CHECK_INT(valid.until, 1795435635);
	CHECK_INT(certificate_validity(both, strlen(both), true, &valid), 0);
	CHECK_INT(valid.until, 4948841569); /* openssl x509 -enddate: Oct 28 06:12:49 2126 GMT */
}

TESTS(TEST(test_made), TEST(test_bad_address), TEST(test_fingerprints), TEST(test_bundle),
      TEST(test_expiry))
