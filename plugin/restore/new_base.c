#include "plugin/restore/new_base.h"

#include "base/file.h"
#include "cluster/fingerprints.h"

#define NEEDED "--at needs a snapshot from after this run"

static bool has_recipients(const struct save_settings *settings)
{
	return settings->recipients_file || settings->encrypt_to.count;
}

static bool has_key(const struct save_settings *settings)
{
	return has_recipients(settings) || settings->keys->passphrase_file;
}

bool new_base_may_be_plaintext(const char *signer, const char *etcd_cas)
{
	return signer && etcd_cas && certificate_fingerprints_share(signer, etcd_cas);
}

static int check_plaintext(const struct save_settings *settings, const struct tree *base,
			   const struct discovery *d, struct err *err)
{
	if (!settings->plaintext || new_base_may_be_plaintext(tree_string(base, "plaintextSigner"),
							      pki_fingerprints_etcd_cas(d)))
		return 0;
	return err_set(err, ERR_UNSAFE,
		       "no recipient is known, and the store's unencrypted snapshot was not signed "
		       "by this cluster");
}

static void take_snapshot(const struct save_settings *settings,
			  const struct discover_settings *access, const struct tree *base)
{
	const char *nodes = access->nodes ? access->nodes : tree_string(base, "nodes");
	const struct without_settings none = { .assume_down = false };
	const struct discover_settings after = { .kube = access->kube,
						 .ssh = access->ssh,
						 .without = &none,
						 .known = access->known,
						 .store = settings->store,
						 .nodes = nodes };
	scoped(save_target) struct save_target target = { .arena = NULL };
	scoped(discovery) struct discovery d = { .arena = NULL };
	scoped(save_result) struct save_result saved = { .count = 0 };
	struct err err = ERR_INIT;

	if (save_target_init(&target, settings, &err) || save_discover(&after, &d, &err) ||
	    check_plaintext(settings, base, &d, &err) ||
	    snapshot_save(&target, &d, NULL, &saved, &err))
		print_warning("%s%s.  With your usual keys: kubectl etcd-backup save --to %s",
			      saved.count ? "" : NEEDED ", but none was saved: ", err.text,
			      settings->store->to);
	if (saved.count)
		print_notice("A new snapshot is saved, for --at to start from: %s",
			     saved.snapshots[0].name);
}

/* The settings of the store that the journal keeps.  None of them is a secret. */
static const struct {
	const char *key;
	size_t offset;
} store_fields[] = {
	{ "to", offsetof(struct store_options, to) },
	{ "cluster", offsetof(struct store_options, cluster_name) },
	{ "pathStyle", offsetof(struct store_options, path_style) },
	{ "endpoint", offsetof(struct store_options, s3.endpoint) },
	{ "region", offsetof(struct store_options, s3.region) },
	{ "profile", offsetof(struct store_options, s3.profile) },
	{ "caFile", offsetof(struct store_options, s3.ca_file) },
	{ "sse", offsetof(struct store_options, s3.sse) },
	{ "kmsKeyID", offsetof(struct store_options, s3.kms_key_id) },
};

static const char **store_field(struct store_options *store, size_t i)
{
	return (const char **)((char *)store + store_fields[i].offset);
}

struct tree *new_base_plan(const struct save_settings *given,
			   const struct discover_settings *access, const struct plan *plan)
{
	const struct snapshot *restored = &plan->snapshot;
	const char *encryption = restored->metadata.stored.encryption;
	const bool has_url = restored->location && strstr(restored->location, "://");
	const char *to = has_url ? restored->location : given->store->from;
	struct arena *arena = plan->arena;
	struct tree *base = tree_map(arena), *recipients = tree_list(arena);
	struct store_options store = *given->store;

	store.to = file_absolute(arena, to);
	store.s3.ca_file = file_absolute(arena, store.s3.ca_file);
	if (!store.cluster_name && encryption)
		store.cluster_name = restored->metadata.cluster.name;
	for (size_t i = 0; i < LENGTH(store_fields); i++)
		tree_set_string(arena, base, store_fields[i].key, *store_field(&store, i));
	for (size_t i = 0; i < given->encrypt_to.count; i++)
		if (strncmp(given->encrypt_to.items[i], "age1", 4) == 0) /* never a secret key */
			tree_add(recipients, tree_new_string(arena, given->encrypt_to.items[i]));
	tree_set(arena, base, "encryptTo", recipients);
	tree_set_string(arena, base, "recipientsFile", file_lasting(arena, given->recipients_file));
	tree_set_string(arena, base, "passphraseFile",
			file_lasting(arena, given->keys->passphrase_file));
	tree_set_string(arena, base, "nodes", access->nodes);
	/*
 * The new snapshot will be the latest, so it must be as secret as the others.  Whoever can
 * write to the store can claim that they are plaintext, so the claim goes with its signer.
 */
	const bool user_encrypts = has_key(given) || given->keys->identity_files.count;
	if (!user_encrypts && text_same(restored->location, to) && text_same(encryption, "none"))
		tree_set_string(arena, base, "plaintextSigner",
				restored->has_metadata ? restored->metadata.signer.ca
						       : restored->store_signer);
	return to ? base : NULL;
}

void new_base_save(const struct save_settings *given, const struct discover_settings *access,
		   const struct plan *plan)
{
	const struct tree *base = tree_get(plan->own, "newBase");
	struct store_options store = *given->store;
	struct snapshot_keys kept = { .passphrase_file = tree_string(base, "passphraseFile") },
			     none = { .is_read = true };
	struct save_settings settings = { .store = &store, .keys = given->keys, .quiet = true };

	if (!base && !(base = new_base_plan(given, access, plan)))
		return;
	for (size_t i = 0; i < LENGTH(store_fields); i++)
		*store_field(&store, i) = tree_string(base, store_fields[i].key);
	store.from = NULL;
	settings.recipients_file = tree_string(base, "recipientsFile");
	for (const struct tree *at = tree_first(base, "encryptTo");
	     at && settings.encrypt_to.count < TEXTS_MAX; at = at->next)
		settings.encrypt_to.items[settings.encrypt_to.count++] = at->text;
	if (!has_recipients(&settings) || (given->recipients_file && !settings.recipients_file)) {
		settings.recipients_file = given->recipients_file;
		settings.encrypt_to = given->encrypt_to;
	}
	/* The keys that opened the old snapshot need not fit the recipients. */
	if (has_recipients(&settings) || !given->keys->passphrase_file)
		settings.keys = has_recipients(&settings) ? &none : &kept;
	settings.plaintext = !has_key(&settings) && tree_string(base, "plaintextSigner");
	if (has_key(&settings) || settings.plaintext)
		take_snapshot(&settings, access, base);
	else
		print_notice(NEEDED ".  With your usual keys: kubectl etcd-backup save --to %s",
			     store.to);
	snapshot_keys_release(&kept);
}
