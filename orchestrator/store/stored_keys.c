#include "store/stored_keys.h"

#include "kube/key_names.h"
#include "store/clusters.h"
#include "store/signers.h"

enum metadata_fingerprint stored_keys_differ(const char *const a[], const char *const b[])
{
	enum metadata_fingerprint i = 0;

	while (i < METADATA_FINGERPRINTS && (!a[i] || !b[i] || text_same(a[i], b[i])))
		i++;
	return i;
}

static bool is_ancestor(const struct catalog_entry *entry, const struct metadata *metadata)
{
	const struct metadata *r = &entry->metadata;
	const char *ca = r->cluster.ca_fingerprint, *own = metadata->cluster.ca_fingerprint;

	return entry->state == CATALOG_OK && r->taken_at <= metadata->taken_at &&
	       clusters_same(r, metadata) && (!ca || !own || text_same(ca, own)) &&
	       (!metadata->signer.ca || signers_trust(r, metadata->signer.ca));
}

const struct catalog_entry *stored_keys_find(const struct catalog *catalog,
					     const struct metadata *metadata,
					     const struct catalog_entry *after)
{
	const char *prints[METADATA_FINGERPRINTS];

	memcpy(prints, metadata->fingerprints, sizeof(prints));
	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		const struct metadata *r = &entry->metadata;
		if (!is_ancestor(entry, metadata))
			continue;
		/* A CronJob may not read all keys.  Then they are as they were last seen. */
		for (size_t k = 0; k < METADATA_FINGERPRINTS; k++)
			prints[k] = prints[k] ? prints[k] : r->fingerprints[k];
		/* Without the CA's fingerprint no control plane was read. */
		if (r->control_plane_files.name && r->fingerprints[METADATA_CLUSTER_CA] &&
		    (!after || entry > after) &&
		    stored_keys_differ(prints, r->fingerprints) == METADATA_FINGERPRINTS)
			return entry;
	}
	return NULL;
}

const struct catalog_entry *stored_keys_find_named(const struct catalog *catalog,
						   const struct metadata *metadata,
						   const char *name)
{
	const struct catalog_entry *maybe = NULL;

	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		const struct metadata *r = &entry->metadata;
		if (entry->state != CATALOG_OK || !r->control_plane_files.name ||
		    clusters_differ(r, metadata))
			continue;
		if (key_names_has(r->saved_keys, name))
			return entry;
		if (!maybe && !r->saved_keys &&
		    !text_same(r->fingerprints[METADATA_ENCRYPTION], "none"))
			maybe = entry;
	}
	return maybe;
}
