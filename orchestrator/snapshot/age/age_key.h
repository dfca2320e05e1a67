/*
 * age_key: age's X25519 keys and their text form: recipients (age1..., public) and identities
 * (AGE-SECRET-KEY-1..., secret).  For files of keys see age_keyfile.h.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <stddef.h>
#include <stdint.h>

enum { AGE_KEY = 32, AGE_KEYS_MAX = 64, AGE_RECIPIENT_TEXT = 63, AGE_RECIPIENTS_HASH = 65 };

/* The public keys to encrypt for. Starts as {0}; nothing to release. */
struct age_recipients {
	uint8_t items[AGE_KEYS_MAX][AGE_KEY];
	size_t count;
};

/* A secret key and its public key. */
struct age_identity {
	uint8_t secret[AGE_KEY];
	uint8_t recipient[AGE_KEY];
};

/* The keys to decrypt with.  Starts as {0}. */
struct age_identities {
	struct age_identity items[AGE_KEYS_MAX];
	size_t count;
};

void age_identities_release(struct age_identities *identities); /* wipes; usable again */
#define age_identities_scoped age_identities_release

/* Adds a recipient from its text form, unless it is in the list already.  -1: CONFIG. */
int age_recipients_add(struct age_recipients *recipients, const char *text, struct err *err);

/* Adds an identity from its text form.  -1: CONFIG; the error never shows any of the text. */
int age_identities_add(struct age_identities *identities, const char *text, struct err *err);

/* The text form of a recipient. */
void age_recipient_text(const uint8_t recipient[AGE_KEY], char out[AGE_RECIPIENT_TEXT]);

/*
 * Names a set of recipients, whatever their order: the SHA-256 of the sorted keys in hex, or "none"
 * if there are none.  An age file does not show its recipients, so this is recorded beside it.
 */
void age_recipients_hash(const struct age_recipients *recipients, char out[AGE_RECIPIENTS_HASH]);

/* Adds the text form of the secret key to out, which should be a BUF_SECRET.  -1: it is full. */
int age_identity_text(const struct age_identity *identity, struct buf *out);

/* A new key pair. */
void age_identity_new(struct age_identity *out);
