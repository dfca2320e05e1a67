#include "store/stored_keys.h"

#include "store/clusters.h"
#include "store/signers.h"

enum recipe_fingerprint stored_keys_differ(const char *const a[], const char *const b[])
{
	enum recipe_fingerprint i = 0;

	while (i < RECIPE_FINGERPRINTS && (!a[i] || !b[i] || text_same(a[i], b[i])))
		i++;
	return i;
}

static bool is_ancestor(const struct catalog_entry *entry, const struct recipe *recipe)
{
	const struct recipe *r = &entry->recipe;
	const char *ca = r->cluster.ca_fingerprint, *own = recipe->cluster.ca_fingerprint;

	return entry->state == CATALOG_OK && r->taken_at <= recipe->taken_at &&
	       clusters_same(r, recipe) && (!ca || !own || text_same(ca, own)) &&
	       (!recipe->signer.ca || signers_trust(r, recipe->signer.ca));
}

const struct catalog_entry *stored_keys_find(const struct catalog *catalog,
					     const struct recipe *recipe,
					     const struct catalog_entry *after)
{
	const char *prints[RECIPE_FINGERPRINTS];

	memcpy(prints, recipe->fingerprints, sizeof(prints));
	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		const struct recipe *r = &entry->recipe;
		if (!is_ancestor(entry, recipe))
			continue;
		/* A CronJob may not read all keys.  Then they are as they were last seen. */
		for (size_t k = 0; k < RECIPE_FINGERPRINTS; k++)
			prints[k] = prints[k] ? prints[k] : r->fingerprints[k];
		/* Without the CA's fingerprint no control plane was read. */
		if (r->control_plane_files.name && r->fingerprints[RECIPE_CLUSTER_CA] &&
		    (!after || entry > after) &&
		    stored_keys_differ(prints, r->fingerprints) == RECIPE_FINGERPRINTS)
			return entry;
	}
	return NULL;
}
