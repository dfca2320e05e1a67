#include "cluster/fingerprints.h"

#include "store/stored_keys.h"

#include <stdio.h>

enum { CERTIFICATE_MAX = 1024 * 1024, COMPARE_MS = 20 * 1000 };

static const struct {
	const char *name;
	const char *if_nodes_differ;     /* what it means for the cluster */
	const char *if_snapshot_differs; /* what it means after a restore */
} files[METADATA_FINGERPRINTS] = {
	[METADATA_CLUSTER_CA] = { "the cluster CA", "certificates are not accepted everywhere",
				  "kubelets and users with certificates from the old CA are not "
				  "accepted, and kube-root-ca.crt and cluster-info in the snapshot "
				  "contain the old CA" },
	[METADATA_FRONT_PROXY_CA] = { "the front-proxy CA",
				      "aggregated API servers do not trust every API server",
				      "aggregated API servers trust the old CA until they are "
				      "restarted" },
	[METADATA_TOKEN_KEY] = { "sa.pub",
				 "tokens that one API server issued are not accepted by another",
				 "ServiceAccount tokens issued before the change are not accepted, "
				 "including those in the snapshot's Secrets" },
	[METADATA_ENCRYPTION] = { "the encryption provider configuration",
				  "Secrets that one API server wrote may be unreadable for another",
				  "Secrets, and whatever else was encrypted with a key that is no "
				  "longer in it, will be unreadable" },
};

const char *pki_fingerprint_name(enum metadata_fingerprint which)
{
	return files[which].name;
}

static int read_bundle(struct node *node, const char *path, uint64_t deadline,
		       char out[FINGERPRINTS_SIZE], struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(CERTIFICATE_MAX);

	if (node_read(node, path, deadline, &text, err))
		return -1;
	if (certificate_fingerprints(buf_str(&text), text.len, out))
		return err_set(err, ERR_REMOTE, "%s: no certificate", path);
	return 0;
}

/* Only a bundle's first certificate counts.  A key is hashed here: a node may lack sha256sum. */
static int read_print(struct node *node, enum metadata_fingerprint which, const char *path,
		      uint64_t deadline, char out[SHA256_TEXT], struct err *err)
{
	scoped(buf) struct buf text = BUF_SECRET(CERTIFICATE_MAX); /* it may be a private key */
	char all[FINGERPRINTS_SIZE];

	if (which == METADATA_CLUSTER_CA || which == METADATA_FRONT_PROXY_CA) {
		if (read_bundle(node, path, deadline, all, err))
			return -1;
		snprintf(out, SHA256_TEXT, "%.64s", all);
		return 0;
	}
	if (which == METADATA_ENCRYPTION && !node->ops->read) /* a job's image has no programs */
		return node_sha256(node, path, deadline, out, err);
	if (node_read(node, path, deadline, &text, err))
		return -1;
	digest_sha256_hex(buf_str(&text), text.len, out);
	return 0;
}

int pki_fingerprints_read(struct node *node, const struct host *found, uint64_t deadline,
			  struct pki_fingerprints *out, struct err *err)
{
	const struct apiserver *api = &found->api;
	const char *const paths[METADATA_FINGERPRINTS] = {
		[METADATA_CLUSTER_CA] = api->ca_file,
		[METADATA_FRONT_PROXY_CA] = api->front_proxy_ca,
		[METADATA_TOKEN_KEY] = api->token_key,
		[METADATA_ENCRYPTION] = api->encryption_config,
	};

	*out = (struct pki_fingerprints){ .prints = { "" } };
	for (size_t i = 0; found->has_api && i < METADATA_FINGERPRINTS; i++) {
		if (!paths[i] || !read_print(node, i, paths[i], deadline, out->prints[i], err))
			continue;
		if (err->code == ERR_CANCELLED)
			return -1;
		log_at(1, "%s: no fingerprint of %s: %s", node->name, files[i].name, err->text);
		*err = ERR_INIT;
	}
	if (found->has_api && !api->encrypts)
		snprintf(out->prints[METADATA_ENCRYPTION], 65, "none");
	return 0;
}

