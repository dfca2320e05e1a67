/*
 * status_rebuild: whether the store alone could rebuild the cluster.  It goes by the metadata files, so it
 * needs no secret key.
 */
#include "cluster/fingerprints.h"
#include "plugin/status/status.h"
#include "store/clusters.h"
#include "store/stored_keys.h"

static const char *find_obstacle(struct arena *arena, const struct metadata *own,
				 const struct backup_status *b)
{
	if (!b->newest || b->newest->state != CATALOG_OK)
		return "there is no complete snapshot";
	if (!b->keys)
		return "the control plane's files are not saved for the newest snapshot";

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

void status_find_rebuild(struct arena *arena, const struct metadata *own,
			 const struct catalog *catalog, struct backup_status *out)
{
	out->keys = out->newest ? stored_keys_find(catalog, &out->newest->metadata, NULL) : NULL;
	out->outdated = find_outdated(arena, own, catalog, out->newest);
	out->no_rebuild = find_obstacle(arena, own, out);
	if (out->no_rebuild) {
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
	} else if (!own->fingerprints[METADATA_CLUSTER_CA]) {
		out->no_rebuild = "no control plane was read, so its keys may have changed";
		out->for_rebuild = "run status again when one answers";
	}
}
