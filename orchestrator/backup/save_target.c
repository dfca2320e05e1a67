#include "backup/save_parts.h"

#include "snapshot/age/age_keyfile.h"
#include "snapshot/drill_report.h"
#include "store/clusters.h"
#include "store/signers.h"

#include <ctype.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *default_compression(const char *file)
{
	scoped(mem) char *name = mem_strdup(file ? file : "");

	if (!file)
		return "zstd";
	if (text_ends(name, ".age"))
		name[strlen(name) - 4] = '\0';
	return text_ends(name, ".zst") ? "zstd" : text_ends(name, ".gz") ? "gzip" : "none";
}

/* Catches a wrong --identity before a snapshot is stored that it cannot decrypt. */
static int check_identities(const struct save_target *target, struct err *err)
{
	const struct age_recipients *to = &target->recipients;

	for (size_t i = 0; i < target->keys->identities.count; i++)
		for (size_t k = 0; k < to->count; k++)
			if (memcmp(target->keys->identities.items[i].recipient, to->items[k],
				   AGE_KEY) == 0)
				return 0;
	if (!target->keys->identities.count || !to->count)
		return 0;
	err_set(err, ERR_USAGE, "no --identity matches a recipient of this snapshot");
	return err_hint(err, "save uses the identity to verify the stored snapshot: remove "
			     "--identity, or add its recipient with --encrypt-to");
}

int save_recipients_read(const struct save_settings *settings, struct age_recipients *out,
			 struct err *err)
{
	out->count = 0;
	for (size_t i = 0; i < settings->encrypt_to.count; i++)
		if (age_recipients_add(out, settings->encrypt_to.items[i], err))
			return err_in(err, "--encrypt-to");
	if (settings->recipients_file && age_recipients_file(out, settings->recipients_file, err))
		return err_in(err, "--recipients-file");
	return 0;
}

static int read_keys(struct save_target *target, const struct save_settings *settings,
		     struct err *err)
{
	if (save_recipients_read(settings, &target->recipients, err) ||
	    snapshot_keys_read(settings->keys, err))
		return -1;
	if (target->recipients.count && target->keys->passphrase.len)
		return err_set(err, ERR_USAGE,
			       "encrypt for recipients or with a passphrase, not both");
	target->encoder.recipients = &target->recipients;
	target->encoder.passphrase = &target->keys->passphrase;
	return check_identities(target, err);
}

static int check_encryption(const struct save_target *target, const struct save_settings *settings,
			    const char *file, struct err *err)
{
	bool encrypted = target->recipients.count || target->keys->passphrase.len;

	if (settings->with_pki == CHOICE_TRUE && !encrypted) {
		err_set(err, ERR_UNSAFE,
			"--with-pki saves the private keys of the cluster, so it needs encryption");
		return err_hint(err, "add --encrypt-to age1... (kubectl etcd-backup keygen creates "
				     "a key), or --recipients-file FILE");
	}
	if (encrypted && settings->plaintext)
		return err_set(err, ERR_USAGE,
			       "--plaintext cannot be combined with an encryption key");
	if (!encrypted && file && text_ends(file, ".age"))
		return err_set(err, ERR_USAGE, "%s: encryption needs a key: --encrypt-to age1...",
			       file);
	if (encrypted || settings->plaintext || !store_is_remote(target->url))
		return 0;
	err_set(err, ERR_UNSAFE,
		"%s: a snapshot holds every Secret of the cluster, and no encryption key was given",
		target->url);
	return err_hint(err,
			"add --encrypt-to age1... (kubectl etcd-backup keygen creates a key), or "
			"--plaintext if everyone with access to the store may read all Secrets");
}

static int check_no_file(const char *path, struct err *err)
{
	struct stat st;

	if (lstat(path, &st))
		return 0;
	err_set(err, ERR_FILE, "%s already exists", path);
	return err_hint(err, "a snapshot is never overwritten: choose another name");
}

