#include "cluster/known_cluster.h"

#include "base/certificate.h"
#include "cluster/fingerprints.h"

enum choice known_cluster_fits(const struct known_cluster *known, const char *cluster_ca,
			       const char *etcd_ca)
{
	const bool by_cluster = known->cluster_ca && cluster_ca;
	const bool by_etcd = known->etcd_ca && etcd_ca;

	if ((by_cluster && certificate_fingerprints_share(known->cluster_ca, cluster_ca)) ||
	    (by_etcd && certificate_fingerprints_share(known->etcd_ca, etcd_ca)))
		return CHOICE_TRUE;
	return by_cluster || by_etcd ? CHOICE_FALSE : CHOICE_DEFAULT;
}

bool known_cluster_is_newer(const struct known_cluster *known, uint64_t taken_at)
{
	return known && known->nodes && (!known->nodes_since || known->nodes_since > taken_at);
}

void known_cluster_pin(const struct known_cluster *known, struct cluster *where)
{
	if (cluster_is_rehearsal(where)) /* the pinned addresses lead to the real cluster */
		return;
	for (size_t k = 0; known && known->pinned && k < known->pinned->count; k++) {
		const struct member *pinned = &known->pinned->members[k];
		for (size_t i = 0; i < where->count; i++)
			if (text_same(where->members[i].node, pinned->node))
				where->members[i].address = pinned->address;
		for (size_t i = 0; i < where->other_count; i++)
			if (text_same(where->others[i].name, pinned->node))
				where->others[i].address = pinned->address;
	}
}

struct tree *known_cluster_list(const struct discovery *d, struct arena *arena)
{
	struct tree *list = tree_list(arena);

	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		const struct node *node = &d->hosts[i].node;
		struct tree *one = tree_map(arena);
		tree_set_string(arena, one, "name", node->name);
		tree_set_string(arena, one, "address", node->address);
		if (i >= d->cluster.count)
			tree_set_bool(arena, one, "etcd", false);
		if (node->host_key && *node->host_key)
			tree_set_string(arena, one, "host-key", node->host_key);
		tree_add(list, one);
	}
	return list;
}

int known_cluster_check(const struct known_cluster *known, struct discovery *d, struct err *err)
{
	if (!known)
		return 0;
	const char *etcd_ca = pki_fingerprints_etcd_cas(d);
	enum choice fits = known_cluster_fits(known, NULL, etcd_ca);

	if (fits != CHOICE_TRUE && known->cluster_ca) /* this one costs a round trip */
		fits = known_cluster_fits(known, pki_fingerprints_cluster_ca(d), etcd_ca);
	if (fits == CHOICE_FALSE && pki_fingerprints_were_recreated(d, known->cluster_ca))
		return d->allow_other_ca ? 0 : pki_fingerprints_refuse_recreated(err);
	if (fits == CHOICE_FALSE) {
		err_set(err, ERR_UNSAFE,
			"%s is of another cluster than the nodes %.300s: their CAs differ",
			known->source, cluster_hosts_text(&d->cluster, 0, d->arena));
		return err_hint(err, "check --profile, --kit and --nodes; --profile none uses no "
				     "profile.  If these hosts replace lost ones, reset them and "
				     "see: kubectl etcd-backup help rebuild");
	}
	const bool has_all = d->api_answered && !d->earlier_nodes && !d->missing_count &&
			     !cluster_host_count(&d->left_out);
	/* a rehearsal has the same CAs, but its nodes must not replace the real ones */
	if (fits == CHOICE_TRUE && has_all && !d->node_with_other_ca && known->found &&
	    !cluster_is_rehearsal(&d->cluster))
		known->found(known->profile, known_cluster_list(d, d->arena));
	return 0;
}
