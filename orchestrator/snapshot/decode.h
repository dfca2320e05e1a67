/*
 * decode: decrypts and decompresses a stored object. Each layer's format is detected from its first
 * bytes, not from the object's name.
 */
#pragma once

#include "snapshot/age/age_key.h"
#include "snapshot/stream.h"

#include <stdint.h>

/* Bytes needed to detect a format: an age armor's leading white space and BEGIN line. */
enum { LAYER_HEAD = 1024 + 40 };

enum layer_kind { LAYER_PLAIN, LAYER_AGE, LAYER_ZSTD, LAYER_GZIP };

/*
 * The kind of the outermost layer.  Needs the first LAYER_HEAD bytes, or all of a shorter object.
 */
enum layer_kind layer_kind(const char *head, size_t len);

struct decoder_settings {
	const struct age_identities *identities; /* NULL: none */
	const struct buf *passphrase;            /* NULL: none */
	uint64_t max;                            /* limit on the decompressed size, in bytes */
};

struct decoder;

/* Write the object to decoder_sink().  `next` and what the settings point to are borrowed. */
struct decoder *decoder_new(const struct decoder_settings *settings, struct sink *next);
struct sink *decoder_sink(struct decoder *decoder);
void decoder_free(struct decoder *decoder); /* NULL is allowed */

/* The formats detected so far: "none", "zstd" or "gzip"; "none" or "age". */
const char *decoder_compression(const struct decoder *decoder);
const char *decoder_encryption(const struct decoder *decoder);
