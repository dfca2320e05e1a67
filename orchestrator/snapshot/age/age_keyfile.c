#include "snapshot/age/age_keyfile.h"

#include "base/crypto.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { FILE_LIMIT = 256 * 1024 };

static int read_file(const char *path, bool is_secret, struct buf *out, struct err *err)
{
	scoped(fd) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	struct stat st;

	if (fd < 0 || fstat(fd, &st))
		return err_errno(err, ERR_CONFIG, "%s", path);
	/*
	 * Group read access is allowed: systemd's LoadCredential and Kubernetes' fsGroup need it.
	 */
	if (is_secret && S_ISREG(st.st_mode) && st.st_mode & 027) {
		err_set(err, ERR_CONFIG, "%s can be read by all users (mode %04o)", path,
			(unsigned)(st.st_mode & 07777));
		return err_hint(err, "chmod 600 %s; for a Secret in a pod, set defaultMode: 0400",
				path);
	}
	if (!file_read(fd, out))
		return 0;
	return errno == EFBIG
		       ? err_set(err, ERR_CONFIG, "%s: longer than %zu bytes", path, out->max)
		       : err_errno(err, ERR_CONFIG, "%s: cannot read", path);
}

/* Calls add() with every line that is a key. */
static int each_key(struct buf *text, const char *path,
		    int (*add)(void *list, const char *line, struct err *err), void *list,
		    struct err *err)
{
	size_t number = 0, keys = 0;

	if (text->len && memchr(text->data, '\0', text->len))
		return err_set(err, ERR_CONFIG, "%s: not a text file", path);
	for (char *line = text->data, *next; line && *line; line = next) {
		size_t len = strcspn(line, "\n");
		next = line + len + (line[len] != '\0');
		while (len && memchr(" \t\r", line[len - 1], 3))
			len--;
		line[len] = '\0';
		number++;
		if (!len || line[0] == '#')
			continue;
		if (add(list, line, err))
			return err_in(err, "%s:%zu", path, number);
		keys++;
	}
	return keys ? 0 : err_set(err, ERR_CONFIG, "%s: the file contains no key", path);
}

static int add_recipient(void *list, const char *line, struct err *err)
{
	return age_recipients_add(list, line, err);
}

struct identity_file {
	struct age_identities all;
	const char *path;
};

static void identity_file_scoped(struct identity_file *file)
{
	age_identities_release(&file->all);
}

/* Plugin and newer identity types are skipped, because another line may have the right key. */
static int add_identity(void *list, const char *line, struct err *err)
{
	struct identity_file *file = list;

	if (strncmp(line, "AGE-", 4) != 0 || strncmp(line, "AGE-SECRET-KEY-1", 16) == 0)
		return age_identities_add(&file->all, line, err);
	log_at(0, "%s: skipped an identity of an unsupported type", file->path);
	return 0;
}

int age_recipients_file(struct age_recipients *recipients, const char *path, struct err *err)
{
	scoped(buf) struct buf text =
		BUF_SECRET(FILE_LIMIT); /* may be an identity file by mistake */
	struct age_recipients all = *recipients;

	if (read_file(path, false, &text, err) || each_key(&text, path, add_recipient, &all, err))
		return -1;
	*recipients = all;
	return 0;
}

int age_identities_and_comments(struct age_identities *identities, const char *path,
				struct buf *comments, struct err *err)
{
	scoped(identity_file) struct identity_file file = { *identities, path };
	scoped(buf) struct buf text = BUF_SECRET(FILE_LIMIT);

	if (read_file(path, true, &text, err))
		return -1;
	for (const char *line = buf_str(&text); comments && *line;) {
		const size_t len = strcspn(line, "\n");
		if (buf_addf(comments, "%.*s\n", *line == '#' ? (int)len : 0, line))
			return err_set(err, ERR_CONFIG, "%s: its comments are too long", path);
		line += len + (line[len] == '\n');
	}
	if (each_key(&text, path, add_identity, &file, err))
		return -1;
	*identities = file.all;
	return 0;
}