void pki_fingerprints_common(struct discovery *d, const struct pki_fingerprints of_nodes[],
			     const char *prints[METADATA_FINGERPRINTS])
{
	for (size_t i = 0; i < METADATA_FINGERPRINTS; i++) {
		size_t first = d->node_count;
		for (size_t k = 0; k < d->node_count; k++) {
			if (!of_nodes[k].prints[i][0])
				continue;
			if (first == d->node_count)
				first = k;
			else if (strcmp(of_nodes[k].prints[i], of_nodes[first].prints[i]) != 0)
				discover_warn(d, "%s of %s differs from that of %s: %s",
					      files[i].name, d->hosts[k].node.name,
					      d->hosts[first].node.name, files[i].if_nodes_differ);
		}
		prints[i] = first < d->node_count
				    ? arena_strdup(d->arena, of_nodes[first].prints[i])
				    : NULL;
	}
}

static void warn_changed(struct discovery *d, const char *nodes, size_t file, const char *before,
			 const char *now)
{
	if (strcmp(now, "none") == 0)
		discover_warn(d,
			      "%s: there is no encryption provider configuration, but there was "
			      "one when the snapshot was taken: Secrets, and whatever else was "
			      "encrypted with it, will be unreadable",
			      nodes);
	else if (strcmp(before, "none") == 0)
		discover_warn(d,
			      "%s: there is an encryption provider configuration, but there was "
			      "none when the snapshot was taken: Secrets will be readable only if "
			      "it includes the identity provider",
			      nodes);
	else
		discover_warn(d, "%s: %s differs from that of the snapshot: %s", nodes,
			      files[file].name, files[file].if_snapshot_differs);
}

/* One warning for all nodes that have the same file. */
static void compare_file(struct discovery *d, const struct pki_fingerprints of_nodes[], size_t file,
			 const char *before)
{
	for (size_t i = 0; i < d->node_count; i++) {
		const char *now = of_nodes[i].prints[file], *nodes = NULL;
		bool is_first = true;
		if (!*now || strcmp(now, before) == 0)
			continue;
		for (size_t k = 0; k < d->node_count; k++) {
			if (strcmp(of_nodes[k].prints[file], now) != 0)
				continue;
			is_first &= k >= i;
			nodes = arena_join_list(d->arena, nodes, ", ", d->hosts[k].node.name);
		}
		if (is_first)
			warn_changed(d, nodes, file, before, now);
	}
}

void pki_fingerprints_evaluate(struct discovery *d, const struct pki_fingerprints of_nodes[],
			       const struct metadata *before)
{
	const char *ca = before->cluster.ca_fingerprint;

	/* without --ignore-check origin that is an error, found earlier */
	if (ca && d->cluster.ca_fingerprint && strcmp(ca, d->cluster.ca_fingerprint) != 0)
		discover_warn(d, "the etcd CA differs from that of the snapshot: the snapshot is "
				 "from a different cluster, or this cluster's CA was replaced");
	for (size_t i = 0; i < METADATA_FINGERPRINTS; i++)
		if (before->fingerprints[i])
			compare_file(d, of_nodes, i, before->fingerprints[i]);
}

static const char *bare_version(const struct metadata *metadata)
{
	const char *version = metadata->cluster.kubernetes_version;

	return version && *version == 'v' ? version + 1 : version;
}

const char *pki_fingerprints_changed(const struct metadata *now, const struct metadata *before)
{
	const enum metadata_fingerprint key =
		stored_keys_differ(now->fingerprints, before->fingerprints);
	const char *ca = now->cluster.ca_fingerprint, *old_ca = before->cluster.ca_fingerprint;

	if (key < METADATA_FINGERPRINTS)
		return files[key].name;
	if (ca && old_ca && !text_same(ca, old_ca))
		return "the etcd CA";
	return text_minor_differs(bare_version(now), bare_version(before))
		       ? "the version of Kubernetes"
		       : NULL;
}

struct reading {
	struct discovery *d;
	uint64_t deadline;
	struct pki_fingerprints of_nodes[CLUSTER_MEMBERS_MAX];
};