static int use_stdout(struct save_target *target, const struct save_settings *settings,
		      struct err *err)
{
	target->to_stdout = true;
	target->url = target->file = "-";
	if (settings->with_pki == CHOICE_TRUE || settings->compare == CHOICE_TRUE)
		return err_set(err, ERR_USAGE,
			       "save - cannot be combined with --with-pki or --compare: only "
			       "the snapshot goes to standard output");
	if (settings->retry_ms)
		return err_set(err, ERR_USAGE,
			       "save - cannot be combined with --retry: data already written to "
			       "standard output cannot be taken back");
	if (!isatty(STDOUT_FILENO))
		return 0;
	err_set(err, ERR_USAGE, "refusing to write a binary snapshot to a terminal");
	return err_hint(err, "redirect the output: save - > prod.db, or save - | COMMAND");
}

static int use_file(struct save_target *target, const char *file, struct err *err)
{
	const char *slash = strrchr(file, '/');
	scoped(mem) char *metadata = mem_printf("%s.json", file);

	if (check_no_file(file, err) || check_no_file(metadata, err))
		return -1;
	target->url = slash ? arena_printf(target->arena, "%.*s/", (int)(slash - file), file) : ".";
	target->file = file;
	if (drill_report_is_name(metadata))
		return err_set(err, ERR_USAGE,
			       "%s: its metadata would be mistaken for a drill report", file);
	return store_name_check(slash ? slash + 1 : file, err);
}

int save_target_init(struct save_target *target, const struct save_settings *settings,
		     struct err *err)
{
	const char *file = settings->file;

	*target = (struct save_target){ .settings = settings,
					.arena = arena_new(),
					.keys = settings->keys };
	if (!file == !settings->store->to)
		return err_set(err, ERR_USAGE, "save needs FILE or --to URL%s",
			       file ? ", not both" : "");
	target->url = settings->store->to;
	if (file && (strcmp(file, "-") == 0 ? use_stdout(target, settings, err)
					    : use_file(target, file, err)))
		return -1;
	if (compress_parse(settings->compress ? settings->compress : default_compression(file),
			   &target->encoder.compress, err) ||
	    read_keys(target, settings, err))
		return -1;
	target->takes_pki = settings->with_pki != CHOICE_FALSE && !target->to_stdout &&
			    (target->recipients.count || target->keys->passphrase.len);
	return check_encryption(target, settings, file, err);
}

/* Replaces unsafe characters with '-', and strips a leading '-', which would look like a flag. */
static const char *safe_name(struct arena *arena, const char *text)
{
	char *name = arena_printf(arena, "%.80s", text);

	for (char *at = name; *at; at++)
		if ((!isalnum((unsigned char)*at) && !strchr("._-", *at)) ||
		    strncmp(at, "..", 2) == 0)
			*at = '-';
	name += strspn(name, "-.");
	return *name ? name : "cluster";
}

/* "prod-20260821T104107Z" */
void save_target_name(struct save_target *target, const char *cluster)
{
	const char *when = TIME_TEXT(now_unix());

	target->stem = arena_printf(target->arena, "%s-%.4s%.2s%.2sT%.2s%.2s%.2sZ",
				    safe_name(target->arena, cluster), when, when + 5, when + 8,
				    when + 11, when + 14, when + 17);
}

static int check_no_object(const struct save_target *target, struct store *store, const char *name,
			   struct err *err)
{
	struct store_object object;
	bool found;

	if (store_find(store, name, &object, &found, err))
		return -1;
	if (!found)
		return 0;
	err_set(err, ERR_STORE, "%s: %s already exists", target->url, name);
	return err_hint(err, "a snapshot is never overwritten: choose another name");
}

int save_object_open(struct save_object *object, struct save_target *target, const char *member,
		     int cancel_fd, struct err *err)
{
	struct arena *arena = target->arena;
	const char *slash = target->file ? strrchr(target->file, '/') : NULL;

	if (target->to_stdout) {
		object->shown = object->snapshot = target->file;
		return 0;
	}
	if (store_options_open(target->settings->store, target->url, cancel_fd, &object->store,
			       err))
		return -1;
	if (target->file) {
		object->shown = target->file;
		object->snapshot = slash ? slash + 1 : target->file;
	} else {
		object->shown = member ? arena_printf(arena, "%s-%s", target->stem,
						      safe_name(arena, member))
				       : target->stem;
		object->snapshot = arena_printf(arena, "%s%s", object->shown,
						encoder_suffix(&target->encoder));
	}
	const char *stem = target->file ? object->snapshot : object->shown;
	object->metadata = arena_printf(arena, "%s.json", stem);
	if (target->takes_pki) /* the snapshot's ending without ".db" */
		object->pki = arena_printf(arena, "%s.pki.tar%s", stem,
					   encoder_suffix(&target->encoder) + strlen(".db"));
	if (check_no_object(target, object->store, object->snapshot, err) ||
	    check_no_object(target, object->store, object->metadata, err))
		return -1;
	return object->pki ? check_no_object(target, object->store, object->pki, err) : 0;
}

