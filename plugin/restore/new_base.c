#include "plugin/restore/new_base.h"

#include "plugin/cli/output.h"

#include <string.h>

#define NEEDED "--at needs a snapshot from after this restore"

static void take_snapshot(const struct save_settings *settings,
			  const struct discover_settings *access)
{
	const struct without_settings none = { .assume_down = false };
	const struct discover_settings after = { .kube = access->kube,
						 .ssh = access->ssh,
						 .without = &none,
						 .known = access->known,
						 .store = settings->store,
						 .nodes = access->nodes };
	scoped(save_target) struct save_target target = { .arena = NULL };
	scoped(discovery) struct discovery d = { .arena = NULL };
	scoped(save_result) struct save_result saved = { .count = 0 };
	struct err err = ERR_INIT;

	if (save_target_init(&target, settings, &err) || save_discover(&after, &d, &err) ||
	    snapshot_save(&target, &d, NULL, &saved, &err))
		print_warning("%s%s.  Try again: kubectl etcd-backup save --to %s",
			      saved.count ? "" : NEEDED ", but none was saved: ", err.text,
			      settings->store->to);
	if (saved.count)
		print_notice("A new snapshot is saved, for --at to start from: %s",
			     saved.snapshots[0].name);
}

void save_new_base(const struct save_settings *given, const struct discover_settings *access,
		   const struct snapshot *restored)
{
	const struct metadata *metadata = &restored->metadata;
	const bool has_url = restored->location && strstr(restored->location, "://");
	const bool has_recipients = given->recipients_file || given->encrypt_to.count;
	const bool has_key = has_recipients || given->keys->passphrase_file;
	struct store_options store = *given->store;
	struct snapshot_keys no_keys = { .is_read = true };
	struct save_settings settings = {
		.store = &store,
		/* those that opened the old snapshot need not fit the recipients */
		.keys = has_recipients ? &no_keys : given->keys,
		.recipients_file = given->recipients_file,
		.encrypt_to = given->encrypt_to,
		.quiet = true
	};

	store.to = has_url ? restored->location : store.from;
	store.from = NULL;
	if (!store.to)
		return;
	if (!store.cluster_name && metadata->stored.encryption)
		store.cluster_name = metadata->cluster.name;
	/* it will be the latest, so it must be as secret as the others */
	settings.plaintext = !has_key && text_same(restored->location, store.to) &&
			     text_same(metadata->stored.encryption, "none");
	if (has_key || settings.plaintext)
		take_snapshot(&settings, access);
	else
		print_notice(NEEDED ".  With your usual keys: kubectl etcd-backup save --to %s",
			     store.to);
}