static int read_node_fingerprints(struct node *node, void *arg, struct err *err)
{
	struct reading *r = arg;

	return pki_fingerprints_read(node, &r->d->hosts[node->index], r->deadline,
				     &r->of_nodes[node->index], err);
}

void pki_fingerprints_now(struct discovery *d, const char *prints[METADATA_FINGERPRINTS])
{
	struct reading r = { .d = d, .deadline = deadline_in(COMPARE_MS) };

	fleet_run(d->fleet, read_node_fingerprints, &r, NULL, NO_ERR);
	pki_fingerprints_common(d, r.of_nodes, prints);
}

void pki_fingerprints_compare(struct discovery *d, const struct metadata *before)
{
	struct reading r = { .d = d, .deadline = deadline_in(COMPARE_MS) };
	bool has_prints = false;

	for (size_t i = 0; i < METADATA_FINGERPRINTS; i++)
		has_prints |= before->fingerprints[i] != NULL;
	if (has_prints) /* if it is cancelled, the next step of the restore says so */
		fleet_run(d->fleet, read_node_fingerprints, &r, NULL, NO_ERR);
	pki_fingerprints_evaluate(d, r.of_nodes, before);
}

struct ca_reading {
	const struct discovery *d;
	char found[CLUSTER_MEMBERS_MAX][FINGERPRINTS_SIZE];
};

static int read_cluster_ca(struct node *node, void *arg, struct err *err)
{
	struct ca_reading *r = arg;
	const char *path = r->d->hosts[node->index].api.ca_file;

	return path ? read_bundle(node, path, deadline_in(COMPARE_MS), r->found[node->index], err)
		    : 0;
}

const char *pki_fingerprints_cluster_ca(struct discovery *d)
{
	struct ca_reading r = { .d = d, .found = { "" } };

	fleet_run(d->fleet, read_cluster_ca, &r, NULL, NO_ERR);
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++)
		if (r.found[i][0])
			return arena_strdup(d->arena, r.found[i]);
	return NULL;
}

struct recreated {
	const struct discovery *d;
	const char *wanted;
	_Atomic bool any;
};

/* Fails if the node may be of another cluster. */
static int check_recreated(struct node *node, void *arg, struct err *err)
{
	struct recreated *r = arg;
	const char *path = r->d->hosts[node->index].api.ca_file;
	const uint64_t deadline = deadline_in(COMPARE_MS);
	scoped(buf) struct buf ca = BUF_INIT(CERTIFICATE_MAX), own = BUF_SECRET(CERTIFICATE_MAX);
	char prints[FINGERPRINTS_SIZE];

	if (!path || node_read(node, path, deadline, &ca, err) ||
	    certificate_fingerprints(buf_str(&ca), ca.len, prints) ||
	    (r->wanted && certificate_fingerprints_share(prints, r->wanted)))
		return 0;
	if (node_read(node, KUBELET_CLIENT_PEM, deadline, &own, err))
		return -1;
	if (!own.len || !signature_issuer(buf_str(&own), buf_str(&ca), prints))
		return err_set(err, ERR_UNSAFE, "its CA is in use");
	r->any = true;
	return 0;
}

bool pki_fingerprints_were_recreated(struct discovery *d, const char *wanted)
{
	struct recreated r = { .d = d, .wanted = wanted };

	return !fleet_run(d->fleet, check_recreated, &r, NULL, NO_ERR) && r.any;
}

int pki_fingerprints_refuse_recreated(struct err *err)
{
	err_set(err, ERR_UNSAFE,
		"the CA on these nodes is not the cluster's, and has not issued the certificates "
		"of their kubelets: somebody has recreated it");
	return err_hint(err, "to put the cluster's own back: kubectl etcd-backup repair files");
}

const char *pki_fingerprints_etcd_cas(const struct discovery *d)
{
	const char *all = NULL;

	for (size_t i = 0; i < d->cluster.count; i++)
		if (d->hosts[i].ca_bundle && !d->hosts[i].ca_differs_from)
			all = arena_join_list(d->arena, all, " ", d->hosts[i].ca_bundle);
	return all;
}
