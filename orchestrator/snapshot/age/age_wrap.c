#include "snapshot/age/age_wrap.h"

#include "base/base64.h"
#include "base/crypto.h"
#include "base/digest.h"
#include "base/mem.h"

enum { WRAPPED = AGE_FILE_KEY + CRYPTO_TAG, SALT = 16, TEXT = 128 };

static const char x25519_info[] = "age-encryption.org/v1/X25519";
static const char scrypt_label[] = "age-encryption.org/v1/scrypt";
static const uint8_t zero_nonce[CRYPTO_NONCE]; /* every wrapping key is used once */
static const struct crypto_aad no_aad;

/* Derives the wrapping key, bound to both public keys. -1: the peer's key is of low order. */
static int x25519_key(const uint8_t secret[AGE_KEY], const uint8_t peer[AGE_KEY],
		      const uint8_t share[AGE_KEY], const uint8_t recipient[AGE_KEY],
		      uint8_t out[AGE_KEY])
{
	uint8_t shared[AGE_KEY], salt[2 * AGE_KEY];

	if (crypto_x25519_shared(secret, peer, shared))
		return -1;
	memcpy(salt, share, AGE_KEY);
	memcpy(salt + AGE_KEY, recipient, AGE_KEY);
	crypto_hkdf(shared, sizeof(shared), salt, sizeof(salt), x25519_info,
		    sizeof(x25519_info) - 1, out);
	mem_wipe(shared, sizeof(shared));
	return 0;
}

/* Adds a stanza with the file key, encrypted with `key`, which is wiped. */
static int add_stanza(struct buf *header, const struct buf *args, uint8_t key[AGE_KEY],
		      const uint8_t file_key[AGE_FILE_KEY], struct err *err)
{
	uint8_t body[WRAPPED];

	crypto_encrypt(key, zero_nonce, no_aad, file_key, AGE_FILE_KEY, body);
	mem_wipe(key, AGE_KEY);
	if (age_header_stanza(header, buf_str(args), body, WRAPPED))
		return err_set(err, ERR_CONFIG, "too many recipients for an age file");
	return 0;
}

/*
 * Decrypts the stanza's file key with `key`, which is wiped.  False: the stanza is for another
 * reader, and file_key is unchanged.
 */
static bool open_stanza(const struct age_stanza *stanza, uint8_t key[AGE_KEY],
			uint8_t file_key[AGE_FILE_KEY])
{
	uint8_t opened[AGE_FILE_KEY];
	bool ours = !crypto_decrypt(key, zero_nonce, no_aad, stanza->body, WRAPPED, opened);

	mem_wipe(key, AGE_KEY);
	if (ours)
		memcpy(file_key, opened, sizeof(opened));
	mem_wipe(opened, sizeof(opened));
	return ours;
}

int age_wrap_x25519(const uint8_t recipient[AGE_KEY], const uint8_t file_key[AGE_FILE_KEY],
		    struct buf *header, struct err *err)
{
	scoped(buf) struct buf args = BUF_INIT(TEXT);
	uint8_t secret[AGE_KEY], share[AGE_KEY], key[AGE_KEY];

	random_bytes(secret, sizeof(secret));
	crypto_x25519_public(secret, share);
	int bad = x25519_key(secret, recipient, share, recipient, key);
	mem_wipe(secret, sizeof(secret));
	if (bad) {
		err_set(err, ERR_CONFIG, "the recipient is not a usable key (low order)");
		return err_hint(err, "create a new key pair with age-keygen");
	}

	buf_adds(&args, "X25519 ");
	base64_encode(share, sizeof(share), false, &args);
	return add_stanza(header, &args, key, file_key, err);
}

static int scrypt_key(const struct buf *passphrase, const uint8_t salt[SALT], unsigned work,
		      uint8_t out[AGE_KEY], struct err *err)
{
	uint8_t labelled[sizeof(scrypt_label) - 1 + SALT];

	memcpy(labelled, scrypt_label, sizeof(scrypt_label) - 1);
	memcpy(labelled + sizeof(scrypt_label) - 1, salt, SALT);
	if (!crypto_scrypt(buf_str(passphrase), passphrase->len, labelled, sizeof(labelled), work,
			   out))
		return 0;
	err_set(err, ERR_CONFIG, "not enough memory for scrypt with work factor %u", work);
	return err_hint(err, "scrypt needs %lu MiB: use a machine with more memory, or a key pair",
			(1ul << work) / 1024);
}

int age_wrap_scrypt(const struct buf *passphrase, unsigned work,
		    const uint8_t file_key[AGE_FILE_KEY], struct buf *header, struct err *err)
{
	scoped(buf) struct buf args = BUF_INIT(TEXT);
	uint8_t salt[SALT], key[AGE_KEY];

	random_bytes(salt, sizeof(salt));
	if (scrypt_key(passphrase, salt, work, key, err))
		return -1;

	buf_adds(&args, "scrypt ");
	base64_encode(salt, sizeof(salt), false, &args);
	buf_addf(&args, " %u", work);
	return add_stanza(header, &args, key, file_key, err);
}

