#include "plugin/restore/plan_signature.h"

#include "cluster/fingerprints.h"
#include "pitr/pitr.h"
#include "store/signers.h"

const char *plan_signature_doubt(const struct plan *plan, const struct discovery *discovery)
{
	const struct metadata *metadata = plan_metadata(plan);
	const char *cas = pki_fingerprints_etcd_cas(discovery);

	if (plan->snapshot.recovery && plan->snapshot.recovery->from_member)
		return NULL;
	if (!metadata || !metadata->signer.ca)
		return "the snapshot is not signed";
	if (plan->snapshot.hash_differs)
		return "the snapshot was changed after it was signed";
	if (!cas)
		return "the etcd CA of no node was read; --dry-run=server reads it";
	return signers_trust(metadata, cas) ? NULL : "it is signed under another etcd CA";
}

int plan_signature_check(const struct plan_settings *settings, const struct plan *plan,
			 const struct discovery *discovery, struct err *err)
{
	const struct metadata *metadata = plan_metadata(plan);
	const char *cas = pki_fingerprints_etcd_cas(discovery);

	if (!metadata || !metadata->signer.ca || signers_trust(metadata, cas))
		return 0;
	const bool lies =
		text_same(metadata->cluster.ca_fingerprint, discovery->cluster.ca_fingerprint);
	if (settings->snapshot->force_signer && !lies)
		return 0;
	err_set(err, ERR_CORRUPT,
		"%s was not signed by this cluster, and may be forged: it is signed under the CA "
		"%s, and the etcd CA here is %.16s...",
		plan->snapshot.shown, metadata->signer.ca, cas);
	if (lies)
		return err_hint(err,
				"name another snapshot, and find out who can write to the store");
	return err_hint(err,
			"check --context and --nodes, or name another snapshot.  If these hosts "
			"replace lost ones, reset them and see: kubectl etcd-backup help rebuild.  "
			"Whoever can write "
			"to the store can make such a one: use --force-signer only if you know "
			"that this CA was yours");
}
