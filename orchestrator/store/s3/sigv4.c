/*
 * The steps: write the request in its canonical form; put the hash of that into the text to sign;
 * sign this text with a key made of the secret, the day, the region and the service.
 */
#include "store/s3/sigv4.h"

#include "base/digest.h"
#include "base/mem.h"

#include <ctype.h>
#include <stdlib.h>
#include <time.h>

struct header {
	char name[64]; /* in lower case */
	const char *value;
};

/* Sorted by name. */
struct headers {
	struct header list[SIGV4_HEADERS_MAX];
	size_t count;
};

void sigv4_time(uint64_t at, char out[17])
{
	time_t seconds = (time_t)at;
	struct tm tm = { 0 };

	gmtime_r(&seconds, &tm);
	if (strftime(out, 17, "%Y%m%dT%H%M%SZ", &tm) == 0)
		out[0] = '\0';
}

int sigv4_encode(struct buf *out, const char *text, bool keep_slash)
{
	static const char plain[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
				    "0123456789-._~";

	for (; *text; text++) {
		int failed = strchr(plain, *text) || (keep_slash && *text == '/')
				     ? buf_add(out, text, 1)
				     : buf_addf(out, "%%%02X", (unsigned)(unsigned char)*text);
		if (failed)
			return -1;
	}
	return 0;
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct header *)a)->name, ((const struct header *)b)->name);
}

static int read_headers(const char *const *lines, struct headers *out)
{
	for (out->count = 0; *lines; lines++, out->count++) {
		struct header *header = &out->list[out->count];
		size_t len = strcspn(*lines, ":");
		if (out->count == SIGV4_HEADERS_MAX || !(*lines)[len] ||
		    len >= sizeof(header->name))
			return -1;
		for (size_t i = 0; i < len; i++)
			header->name[i] = (char)tolower((unsigned char)(*lines)[i]);
		header->name[len] = '\0';
		header->value = *lines + len + 1;
		header->value += *header->value == ' ';
	}
	qsort(out->list, out->count, sizeof(out->list[0]), by_name);
	return 0;
}

/* "host;x-amz-date" */
static int add_names(struct buf *out, const struct headers *headers)
{
	for (size_t i = 0; i < headers->count; i++)
		if (buf_addf(out, "%s%s", i ? ";" : "", headers->list[i].name))
			return -1;
	return 0;
}

static int write_canonical(const struct sigv4_request *request, const struct headers *headers,
			   struct buf *out)
{
	if (buf_addf(out, "%s\n%s\n%s\n", request->method, request->path,
		     request->query ? request->query : ""))
		return -1;
	for (size_t i = 0; i < headers->count; i++)
		if (buf_addf(out, "%s:%s\n", headers->list[i].name, headers->list[i].value))
			return -1;
	return buf_adds(out, "\n") || add_names(out, headers) ||
	       buf_addf(out, "\n%s", request->payload_sha256);
}

/* `day` starts with "20130524"; the rest is ignored. */
static void derive_signing_key(const char *secret, const char *day,
			       const struct sigv4_request *request, uint8_t out[32])
{
	scoped(buf) struct buf first = BUF_SECRET(SIGV4_TEXT_MAX);
	uint8_t one[32] = { 0 }, two[32];

	if (buf_addf(&first, "AWS4%s", secret))
		return; /* no secret is that long; the server will refuse the signature */
	hmac_sha256(first.data, first.len, day, 8, one);
	hmac_sha256(one, 32, request->region, strlen(request->region), two);
	hmac_sha256(two, 32, request->service, strlen(request->service), one);
	hmac_sha256(one, 32, "aws4_request", 12, out);
	mem_wipe(one, sizeof(one));
	mem_wipe(two, sizeof(two));
}

int sigv4_authorization(const struct sigv4_key *key, const struct sigv4_request *request,
			struct buf *out)
{
	scoped(buf) struct buf canonical = BUF_SECRET(SIGV4_TEXT_MAX); /* may hold a token */
	struct headers headers;
	uint8_t signing[32] = { 0 }, mac[32];
	char time[17], text[SHA256_TEXT];

	if (read_headers(request->headers, &headers) ||
	    write_canonical(request, &headers, &canonical))
		return -1;
	digest_sha256_hex(canonical.data, canonical.len, text);
	sigv4_time(request->at, time);
	scoped(mem) char *scope =
		mem_printf("%.8s/%s/%s/aws4_request", time, request->region, request->service);
	scoped(mem) char *to_sign = mem_printf("AWS4-HMAC-SHA256\n%s\n%s\n%s", time, scope, text);
	derive_signing_key(key->secret, time, request, signing);
	hmac_sha256(signing, 32, to_sign, strlen(to_sign), mac);
	mem_wipe(signing, sizeof(signing));
	digest_hex(mac, sizeof(mac), text);
	if (buf_addf(out, "AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=", key->id, scope) ||
	    add_names(out, &headers))
		return -1;
	return buf_addf(out, ", Signature=%s", text);
}
