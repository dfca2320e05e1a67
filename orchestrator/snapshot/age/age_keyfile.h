/*
 * age_keyfile: files with age keys and passphrases.  A secret file that all users can read is
 * refused; pipes (/dev/fd/N) are accepted.
 */
#pragma once

#include "snapshot/age/age_key.h"

enum { AGE_PASSPHRASE_MAX = 1024 };

/*
 * Adds the keys in a file, one per line, skipping empty lines and # comments.
 * -1: CONFIG, also for a file without a key; nothing is added then.
 */
int age_recipients_file(struct age_recipients *recipients, const char *path, struct err *err);

/* Like age_recipients_file(). Unsupported identity types are skipped with a warning. */
int age_identities_file(struct age_identities *identities, const char *path, struct err *err);

/*
 * The same, and adds the file's lines to `comments` (may be NULL); all but comments become empty.
 */
int age_identities_and_comments(struct age_identities *identities, const char *path,
				struct buf *comments, struct err *err);

/* Reads several identity files. Also fails (CONFIG) if every identity was skipped. */
int age_identities_files(struct age_identities *identities, const char *const *paths, size_t count,
			 struct err *err);

/*
 * Reads a passphrase: one line, without its newline.  The buffer should be a BUF_SECRET of at least
 * AGE_PASSPHRASE_MAX.  -1: CONFIG, also when it is empty or has more lines.
 */
int age_passphrase_file(const char *path, struct buf *out, struct err *err);

/*
 * Syncs the text to a new file with mode 0600 ("-": standard output).  -1: CONFIG (it exists),
 * FILE.
 */
int age_keyfile_create(const char *path, const struct buf *text, struct err *err);

/* Writes the identity as age-keygen does, by age_keyfile_create(). */
int age_identity_write(const char *path, const struct age_identity *identity, struct err *err);

/* The same for a new identity.  `recipient` gets its public key. */
int age_keygen(const char *path, char recipient[AGE_RECIPIENT_TEXT], struct err *err);
