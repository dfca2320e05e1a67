#include "cluster/signer_check.h"

#include "cluster/fingerprints.h"
#include "store/signers.h"

const char *signer_doubt(const struct snapshot *snapshot, const struct discovery *discovery)
{
	const struct metadata *metadata = &snapshot->metadata;
	const char *cas = pki_fingerprints_etcd_cas(discovery);

	if (snapshot->from_member)
		return NULL;
	if (!snapshot->has_metadata || !metadata->signer.ca)
		return "the snapshot is not signed";
	if (snapshot->hash_differs)
		return "the snapshot was changed after it was signed";
	if (!cas)
		return "the etcd CA of no node was read; --dry-run=server reads it";
	return signers_trust(metadata, cas) ? NULL : "it is signed under another etcd CA";
}

int signer_check(const struct snapshot_settings *settings, const struct snapshot *snapshot,
		 const struct discovery *discovery, struct err *err)
{
	const struct metadata *metadata = &snapshot->metadata;
	const char *cas = pki_fingerprints_etcd_cas(discovery);

	if (!snapshot->has_metadata || !metadata->signer.ca || signers_trust(metadata, cas))
		return 0;
	const bool lies =
		text_same(metadata->cluster.ca_fingerprint, discovery->cluster.ca_fingerprint);
	if (settings->ignores_signature && !lies)
		return 0;
	err_set(err, ERR_CORRUPT,
		"%s was not signed by this cluster, and may be forged: it is signed under the CA "
		"%s, and the etcd CA here is %.16s...",
		snapshot->shown, metadata->signer.ca, cas);
	if (lies)
		return err_hint(err,
				"name another snapshot, and find out who can write to the store");
	return err_hint(err,
			"check --context and --nodes, or name another snapshot.  If these hosts "
			"replace lost ones, reset them and see: kubectl etcd-backup help rebuild.  "
			"Whoever can write to the store can make such a one: use --ignore-check "
			"signature only if you know that this CA was yours");
}
