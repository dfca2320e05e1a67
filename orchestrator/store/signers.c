#include "store/signers.h"

bool signers_trust(const struct metadata *metadata, const char *cas)
{
	return metadata->signer.ca &&
	       (!cas || certificate_fingerprints_share(metadata->signer.ca, cas));
}

void signers_distrust(struct catalog *catalog, const char *cas, bool spare_older)
{
	uint64_t signed_since = UINT64_MAX;

	for (size_t i = 0; i < catalog->count; i++) {
		const struct metadata *r = &catalog->entries[i].metadata;
		if (signers_trust(r, cas) && r->taken_at < signed_since)
			signed_since = r->taken_at;
	}
	for (size_t i = 0; i < catalog->count; i++) {
		struct catalog_entry *entry = &catalog->entries[i];
		const struct metadata *r = &entry->metadata;
		if (entry->state != CATALOG_OK || signers_trust(r, cas) ||
		    (r->taken_at < signed_since && (!r->signer.ca || spare_older)))
			continue;
		entry->state = CATALOG_UNTRUSTED;
		entry->error = r->signer.ca ? "it is signed under another etcd CA"
					    : "it is not signed, though earlier snapshots are";
	}
}
