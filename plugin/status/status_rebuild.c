/*
 * status_rebuild: whether the store alone could rebuild the cluster.  It goes by the metadata files, so it
 * needs no secret key.
 */
#include "cluster/fingerprints.h"
#include "plugin/status/status.h"
#include "store/stored_keys.h"

static const char *bare_version(const struct metadata *metadata)
{
	const char *version = metadata->cluster.kubernetes_version;

	return version && *version == 'v' ? version + 1 : version;
}

static const char *find_obstacle(struct arena *arena, const struct metadata *own,
				 const struct backup_status *b)
{
	if (!b->newest || b->newest->state != CATALOG_OK)
		return "there is no complete snapshot";
	if (!b->keys)
		return "the control plane's files are not saved for the newest snapshot";

	const struct metadata *before = &b->keys->metadata;
	const enum metadata_fingerprint key =
		stored_keys_differ(own->fingerprints, before->fingerprints);
	const char *ca = own->cluster.ca_fingerprint, *old_ca = before->cluster.ca_fingerprint;
	const char *changed = NULL;
	if (key < METADATA_FINGERPRINTS)
		changed = pki_fingerprint_name(key);
	else if (ca && old_ca && !text_same(ca, old_ca))
		changed = "the etcd CA";
	else if (text_minor_differs(bare_version(own), bare_version(before)))
		changed = "the version of Kubernetes";
	return changed ? arena_printf(arena, "%s has changed since %s", changed, b->keys->name)
		       : NULL;
}

void status_find_rebuild(struct arena *arena, const struct metadata *own,
			 const struct catalog *catalog, struct backup_status *out)
{
	out->keys = out->newest ? stored_keys_find(catalog, &out->newest->metadata, NULL) : NULL;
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
