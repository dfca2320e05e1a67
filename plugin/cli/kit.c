#include "plugin/cli/kit.h"

#include "base/file.h"
#include "base/yaml.h"
#include "plugin/cli/profile_parts.h"
#include "snapshot/age/age_keyfile.h"

#include <sys/stat.h>

#define MARK "#|" /* begins each line of the profile */

enum { S3_CA_MAX = 16 * 1024 }; /* a larger bundle is the system's */

extern const char text_kit_txt[]; /* plugin/cli/kit.txt, by the Makefile */

const struct tree *kit_read(const char *path, struct arena *arena,
			    struct age_identities *identities, struct err *err)
{
	scoped(buf) struct buf comments = BUF_INIT(PROFILES_MAX), yaml = BUF_INIT(PROFILES_MAX);

	if (age_identities_and_comments(identities, path, &comments, err)) {
		if (file_is_missing(path))
			err_hint(err, "--kit and $ETCD_BACKUP_KIT name the recovery kit that init "
				      "has written");
		return NULL;
	}
	/* the other lines stay as empty ones, so that an error names the line in the kit */
	for (char *rest = comments.data, *line; (line = strsep(&rest, "\n"));)
		buf_addf(&yaml, "%s\n", strncmp(line, MARK, 2) == 0 ? line + 2 : "");
	const struct tree *document = yaml_parse(arena, buf_str(&yaml), yaml.len, yaml.max, err);
	if (!document) {
		err_in(err, "%s", path);
		return NULL;
	}
	if (document->kind == TREE_MAP && tree_count(document) == 1)
		return profile_check(document->first, path, err) ? NULL : document->first;
	err_set(err, ERR_CONFIG, "%s is no recovery kit: it has a key, but no profile", path);
	err_hint(err, "to use it as a key: --identity %s --from STORE", path);
	return NULL;
}

static int add_lines(const char *mark, const char *text, struct buf *out)
{
	for (size_t len; *text; text += len + (text[len] == '\n')) {
		len = strcspn(text, "\n");
		if (buf_addf(out, "%s%s%.*s\n", mark, len ? " " : "", (int)len, text))
			return -1;
	}
	return 0;
}

/* The profile with the contents of those files that another machine would lack. */
static const struct tree *portable_profile(const struct tree *profile, struct arena *arena,
					   struct err *err)
{
	scoped(buf) struct buf ca = BUF_INIT(S3_CA_MAX);
	const struct save_settings keys = { .encrypt_to =
						    profile_values(tree_get(profile, "encrypt-to")),
					    .recipients_file =
						    tree_string(profile, "recipients-file") };
	const char *ca_file = tree_string(profile, "s3-ca-file");
	struct tree *copy = tree_without(arena, profile, " identity encrypt-to recipients-file ");
	struct tree *list = tree_list(arena);
	struct age_recipients recipients;
	char text[AGE_RECIPIENT_TEXT];

	if (save_recipients_read(&keys, &recipients, err))
		return NULL;
	for (size_t i = 0; i < recipients.count; i++) {
		age_recipient_text(recipients.items[i], text);
		tree_add(list, tree_new_string(arena, text));
	}
	tree_set(arena, copy, "encrypt-to", list);
	if (ca_file && !file_read_path(ca_file, 0, &ca) && !strstr(buf_str(&ca), "PRIVATE KEY"))
		tree_set_string(arena, copy, "s3-ca", buf_str(&ca));
	return copy;
}

static int create_kit(const char *path, const struct tree *profile,
		      const struct age_identities *keys, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf yaml = BUF_INIT(PROFILES_MAX), text = BUF_SECRET(PROFILES_MAX);
	const struct tree *portable = portable_profile(profile, arena, err);
	struct tree *document = tree_map(arena);

	tree_set_shared(arena, document, profile->key, portable);
	if (!portable || yaml_write(document, &yaml, err))
		return -1;
	bool is_full =
		add_lines("#", text_kit_txt, &text) ||
		buf_addf(&text, "#\n# The profile, as of %s:\n#\n", TIME_TEXT(now_unix())) ||
		add_lines(MARK, buf_str(&yaml), &text) ||
		buf_adds(&text, "#\n# The secret key; `age -d -i THIS-FILE` reads it, too:\n");
	for (size_t i = 0; i < keys->count && !is_full; i++)
		is_full = age_identity_text(&keys->items[i], &text) || buf_adds(&text, "\n");
	return is_full ? err_set(err, ERR_BUG, "the recovery kit is too long")
		       : age_keyfile_create(path, &text, err);
}

static bool has_keys(const struct age_identities *all, const struct age_identities *wanted)
{
	for (size_t i = 0; i < wanted->count; i++) {
		size_t k = 0;
		while (k < all->count &&
		       memcmp(all->items[k].recipient, wanted->items[i].recipient, AGE_KEY) != 0)
			k++;
		if (k == all->count)
			return false;
	}
	return wanted->count > 0;
}

/* -1 (UNSAFE): the file at `path` cannot stand for the kit that would be written. */
static int check_existing(const char *path, const struct tree *profile,
			  const struct age_identities *keys, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(age_identities) struct age_identities its_keys = { .count = 0 };
	struct err unread = ERR_INIT;
	const struct tree *kit = kit_read(path, arena, &its_keys, &unread);
	const char *store = tree_string(kit, "store");
	const char *why = !kit                            ? unread.text
			  : profiles_differ(kit, profile) ? "it is the kit of another cluster"
			  : !text_same(store, tree_string(profile, "store"))
				  ? arena_printf(arena, "it is the kit of another store, %s",
						 store ? store : "none")
			  : !has_keys(&its_keys, keys) ? "it has another key"
						       : NULL;

	if (!why) {
		if (!tree_same(tree_get(kit, "cluster-ca"), tree_get(profile, "cluster-ca")))
			log_warning("the cluster's CA has changed since %s was written: write a "
				    "new kit with --kit NEW-FILE",
				    path);
		return 0;
	}
	err_set(err, ERR_UNSAFE, "%s exists, and is never overwritten: %s", path, why);
	return err_hint(err, "keep that file, and name another for the new kit: --kit NEW-FILE");
}

int kit_write(const char *path, const struct tree *profile, bool dry_run,
	      enum profile_change *change, struct err *err)
{
	scoped(age_identities) struct age_identities keys = { .count = 0 };
	const struct texts files = profile_values(tree_get(profile, "identity"));
	struct stat st;

	for (size_t i = 0; i < files.count; i++)
		if (!(dry_run && file_is_missing(files.items[i])) &&
		    age_identities_file(&keys, files.items[i], err))
			return -1;
	*change = lstat(path, &st) ? PROFILE_CREATED : PROFILE_UNCHANGED;
	if (*change == PROFILE_UNCHANGED)
		return check_existing(path, profile, &keys, err);
	if (!files.count || (!dry_run && !keys.count)) {
		err_set(err, ERR_CONFIG, "a recovery kit needs the secret key");
		return err_hint(err, "name its file, which must not be a pipe: --identity FILE");
	}
	return dry_run ? 0 : create_kit(path, profile, &keys, err);
}
