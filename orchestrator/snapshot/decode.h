/*
 * unseal: decrypts and decompresses a stored object. Each layer's format is detected from its first
 * bytes, not from the object's name.
 */
#pragma once

#include "snapshot/age/age_key.h"
#include "snapshot/stream.h"

#include <stdint.h>

/* Bytes needed to detect a format: an age armor's leading white space and BEGIN line. */
enum { UNSEAL_HEAD = 1024 + 40 };

enum unseal_kind { UNSEAL_PLAIN, UNSEAL_AGE, UNSEAL_ZSTD, UNSEAL_GZIP };

/*
 * The kind of the outermost layer.  Needs the first UNSEAL_HEAD bytes, or all of a shorter object.
 */
enum unseal_kind unseal_kind(const char *head, size_t len);

struct unseal_settings {
	const struct age_identities *identities; /* NULL: none */
	const struct buf *passphrase;            /* NULL: none */
	uint64_t max;                            /* limit on the decompressed size, in bytes */
};

struct unseal;

/* Write the object to unseal_sink().  `next` and what the settings point to are borrowed. */
struct unseal *unseal_new(const struct unseal_settings *settings, struct sink *next);
struct sink *unseal_sink(struct unseal *unseal);
void unseal_free(struct unseal *unseal); /* NULL is allowed */

/* The formats detected so far: "none", "zstd" or "gzip"; "none" or "age". */
const char *unseal_compression(const struct unseal *unseal);
const char *unseal_encryption(const struct unseal *unseal);
