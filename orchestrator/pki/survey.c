#include "pki/survey.h"

#include "base/public_keys.h"
#include "cluster/encryption_keys.h"
#include "cluster/member_state.h"
#include "cluster/pick_member.h"
#include "kube/kube_api.h"
#include "pki/collect.h"
#include "store/signers.h"

#include <stdlib.h>

enum { ASK_MS = 3000, READ_MS = 30 * 1000, VALUES_MS = 10 * 60 * 1000 };

struct reading {
	const struct discovery *d;
	struct file_facts *facts;
	struct tree *also; /* list: paths to read besides the usual ones */
};

/* A member that was removed on purpose must not return.  Without a list, it may be one. */
static bool may_be_member(const struct discovery *d, const struct node *node,
			  const struct pki_host *files)
{
	for (size_t i = 0; i < d->listed_count; i++) {
		scoped(mem) char *host = url_host(d->listed[i].peer_url);
		if (text_same(d->listed[i].name, node->name) || text_same(host, node->address) ||
		    text_same(host, files->api.advertise_address))
			return true;
	}
	return !d->listed_count;
}

bool survey_is_control_plane(const struct pki_host *files, const struct host *found,
			     bool external_etcd)
{
	if (files->has_api || found->has_api)
		return files->has_api && files->api.by_kubeadm;
	if (external_etcd && !found->no_member) /* it is etcd's host, and maybe a worker */
		return false;
	return pki_host_find(files, KUBERNETES_DIR "/admin.conf") ||
	       (!found->no_member && !found->read && pki_host_find(files, KUBELET_CLIENT_PEM));
}

/* Without data etcd's manifest would start an empty cluster: such a node must be replaced. */
static int find_roles(struct node *node, const struct reading *r, uint64_t deadline,
		      struct surveyed_host *host, struct err *err)
{
	const struct host *found = &r->d->hosts[node->index];
	const struct pki_host *files = &host->files;
	const bool lost_etcd = !found->no_member && !found->read;
	bool has_data = false;

	if (lost_etcd &&
	    node_exists(node, arena_printf(files->arena, "%s/member/snap/db", r->facts->data_dir),
			deadline, &has_data, err))
		return -1;
	if (lost_etcd && (!has_data || !may_be_member(r->d, node, files)))
		return 0;
	host->has_etcd_pod = lost_etcd || (files->has_etcd && !found->no_member);
	host->is_control_plane =
		survey_is_control_plane(files, found, cluster_is_external(&r->d->cluster));
	return 0;
}

static int read_host(struct node *node, void *arg, struct err *err)
{
	const struct reading *r = arg;
	const struct host *found = &r->d->hosts[node->index];
	struct surveyed_host *host = &r->facts->hosts[node->index];
	const uint64_t deadline = deadline_in(READ_MS);

	if (!found->reached)
		host->unread = found->why_no_answer;
	else if (found->unfinished_run)
		host->unread = "an unfinished run has moved its manifests";
	else if (pki_files_read_also(node, r->also, deadline, &host->files, err) ||
		 find_roles(node, r, deadline, host, err))
		host->unread = arena_strdup(host->files.arena, err->text);
	else if (found->has_api && !pki_host_find(&host->files, MANIFESTS))
		host->unread = MANIFESTS " is too large";
	host->is_control_plane &= !host->unread;
	host->etcd_serves = found->status.leader && !member_is_stray(r->d, node->index);
	return 0;
}

/* An API server reads its keys only when it starts, so they may differ from its files. */
static int ask_token_keys(struct node *node, void *arg, struct err *err)
{
	static const struct kube_request request = { .accept = "application/jwk-set+json, */*" };
	static const char path[] = "/openid/v1/jwks";
	struct surveyed_host *host = &((struct file_facts *)arg)->hosts[node->index];
	struct arena *arena = host->files.arena;

	if (!host->is_control_plane || !host->files.has_api)
		return 0;
	scoped(kube) struct kube *kube =
		kube_through_node(node, &host->files.api, node->address, deadline_in(READ_MS), err);
	/* The certificate for kubelets need not have the right to ask. */
	if (kube && pki_host_text(&host->files, KUBERNETES_DIR "/admin.conf"))
		kube_login_on_node(kube, KUBERNETES_DIR "/admin.conf", deadline_in(READ_MS),
				   NO_ERR);
	const struct tree *jwks =
		kube ? kube_send(kube, arena, path, &request, deadline_in(ASK_MS), err) : NULL;
	if (!jwks)
		log_at(1, "%s: the API server has not told its keys: %s", node->name, err->text);
	host->token_keys = public_keys_of_jwks(arena, jwks);
	return 0;
}