void save_remove_stored(struct store *store, const char *name)
{
	struct err why = ERR_INIT;

	if (!store || !name || !store_remove(store, name, &why) || store_lacks(store, name))
		return;
	log_at(0, "%s could not be removed, and remains in the store without a metadata file: %s",
	       name, why.text);
}

void save_object_remove(struct save_object *object)
{
	save_remove_stored(object->store, object->snapshot);
	save_remove_stored(object->store, object->pki);
}

/* How many metadata files are read: the newest may belong to other clusters of the same name. */
enum { CANDIDATES_MAX = 32 };

struct candidates {
	struct arena *arena;
	size_t cluster_len;                /* length of the cluster's name in `names` */
	const char *names[CANDIDATES_MAX]; /* of metadata files, newest first */
	size_t count;
};

static int add_candidate(void *arg, const struct store_object *object, struct err *err)
{
	struct candidates *c = arg;
	const char *name = object->name;
	size_t at = c->count;
	uint64_t ignored;

	(void)err;
	/* The prefix "prod-" also matches snapshots of a cluster called "prod-2eu". */
	if (!catalog_is_metadata(name) || catalog_name_cluster(name, &ignored) != c->cluster_len)
		return 0;
	while (at && strcmp(c->names[at - 1], name) < 0)
		at--;
	if (at == CANDIDATES_MAX)
		return 0;
	c->count += c->count < CANDIDATES_MAX;
	memmove(c->names + at + 1, c->names + at, (c->count - 1 - at) * sizeof(*c->names));
	c->names[at] = arena_strdup(c->arena, name);
	return 0;
}

/*
 * A missing link matters: `list --check` follows the chain of metadata files to find lost
 * snapshots.
 */
static void warn_no_previous(const char *name, const char *why)
{
	log_at(0, "cannot link to %s as the previous snapshot: its metadata cannot be read: %s",
	       name, why);
}

int save_target_previous(struct save_target *target, struct store *store,
			 const struct metadata *own, struct metadata *metadata, const char **former,
			 struct err *err)
{
	struct arena *arena = target->arena;
	const char *prefix = arena_printf(arena, "%s-", safe_name(arena, own->cluster.name));
	struct candidates found = { .arena = arena, .cluster_len = strlen(prefix) - 1 };

	if (target->file)
		return 0;
	/* A directory that does not exist yet cannot be listed.  The first snapshot creates it. */
	if (store_list(store, prefix, add_candidate, &found, err))
		return store_lacks(store, "none.json") ? (*err = ERR_INIT, 0) : -1;
	for (size_t i = 0; i < found.count; i++) {
		size_t len = strlen(found.names[i]) - strlen(".json");
		const char *name = arena_strndup(arena, found.names[i], len);
		struct catalog_entry entry;
		struct err why = ERR_INIT;
		bool gone;
		if (catalog_find(store, arena, name, &entry, &gone, &why)) {
			if (gone)
				continue;
			if (why.code != ERR_CANCELLED)
				warn_no_previous(name, why.text);
			return 0; /* a new snapshot must not fail because of an old one */
		}
		if (entry.state == CATALOG_UNREAD)
			warn_no_previous(name, entry.error);
		if (!*former && entry.state == CATALOG_OK &&
		    clusters_replaced(own, &entry.metadata) &&
		    signers_trust(&entry.metadata, own->cluster.ca_fingerprint))
			*former = name;
		if (entry.state == CATALOG_UNREAD || entry.metadata.wrong_signature ||
		    entry.dated_in_future || !clusters_same(own, &entry.metadata))
			continue;
		if (entry.metadata.cluster_uid)
			*former = NULL;
		metadata->previous = name;
		metadata->previous_sha256 = entry.metadata.sha256;
		return 0;
	}
	return 0;
}

void save_target_release(struct save_target *target)
{
	arena_free(target->arena);
	*target = (struct save_target){ .arena = NULL };
}
