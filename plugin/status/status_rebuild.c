/*
 * status_rebuild: whether the store alone could rebuild the cluster.  It goes by the metadata
 * files, so it needs no secret key.
 */
#include "cluster/fingerprints.h"
#include "kube/key_names.h"
#include "plugin/status/status.h"
#include "store/clusters.h"
#include "store/stored_keys.h"

static const char *find_obstacle(struct arena *arena, const struct metadata *own,
				 const struct backup_status *b)
{
	char key[KEY_NAME_SIZE];

	if (!b->newest || b->newest->state != CATALOG_OK)
		return "there is no complete snapshot";
	if (!b->keys)
		return "the control plane's files are not saved for the newest snapshot";
	const char *saved = b->keys->metadata.saved_keys;
	if (saved && key_names_lack(saved, b->newest->metadata.needed_keys, key))
		return arena_printf(arena,
				    "the newest snapshot needs the encryption key %s, which the "
				    "files of %s lack",
				    key, b->keys->name);
	const char *changed = pki_fingerprints_changed(own, &b->keys->metadata);
	return changed ? arena_printf(arena, "%s has changed since %s", changed, b->keys->name)
		       : NULL;
}

/* A later snapshot without the files does not make up for those of an earlier one. */
static const char *find_outdated(struct arena *arena, const struct metadata *own,
				 const struct catalog *catalog, const struct catalog_entry *newest)
{
	const struct catalog_entry *last = newest;

	for (size_t i = catalog->count; i--;) {
		const struct catalog_entry *entry = &catalog->entries[i];
		if (entry->state == CATALOG_OK && entry->metadata.control_plane_files.name &&
		    !clusters_differ(own, &entry->metadata))
			last = entry;
	}
	const char *changed = last ? pki_fingerprints_changed(own, &last->metadata) : NULL;
	return changed ? arena_printf(arena, "%s has changed since %s", changed, last->name) : NULL;
}

/* A new snapshot would not help here, so that must not be the advice. */
static const char *advise_lost_key(struct arena *arena, const struct metadata *own,
				   const struct catalog *catalog, const char *key)
{
	const struct catalog_entry *last = stored_keys_find_named(catalog, own, key);

	if (!last)
		return "no files in the store have that key: put it back into the encryption "
		       "configuration from a copy of your own";
	return arena_printf(arena,
			    "the last files that %s that key are %s: put it back with kubectl "
			    "etcd-backup repair files",
			    last->metadata.saved_keys ? "have" : "may have",
			    last->metadata.control_plane_files.name);
}

void status_find_rebuild(struct arena *arena, const struct metadata *own,
			 const struct catalog *catalog, struct backup_status *out)
{
	out->keys = out->newest ? stored_keys_find(catalog, &out->newest->metadata, NULL) : NULL;
	out->outdated = find_outdated(arena, own, catalog, out->newest);
	out->no_rebuild = find_obstacle(arena, own, out);
	out->lacks_files = out->no_rebuild && out->newest && out->newest->state == CATALOG_OK;
	out->could_save_files = own->fingerprints[METADATA_CLUSTER_CA] != NULL;
	if (out->lost_key) {
		out->no_rebuild = arena_printf(
			arena, "the data needs the encryption key %s, which an API server lacks",
			out->lost_key);
		out->for_rebuild = advise_lost_key(arena, own, catalog, out->lost_key);
	} else if (!out->keys || out->no_rebuild) {
		out->for_rebuild = arena_printf(
			arena,
			"run: kubectl etcd-backup save --to %s --with-pki --encrypt-to age1...",
			out->url);
	} else if (cluster_is_external(&own->cluster)) {
		out->no_rebuild = "the files are saved, but rebuild makes no external etcd";
		out->for_rebuild = "for the way by hand, see docs/rebuild.md";
	} else if (out->keys->metadata.lacking_keys) {
		out->no_rebuild = arena_printf(arena, "the nodes did not have %s",
					       out->keys->metadata.lacking_keys);
		out->for_rebuild = "keep that safe, for rebuild --pki DIR";
	} else if (!out->could_save_files) {
		out->no_rebuild = "no control plane's CA was read, so its keys may have changed";
		out->for_rebuild = arena_printf(
			arena, "run status again when one answers.  If they are lost, %s has them",
			out->keys->metadata.control_plane_files.name);
	}
}
