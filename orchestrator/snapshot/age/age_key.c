#include "snapshot/age/age_key.h"

#include "base/crypto.h"
#include "base/digest.h"
#include "base/mem.h"
#include "snapshot/age/age_bech32.h"

#include <stdlib.h>

static const char recipient_prefix[] = "age";
static const char identity_prefix[] = "AGE-SECRET-KEY-";

void age_identities_release(struct age_identities *identities)
{
	mem_wipe(identities, sizeof(*identities));
}

static bool has_prefix(const char *text, const char *with)
{
	return strncasecmp(text, with, strlen(with)) == 0;
}

static int report_recipient(const char *text, struct err *err)
{
	if (has_prefix(text, identity_prefix)) {
		err_set(err, ERR_CONFIG, "expected a recipient (public key), but got a secret key");
		return err_hint(err,
				"use the public key (age1...); `age-keygen -y FILE` prints it");
	}
	if (has_prefix(text, "ssh-") || has_prefix(text, "AGE-PLUGIN-") ||
	    (has_prefix(text, "age1") && strchr(text + 4, '1'))) {
		err_set(err, ERR_CONFIG, "recipient %.40s: only X25519 keys (age1...) can be used",
			text);
		return err_hint(
			err,
			"create a key with age-keygen; SSH keys and plugins are not supported");
	}
	err_set(err, ERR_CONFIG, "\"%.70s\" is not a recipient", text);
	return err_hint(err, "a recipient is age1 followed by 58 characters; check for a missing "
			     "or mistyped character");
}

int age_recipients_add(struct age_recipients *recipients, const char *text, struct err *err)
{
	uint8_t key[AGE_KEY];

	if (age_bech32_decode(text, recipient_prefix, key, sizeof(key)))
		return report_recipient(text, err);
	for (size_t i = 0; i < recipients->count; i++)
		if (memcmp(recipients->items[i], key, sizeof(key)) == 0)
			return 0;
	if (recipients->count == AGE_KEYS_MAX)
		return err_set(err, ERR_CONFIG, "more than %d recipients", AGE_KEYS_MAX);
	memcpy(recipients->items[recipients->count++], key, sizeof(key));
	return 0;
}

static int report_identity(const char *text, struct err *err)
{
	if (has_prefix(text, "age1")) {
		err_set(err, ERR_CONFIG, "expected an identity (secret key), but got a recipient");
		return err_hint(err,
				"use the file that contains the secret key (AGE-SECRET-KEY-1...)");
	}
	if (has_prefix(text, "age-encryption.org/") ||
	    has_prefix(text, "-----BEGIN AGE ENCRYPTED")) {
		err_set(err, ERR_CONFIG, "the identity file is itself encrypted");
		return err_hint(err, "decrypt it first, into a directory that only you can read: "
				     "age -d -o OUT FILE");
	}
	if (has_prefix(text, "-----BEGIN ") || has_prefix(text, "AGE-PLUGIN-") ||
	    has_prefix(text, "AGE-SECRET-KEY-PQ-")) {
		err_set(err, ERR_CONFIG, "unsupported identity type");
		return err_hint(err, "only X25519 identities (AGE-SECRET-KEY-1...) can be used");
	}
	err_set(err, ERR_CONFIG, "not an identity");
	return err_hint(
		err, "an identity is AGE-SECRET-KEY-1 followed by 58 characters, all upper case");
}

int age_identities_add(struct age_identities *identities, const char *text, struct err *err)
{
	struct age_identity new = { 0 };

	if (age_bech32_decode(text, identity_prefix, new.secret, sizeof(new.secret)))
		return report_identity(text, err);
	int failed = identities->count == AGE_KEYS_MAX
			     ? err_set(err, ERR_CONFIG, "more than %d identities", AGE_KEYS_MAX)
			     : crypto_ready(err);
	if (!failed) {
		crypto_x25519_public(new.secret, new.recipient);
		identities->items[identities->count++] = new;
	}
	mem_wipe(&new, sizeof(new));
	return failed;
}

void age_recipient_text(const uint8_t recipient[AGE_KEY], char out[AGE_RECIPIENT_TEXT])
{
	scoped(buf) struct buf text = BUF_INIT(AGE_RECIPIENT_TEXT);

	if (age_bech32_encode(recipient_prefix, recipient, AGE_KEY, &text))
		abort(); /* the length is fixed */
	memcpy(out, buf_str(&text), AGE_RECIPIENT_TEXT);
}

int age_identity_text(const struct age_identity *identity, struct buf *out)
{
	return age_bech32_encode(identity_prefix, identity->secret, AGE_KEY, out);
}

void age_identity_new(struct age_identity *out)
{
	random_bytes(out->secret, sizeof(out->secret));
	crypto_x25519_public(out->secret, out->recipient);
}

static int by_key(const void *a, const void *b)
{
	return memcmp(a, b, AGE_KEY);
}

void age_recipients_hash(const struct age_recipients *recipients, char out[AGE_RECIPIENTS_HASH])
{
	struct age_recipients sorted = *recipients;

	qsort(sorted.items, sorted.count, AGE_KEY, by_key);
	if (sorted.count)
		digest_sha256_hex(sorted.items, sorted.count * AGE_KEY, out);
	else
		memcpy(out, "none", sizeof("none"));
}