static int report_stanza(struct err *err, const char *kind, const char *what)
{
	err_set(err, ERR_CORRUPT, "the header of the age file is damaged: its %s stanza %s", kind,
		what);
	return err_hint(err, "fetch the file again, or use another copy");
}

/* 1: the identity opens this stanza; 0: it does not; -1: the stanza is damaged. */
static int unwrap_x25519(const struct age_stanza *stanza, const struct age_identity *identity,
			 uint8_t file_key[AGE_FILE_KEY], struct err *err)
{
	uint8_t share[AGE_KEY], key[AGE_KEY];

	if (stanza->arg_count != 2 || age_base64_exactly(stanza->args[1], share, AGE_KEY))
		return report_stanza(err, "X25519", "has no public key of 32 bytes");
	if (stanza->body_len != WRAPPED)
		return report_stanza(err, "X25519", "has no wrapped key of 32 bytes");
	if (x25519_key(identity->secret, share, share, identity->recipient, key))
		return report_stanza(err, "X25519", "has a public key of low order");
	return open_stanza(stanza, key, file_key);
}

static int read_work_factor(struct age_text text, unsigned *out, struct err *err)
{
	unsigned work = 0;

	for (size_t i = 0; i < text.len; i++) {
		if (text.at[0] == '0' || text.at[i] < '0' || text.at[i] > '9')
			return report_stanza(err, "scrypt", "has an invalid work factor");
		work = work > 1000 ? work : 10 * work + (unsigned)(text.at[i] - '0');
	}
	if (work > AGE_WORK_MAX) {
		err_set(err, ERR_CONFIG, "the age file's scrypt work factor %.*s is too high",
			text.len < 8 ? (int)text.len : 8, text.at);
		return err_hint(err, "the limit is %d; if you trust the file, decrypt it with age",
				AGE_WORK_MAX);
	}
	*out = work;
	return 0;
}

static int unwrap_scrypt(const struct age_stanza *stanza, const struct buf *passphrase,
			 uint8_t file_key[AGE_FILE_KEY], struct err *err)
{
	uint8_t salt[SALT], key[AGE_KEY];
	unsigned work = 0;

	if (stanza->arg_count != 3 || age_base64_exactly(stanza->args[1], salt, SALT))
		return report_stanza(err, "scrypt", "has no salt of 16 bytes");
	if (stanza->body_len != WRAPPED)
		return report_stanza(err, "scrypt", "has no wrapped key of 32 bytes");
	if (read_work_factor(stanza->args[2], &work, err))
		return -1;
	if (!passphrase || !passphrase->len) {
		err_set(err, ERR_CONFIG, "the age file needs a passphrase, and none was given");
		return err_hint(err,
				"use the passphrase; an identity file cannot decrypt this file");
	}
	if (scrypt_key(passphrase, salt, work, key, err))
		return -1;
	if (open_stanza(stanza, key, file_key))
		return 0;
	err_set(err, ERR_CONFIG, "wrong passphrase for the age file");
	return err_hint(err, "check that the passphrase belongs to this file and has no extra "
			     "characters around it");
}

static int report_no_key(const struct age_header *header, const struct age_identities *identities,
			 size_t x25519_count, struct err *err)
{
	if (!x25519_count) {
		const struct age_text *type = &header->stanzas[0].args[0];

		err_set(err, ERR_CONFIG,
			"the age file is encrypted for an unsupported key type (%.*s)",
			type->len < 40 ? (int)type->len : 40, type->at);
		return err_hint(err, "decrypt the file with age and the matching plugin or key");
	}
	if (!identities->count) {
		err_set(err, ERR_CONFIG,
			"the age file is encrypted for %zu recipients, but no identity was given",
			header->count);
		return err_hint(
			err,
			"specify the identity file (AGE-SECRET-KEY-1...) of one of the recipients");
	}
	err_set(err, ERR_CONFIG,
		"none of %zu identities matches any of the age file's %zu recipients",
		identities->count, header->count);
	return err_hint(err, "an age file does not name its recipients: try your other key files; "
			     "--identity may be repeated.  `age-keygen -y FILE` must print a key "
			     "that save was given in --encrypt-to or --recipients-file");
}

int age_unwrap(const struct age_header *header, const struct age_identities *identities,
	       const struct buf *passphrase, uint8_t file_key[AGE_FILE_KEY], struct err *err)
{
	size_t x25519_count = 0;

	for (size_t i = 0; i < header->count; i++) {
		if (!age_text_is(header->stanzas[i].args[0], "scrypt"))
			continue;
		if (header->count != 1)
			return report_stanza(err, "scrypt", "is not the only one");
		return unwrap_scrypt(&header->stanzas[i], passphrase, file_key, err);
	}
	for (size_t i = 0; i < header->count; i++) {
		if (!age_text_is(header->stanzas[i].args[0], "X25519"))
			continue;
		x25519_count++;
		for (size_t k = 0; k < identities->count; k++) {
			int found = unwrap_x25519(&header->stanzas[i], &identities->items[k],
						  file_key, err);
			if (found)
				return found < 0 ? -1 : 0;
		}
	}
	return report_no_key(header, identities, x25519_count, err);
}