int age_identities_file(struct age_identities *identities, const char *path, struct err *err)
{
	return age_identities_and_comments(identities, path, NULL, err);
}

int age_identities_files(struct age_identities *identities, const char *const *paths, size_t count,
			 struct err *err)
{
	for (size_t i = 0; i < count; i++)
		if (age_identities_file(identities, paths[i], err))
			return -1;
	if (!count || identities->count)
		return 0;
	err_set(err, ERR_CONFIG, "%s: no supported identity found", paths[0]);
	return err_hint(err, "only X25519 identities (AGE-SECRET-KEY-1...) can be used");
}

/* Copies the text, which must be one line, without its newline. */
static int check_passphrase(const struct buf *text, struct buf *out, struct err *err)
{
	size_t len = text->len;

	if (len && text->data[len - 1] == '\n')
		len--;
	if (len && len < text->len && text->data[len - 1] == '\r')
		len--;
	if (!len)
		return err_set(err, ERR_CONFIG, "the passphrase is empty");
	if (memchr(text->data, '\n', len) || memchr(text->data, '\0', len)) {
		err_set(err, ERR_CONFIG, "the passphrase is more than one line of text");
		return err_hint(
			err,
			"use a single line, so that the passphrase also works at age's own prompt");
	}
	buf_clear(out);
	if (len > AGE_PASSPHRASE_MAX || buf_add(out, text->data, len))
		return err_set(err, ERR_CONFIG, "the passphrase is longer than %d bytes",
			       AGE_PASSPHRASE_MAX);
	return 0;
}

int age_passphrase_file(const char *path, struct buf *out, struct err *err)
{
	scoped(buf) struct buf text = BUF_SECRET(AGE_PASSPHRASE_MAX + 2);

	if (read_file(path, true, &text, err))
		return -1;
	if (check_passphrase(&text, out, err))
		return err_in(err, "%s", path);
	return 0;
}

int age_keyfile_create(const char *path, const struct buf *text, struct err *err)
{
	if (strcmp(path, "-") == 0)
		return file_write(STDOUT_FILENO, text->data, text->len)
			       ? err_errno(err, ERR_FILE, "standard output")
			       : 0;
	scoped(fd) int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0 && errno == EEXIST) {
		err_set(err, ERR_CONFIG, "%s already exists", path);
		return err_hint(err, "choose another file name: overwriting a key would make its "
				     "backups unreadable");
	}
	if (fd < 0)
		return err_errno(err, ERR_FILE, "%s", path);
	/* Sync the directory too: losing the key loses every backup encrypted for it. */
	if (file_write_durably(fd, path, text->data, text->len)) {
		err_errno(err, ERR_FILE, "%s", path);
		unlink(path);
		return -1;
	}
	return 0;
}

int age_identity_write(const char *path, const struct age_identity *identity, struct err *err)
{
	scoped(buf) struct buf text = BUF_SECRET(1024);
	char public[AGE_RECIPIENT_TEXT];

	age_recipient_text(identity->recipient, public);
	buf_addf(&text, "# created: %s\n# public key: %s\n", TIME_TEXT(now_unix()), public);
	if (age_identity_text(identity, &text) || buf_adds(&text, "\n"))
		return err_set(err, ERR_BUG, "the generated key is too long");
	return age_keyfile_create(path, &text, err);
}

int age_keygen(const char *path, char recipient[AGE_RECIPIENT_TEXT], struct err *err)
{
	struct age_identity identity;

	if (crypto_ready(err))
		return -1;
	age_identity_new(&identity);
	const int failed = age_identity_write(path, &identity, err);
	if (!failed)
		age_recipient_text(identity.recipient, recipient);
	mem_wipe(&identity, sizeof(identity));
	return failed;
}
