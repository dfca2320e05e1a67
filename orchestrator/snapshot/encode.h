/*
 * encode: the pipeline from a snapshot to its store. One thread compresses; another encrypts,
 * hashes and stores.
 */
#pragma once

#include "snapshot/age/age_key.h"
#include "snapshot/compress.h"
#include "snapshot/hash_stage.h"

struct encoder_settings {
	struct compress_choice compress;
	const struct age_recipients *recipients; /* NULL or empty: none */
	const struct buf *passphrase;            /* NULL or empty: none. Excludes recipients */
};

struct encoder {
	struct sink *first; /* write the snapshot to this stage */
	/* size and SHA-256 of what is stored; no SHA-256 if encoder_is_plain() */
	struct hash_stage stored;
	/* private to encode.c; NULL if the stage is not used */
	struct sink *compressor, *relay, *age;
};

/* Reads "none", "zstd" or "gzip", maybe with a level: "zstd:19", "gzip:9".  -1: USAGE. */
int compress_parse(const char *text, struct compress_choice *out, struct err *err);

/*
 * `to` is borrowed: threads of the encoder write to it until its `end` has returned 0, or until
 * encoder_release().  -1: CONFIG (the keys), FILE (no thread could be started).  Call
 * encoder_release() in either case.
 */
int encoder_init(struct encoder *encoder, const struct encoder_settings *settings, struct sink *to,
		 struct err *err);

/* Frees the stages, after waiting for a write to `to` in progress. Safe to call twice. */
void encoder_release(struct encoder *encoder);

/* Whether the snapshot is neither compressed nor encrypted. */
bool encoder_is_plain(const struct encoder_settings *settings);

/* The end of the object's name: ".db" to ".db.zst.age". */
const char *encoder_suffix(const struct encoder_settings *settings);

/* "none", "zstd" or "gzip"; "none" or "age". */
const char *encoder_compression(const struct encoder_settings *settings);
const char *encoder_encryption(const struct encoder_settings *settings);
