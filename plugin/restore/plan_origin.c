/* plan_origin: the part of plan.h that asks whether a snapshot is of this cluster. */
#include "base/certificate.h"
#include "base/mem.h"
#include "plugin/restore/plan.h"

int plan_check_metadata(const struct plan_settings *settings, const struct metadata *metadata,
			const struct cluster *now, struct err *err)
{
	if (!metadata || settings->ignores_origin || !metadata->cluster.ca_fingerprint ||
	    !now->ca_fingerprint ||
	    strcmp(metadata->cluster.ca_fingerprint, now->ca_fingerprint) == 0)
		return 0;
	err_set(err, ERR_UNSAFE,
		"this snapshot is from another cluster: \"%s\", whose etcd CA is %.16s..., and "
		"here it is %.16s...",
		metadata->cluster.name, metadata->cluster.ca_fingerprint, now->ca_fingerprint);
	return err_hint(
		err, "check --context and --nodes.  If these hosts replace lost ones, reset "
		     "them and see: kubectl etcd-backup help rebuild.  If the cluster really got "
		     "a new CA, and you know who has made this snapshot: --ignore-check origin");
}

/* Whether the snapshot has one of these nodes, or does not tell its own. */
static bool has_a_node(const struct name_set *nodes, const struct cluster *now)
{
	for (size_t i = 0; i < cluster_host_count(now); i++) {
		const struct host_ref host = cluster_host(now, i);
		if (name_set_has(nodes, host.name) ||
		    (host.member && host.member->name && name_set_has(nodes, host.member->name)))
			return true;
	}
	return !nodes->count || nodes->incomplete;
}

int plan_check_objects(const struct plan_settings *settings, const struct side_effects *snapshot,
		       const struct cluster *now, const char *ca, const char *uid, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const bool has_ca = ca && snapshot->cluster_ca[0], has_uid = uid && snapshot->uid[0];

	/* a rebuilt cluster has a new uid, and a CA can be rotated: either one may differ */
	if (settings->ignores_origin ||
	    (has_ca && certificate_fingerprints_share(ca, snapshot->cluster_ca)))
		return 0;
	if (has_a_node(&snapshot->nodes, now) &&
	    (has_uid ? strcmp(uid, snapshot->uid) == 0 : !has_ca))
		return 0;
	if (has_ca)
		err_set(err, ERR_UNSAFE,
			"this snapshot is from another cluster: its CA is %.16s..., and here it is "
			"%.16s...",
			snapshot->cluster_ca, ca);
	else if (has_uid && strcmp(uid, snapshot->uid) != 0)
		err_set(err, ERR_UNSAFE,
			"this snapshot is from another cluster: its kube-system has the uid %s, "
			"and here it is %s",
			snapshot->uid, uid);
	else
		err_set(err, ERR_UNSAFE, "this snapshot is from another cluster: its nodes are %s",
			name_set_text(&snapshot->nodes, 5, arena));
	return err_hint(err,
			"if these hosts replace lost ones, reset them and see: kubectl etcd-backup "
			"help rebuild.  If the old keys are lost, too: --ignore-check origin");
}
