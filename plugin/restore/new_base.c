/* new_base: the snapshot that ends a restore.  No older one is a base for the WAL that begins now. */
#include "plugin/cli/options.h"

#include <string.h>

/* NULL: none is known. */
static const char *known_store(const struct options *opts, const struct snapshot *restored)
{
	return restored->location && strstr(restored->location, "://") ? restored->location
								       : opts->store.from;
}

void save_new_base(const struct options *opts, const struct snapshot *restored)
{
	const struct metadata *metadata = &restored->metadata;
	const char *url = known_store(opts, restored);
	struct options save = { .program = opts->program,
				.command = "save",
				.print.quiet = true,
				.kube = opts->kube,
				.ssh = opts->ssh,
				.store = opts->store,
				.discover.nodes = opts->discover.nodes,
				.keys.passphrase_file = opts->keys.passphrase_file,
				.save = opts->save };
	const bool has_recipients = opts->save.recipients_file || opts->save.encrypt_to.count;
	const bool has_key = has_recipients || opts->keys.passphrase_file;
	struct err err = ERR_INIT;

	/* the store may be another cluster's, and this would become its latest snapshot */
	if (!url || opts->plan.force_other_cluster || opts->snapshot.force_signer)
		return;
	save.store.to = url;
	save.store.from = NULL;
	if (!save.store.cluster_name && metadata->stored.encryption)
		save.store.cluster_name = metadata->cluster.name;
	if (has_recipients)
		save.keys.passphrase_file = NULL;
	save.save.is_aside = true;
	/* it will be the latest, so it must be as secret as the others */
	save.save.plaintext = !has_key && text_same(restored->location, url) &&
			      text_same(metadata->stored.encryption, "none");
	if (!has_key && !save.save.plaintext)
		print_notice(
			"--at needs a snapshot from after this restore.  With your usual keys: "
			"kubectl etcd-backup save --to %s",
			url);
	else if (command_find("save")->run(options_link(&save), &err))
		print_warning("--at needs a snapshot from after this restore, but none was saved: "
			      "%s.  Try again: kubectl etcd-backup save --to %s",
			      err.text, url);
}
