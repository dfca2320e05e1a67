/*
 * seal: the pipeline from a snapshot to its store. One thread compresses; another encrypts, hashes
 * and stores.
 */
#pragma once

#include "snapshot/age/age_key.h"
#include "snapshot/compress.h"
#include "snapshot/hash_stage.h"

struct seal_settings {
	struct compress_choice compress;
	const struct age_recipients *recipients; /* NULL or empty: none */
	const struct buf *passphrase;            /* NULL or empty: none. Excludes recipients */
};

struct seal {
	struct sink *first; /* write the snapshot to this stage */
	/* size and SHA-256 of what is stored; no SHA-256 if seal_is_plain() */
	struct hash_stage stored;
	/* private to encode.c; NULL if the stage is not used */
	struct sink *pack, *relay, *age;
};

/* Reads "none", "zstd" or "gzip", maybe with a level: "zstd:19", "gzip:9".  -1: USAGE. */
int compress_parse(const char *text, struct compress_choice *out, struct err *err);

/*
 * `to` is borrowed: threads of the seal write to it until its `end` has returned 0, or until
 * seal_release().  -1: CONFIG (the keys), FILE (no thread could be started).  Call seal_release()
 * in either case.
 */
int seal_init(struct seal *seal, const struct seal_settings *settings, struct sink *to,
	      struct err *err);

/* Frees the stages, after waiting for a write to `to` in progress. Safe to call twice. */
void seal_release(struct seal *seal);

/* Whether the snapshot is neither compressed nor encrypted. */
bool seal_is_plain(const struct seal_settings *settings);

/* The end of the object's name: ".db" to ".db.zst.age". */
const char *seal_suffix(const struct seal_settings *settings);

/* "none", "zstd" or "gzip"; "none" or "age". */
const char *seal_compression(const struct seal_settings *settings);
const char *seal_encryption(const struct seal_settings *settings);