/*
 * Adds the files at the places where people put a manifest to stop its pod.  /tmp is not among
 * them, because any user can put a link there.
 */
static int read_parked(struct node *node, void *arg, struct err *err)
{
	static const char *const places[] = { KUBERNETES_DIR, KUBERNETES_DIR "/*", "/root",
					      "/root/*" };
	struct surveyed_host *host = &((struct file_facts *)arg)->hosts[node->index];
	struct arena *arena = host->files.arena;
	struct tree *paths = tree_list(arena);

	for (size_t i = 0; i < host->fault_count && host->faults[i].kind == FILE_MANIFEST; i++)
		for (size_t k = 0; k < LENGTH(places); k++)
			tree_addf(arena, paths, "%s/%s.y*ml*", places[k], host->faults[i].name);
	if (paths->first &&
	    pki_files_read_also(node, paths, deadline_in(READ_MS), &host->files, err))
		log_warning("%s: cannot look for parked manifests: %s", node->name, err->text);
	return 0;
}

/* Reads more facts, but only if a host has a fault of that kind. */
static void look_closer(const struct discovery *d, struct file_facts *facts, unsigned kind,
			int (*look)(struct node *, void *, struct err *))
{
	bool found = false;

	for (const struct surveyed_host *at = facts->hosts; at < facts->hosts + facts->count; at++)
		for (size_t i = 0; i < at->fault_count; i++)
			found |= at->faults[i].kind == kind && !at->faults[i].minor;
	if (found && !fleet_run(d->fleet, look, facts, NULL, NO_ERR))
		file_faults_find(facts);
}

/* A certificate has expired only if both clocks say so. */
static int read_clock(struct node *node, void *arg, struct err *err)
{
	struct surveyed_host *host = &((struct file_facts *)arg)->hosts[node->index];
	uint64_t now;

	if (host->expired && !node_read_clock(node, deadline_in(READ_MS), &now, err) &&
	    now < host->now)
		host->now = now;
	return 0;
}

static bool shares_a_node(const struct discovery *d, const struct cluster *saved)
{
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++)
		for (size_t k = 0; k < cluster_host_count(saved); k++) {
			const struct host_ref host = cluster_host(saved, k);
			const char *key = host.member ? host.member->host_key : NULL,
				   *own = d->hosts[i].node.host_key;
			scoped(mem) char *peer =
				host.member ? url_host(host.member->peer_url) : NULL;
			if ((text_same(host.address, d->hosts[i].node.address) ||
			     text_same(peer, d->hosts[i].node.address)) &&
			    (!key || !own || !*own || text_same(key, own)))
				return true;
		}
	return false;
}

/* The fingerprints of the CAs that are not known to be recreated, in d's arena; NULL: none. */
static const char *find_good_cas(const struct file_facts *facts, const struct discovery *d)
{
	const char *all = NULL;

	for (const struct surveyed_host *at = facts->hosts; at < facts->hosts + facts->count;
	     at++) {
		const char *ca = pki_host_text(&at->files, pki_host_pki_path(&at->files, "ca.crt")),
			   *kubelet = pki_host_text(&at->files, KUBELET_CLIENT_PEM);
		char prints[FINGERPRINTS_SIZE];
		if (ca && (!kubelet || !signature_issuer(kubelet, ca, prints)) &&
		    !certificate_fingerprints(ca, strlen(ca), prints))
			all = arena_join_list(d->arena, all, " ", arena_strdup(d->arena, prints));
	}
	return all;
}

bool file_facts_match(const struct file_facts *facts, const struct discovery *d,
		      const struct catalog_entry *entry)
{
	const char *ca = entry->metadata.fingerprints[METADATA_CLUSTER_CA];

	if (facts->good_cas)
		return entry->state == CATALOG_OK && ca && strstr(facts->good_cas, ca);
	/* its signer may have been compared with a recreated CA */
	return (entry->state == CATALOG_OK || entry->state == CATALOG_UNTRUSTED) &&
	       !entry->metadata.wrong_signature && shares_a_node(d, &entry->metadata.cluster);
}

