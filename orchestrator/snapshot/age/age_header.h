/*
 * age_header: the text header of an age file (age-encryption.org/v1). It has one stanza per
 * recipient, with the file key wrapped for that recipient (age_wrap.h), and ends with a MAC.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>

enum {
	AGE_HEADER_MAX = 64 * 1024,
	AGE_STANZAS_MAX = 64,
	AGE_FILE_KEY = 16, /* bytes of the file key, from which the payload's key is derived */
	AGE_ARGS = 4,      /* arguments kept per stanza; enough for X25519 and scrypt */
	AGE_BODY = 48,     /* body bytes kept per stanza; enough for X25519 and scrypt */
	AGE_MAC = 32,
};

/* A part of the header's text, without a NUL at its end. */
struct age_text {
	const char *at;
	size_t len;
};

/*
 * One recipient: args has the type ("X25519", "scrypt") and its parameters, body the wrapped key.
 */
struct age_stanza {
	struct age_text args[AGE_ARGS]; /* arg_count may exceed AGE_ARGS */
	size_t arg_count;
	uint8_t body[AGE_BODY]; /* body_len may exceed AGE_BODY */
	size_t body_len;
};

struct age_header {
	struct age_stanza stanzas[AGE_STANZAS_MAX];
	size_t count;
	struct age_text signed_text; /* what the MAC covers */
	uint8_t mac[AGE_MAC];
};

/*
 * Sets *out to the length of the header that starts `data`, or to 0 if more data is needed.
 * -1 (CORRUPT): not an age file, or the header is too big.
 */
int age_header_length(const char *data, size_t len, size_t *out, struct err *err);

/* Parses a complete header; `out` points into the text. -1 (CORRUPT): invalid or not canonical. */
int age_header_parse(const char *text, size_t len, struct age_header *out, struct err *err);

/* Checks the MAC with the file key.  -1: CORRUPT, the header was changed. */
int age_header_prove(const struct age_header *header, const uint8_t file_key[AGE_FILE_KEY],
		     struct err *err);

/* To write a header, call begin, stanza for each recipient, then end. -1 when out is full. */
int age_header_begin(struct buf *out);
int age_header_stanza(struct buf *out, const char *args, const void *body, size_t len);
int age_header_end(struct buf *out, const uint8_t file_key[AGE_FILE_KEY]);

bool age_text_is(struct age_text text, const char *word);

/* Decodes base64 and appends the bytes to out. -1: not canonical, or out is full. */
int age_base64(struct age_text text, bool padded, struct buf *out);

/* The same without padding, for exactly `len` bytes. */
int age_base64_exactly(struct age_text text, void *out, size_t len);