/* Returns the keys that the newest files in the store have; NULL: none. */
static const char *read_catalog(struct file_facts *facts, const struct discovery *d,
				const struct catalog *catalog)
{
	const char *saved_keys = NULL;

	for (size_t i = 0; catalog && i < catalog->count; i++) {
		const struct metadata *metadata = &catalog->entries[i].metadata;
		const char *ca = metadata->fingerprints[METADATA_CLUSTER_CA];
		if (!file_facts_match(facts, d, &catalog->entries[i]))
			continue;
		facts->newest = facts->newest ? facts->newest : metadata;
		saved_keys = saved_keys ? saved_keys : metadata->saved_keys;
		if (ca && !key_names_has(facts->stored_cas, ca))
			facts->stored_cas = arena_join_list(d->arena, facts->stored_cas, " ", ca);
	}
	for (size_t i = 0; facts->newest && i < d->cluster.count; i++)
		facts->newest_is_signed |= d->hosts[i].ca_bundle &&
					   signers_trust(facts->newest, d->hosts[i].ca_bundle);
	return saved_keys;
}

/*
 * Reading every value is costly, so it is done only if a host lacks a key that is known elsewhere.
 * If it cannot be done, the newest snapshot stands for the data.
 */
static const char *find_needed_keys(const struct file_facts *facts, const struct discovery *d,
				    const char *saved_keys)
{
	const char *stored = facts->newest ? facts->newest->needed_keys : NULL, *needed = NULL;
	const char *keys[CLUSTER_MEMBERS_MAX + 2] = { stored, saved_keys };
	struct err err = ERR_INIT;
	char name[KEY_NAME_SIZE];
	bool in_doubt = false;
	size_t member;

	for (size_t i = 0; i < facts->count; i++)
		keys[2 + i] = pki_host_keys(&facts->hosts[i].files);
	for (size_t i = 0; i < facts->count; i++)
		for (size_t k = 0;
		     (facts->hosts[i].is_control_plane || facts->hosts[i].files.has_api) &&
		     k < 2 + facts->count;
		     k++)
			in_doubt |= key_names_lack(keys[2 + i], keys[k], name);
	if (!in_doubt)
		return NULL;
	if (!pick_member(d, NULL, false, &member, &err))
		needed = encryption_keys_needed(d, member, 0, deadline_in(VALUES_MS), &err);
	if (!needed)
		log_at(1, "cannot tell which encryption keys the data needs now: %s", err.text);
	return needed ? needed : stored;
}

static const char *find_data_dir(const struct discovery *d, const struct catalog *catalog)
{
	for (size_t i = 0; i < d->cluster.count; i++)
		if (d->hosts[i].read)
			return d->cluster.members[i].data_dir;
	for (size_t i = 0; catalog && i < catalog->count; i++) {
		const struct cluster *saved = &catalog->entries[i].metadata.cluster;
		if (saved->members[0].data_dir && shares_a_node(d, saved))
			return saved->members[0].data_dir;
	}
	return DEFAULT_DATA_DIR;
}

struct file_facts *file_facts_read(const struct discovery *d, const struct catalog *catalog,
				   const char *data_dir)
{
	struct file_facts *facts = mem_zalloc(sizeof(*facts));
	struct reading r = { d, facts, tree_list(d->arena) };
	bool any_expired = false;

	tree_add(r.also, tree_new_string(d->arena, KUBELET_CLIENT_PEM));
	for (; facts->count < cluster_host_count(&d->cluster); facts->count++) {
		const size_t i = facts->count;
		pki_host_init(&facts->hosts[i].files, d->hosts[i].node.name);
		facts->hosts[i].now = now_unix();
	}
	facts->data_dir = data_dir ? data_dir : find_data_dir(d, catalog);
	if (!d->no_ssh)
		fleet_run(d->fleet, read_host, &r, NULL, NO_ERR);
	facts->good_cas = find_good_cas(facts, d);
	facts->needed_keys = find_needed_keys(facts, d, read_catalog(facts, d, catalog));
	file_faults_find(facts);
	look_closer(d, facts, FILE_SHARED, ask_token_keys);
	look_closer(d, facts, FILE_MANIFEST, read_parked);
	for (size_t i = 0; i < facts->count; i++)
		any_expired |= facts->hosts[i].expired != NULL;
	if (any_expired && !fleet_run(d->fleet, read_clock, facts, NULL, NO_ERR))
		file_faults_find(facts);
	return facts;
}

void file_facts_scoped(struct file_facts **facts)
{
	for (size_t i = 0; *facts && i < (*facts)->count; i++)
		pki_host_release(&(*facts)->hosts[i].files);
	free(*facts);
}

/* As far as the metadata tells. */
static bool store_may_have(const struct file_facts *facts, const struct discovery *d,
			   const struct catalog *catalog, const struct file_fault *fault)
{
	for (size_t i = 0; catalog && i < catalog->count; i++) {
		const struct metadata *m = &catalog->entries[i].metadata;
		if (m->control_plane_files.name &&
		    file_facts_match(facts, d, &catalog->entries[i]) &&
		    (fault->kind != FILE_ENCRYPTION_KEY || !m->saved_keys ||
		     key_names_has(m->saved_keys, fault->name)))
			return true;
	}
	return false;
}

static bool kubeadm_can_make(const struct file_facts *facts, const struct surveyed_host *host,
			     const struct file_fault *fault)
{
	const struct file_fault *lost = file_fault_of(host, fault->ca_key);

	return lost ? file_fault_donor(facts, host, lost) != NULL
		    : pki_host_text(&host->files, fault->ca_key) != NULL;
}

/* An older encryption configuration is no repair. */
static bool all_keys_are_left(const struct file_facts *facts, const struct discovery *d,
			      const struct catalog *catalog, const struct surveyed_host *host)
{
	const char *needed = facts->needed_keys;

	for (char name[KEY_NAME_SIZE]; key_names_next(&needed, name);) {
		const struct file_fault key = { FILE_ENCRYPTION_KEY, API_MANIFEST, .name = name };
		if (!file_fault_donor(facts, host, &key) &&
		    !store_may_have(facts, d, catalog, &key))
			return false;
	}
	return true;
}

static const char *find_source(const struct file_facts *facts, const struct discovery *d,
			       const struct catalog *catalog, const struct surveyed_host *host)
{
	const char *source = "kubeadm";
	bool needs_store = false;

	if (file_fault_of(host, host->files.api.encryption_config) &&
	    !all_keys_are_left(facts, d, catalog, host))
		return NULL;
	for (const struct file_fault *at = host->faults; at < host->faults + host->fault_count;
	     at++) {
		const struct pki_host *donor = file_fault_donor(facts, host, at);
		if (at->parked)
			source = "the node's own copies";
		if (at->minor || at->parked || kubeadm_can_make(facts, host, at) ||
		    (at->kind == FILE_MANIFEST && !donor && !catalog))
			continue;
		if (!donor && !store_may_have(facts, d, catalog, at))
			return NULL;
		source = donor ? donor->name : source;
		needs_store |= !donor;
	}
	return needs_store ? "the store" : arena_strdup(d->arena, source);
}

static const char *find_advice(const struct surveyed_host *host)
{
	for (size_t i = 0; i < host->fault_count; i++)
		if (host->faults[i].advice && !host->faults[i].minor)
			return host->faults[i].advice;
	return NULL;
}

/* A retired node must not get its keys back.  But nobody retires all nodes at once. */
static bool may_be_retired(const struct file_facts *facts, const struct discovery *d, size_t index)
{
	if (!facts->hosts[index].has_etcd_pod)
		return false;
	if (d->listed_count)
		return !may_be_member(d, &d->hosts[index].node, &facts->hosts[index].files);
	for (const struct surveyed_host *at = facts->hosts; at < facts->hosts + facts->count; at++)
		if (!file_faults_text(at, d->arena))
			return true;
	return false;
}

static const char *find_risk(const struct file_facts *facts, const struct discovery *d,
			     size_t index, const char *source)
{
	const char *risk = file_faults_risk(facts, &facts->hosts[index]);

	if (risk)
		return arena_strdup(d->arena, risk);
	if (may_be_retired(facts, d, index))
		return "the node is not known to be a member, and may have been retired on purpose";
	return source ? NULL : "no source is known for some of the files";
}

void pki_survey(const struct discovery *d, const struct catalog *catalog,
		struct host_files out[CLUSTER_MEMBERS_MAX])
{
	scoped(file_facts) struct file_facts *facts = file_facts_read(d, catalog, NULL);

	memset(out, 0, CLUSTER_MEMBERS_MAX * sizeof(*out));
	for (size_t i = 0; i < facts->count; i++) {
		const struct surveyed_host *host = &facts->hosts[i];
		out[i].wrong = file_faults_text(host, d->arena);
		out[i].advice = arena_strdup(d->arena, find_advice(host));
		out[i].source = out[i].wrong && !out[i].advice && host->is_control_plane
					? find_source(facts, d, catalog, host)
					: NULL;
		out[i].risk = out[i].wrong ? find_risk(facts, d, i, out[i].source) : NULL;
		out[i].lost_key = arena_strdup(d->arena, file_faults_lost_key(facts, host));
		out[i].expired = arena_strdup(d->arena, host->expired);
		out[i].no_renewal = arena_strdup(d->arena, host->no_renewal);
		out[i].unread = arena_strdup(d->arena, host->unread);
	}
}
