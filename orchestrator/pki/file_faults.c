#include "pki/file_faults.h"

#include "base/base64.h"
#include "base/public_keys.h"
#include "base/yaml.h"
#include "kube/key_names.h"
#include "pki/pod_needs.h"

const char *const control_plane_pods[] = { "etcd", "kube-apiserver", "kube-controller-manager",
					   "kube-scheduler", NULL };

/* What all control planes share: a certificate or public key, and its private key. */
enum shared { CLUSTER_CA, PROXY_CA, ETCD_CA, TOKEN_KEY, SHARED };
static const char *const shared_files[SHARED][2] = {
	[CLUSTER_CA] = { "ca.crt", "ca.key" },
	[PROXY_CA] = { "front-proxy-ca.crt", "front-proxy-ca.key" },
	[ETCD_CA] = { "etcd/ca.crt", "etcd/ca.key" },
	[TOKEN_KEY] = { "sa.pub", "sa.key" },
};

static const struct leaf {
	const char *file, *name; /* the second is kubeadm's */
	enum shared ca;
} leaves[] = {
	{ "apiserver", "apiserver", CLUSTER_CA },
	{ "apiserver-kubelet-client", "apiserver-kubelet-client", CLUSTER_CA },
	{ "front-proxy-client", "front-proxy-client", PROXY_CA },
	{ "apiserver-etcd-client", "apiserver-etcd-client", ETCD_CA },
	{ "etcd/server", "etcd-server", ETCD_CA },
	{ "etcd/peer", "etcd-peer", ETCD_CA },
	{ "etcd/healthcheck-client", "etcd-healthcheck-client", ETCD_CA },
};

static const char *const kubeconfigs[] = { "controller-manager", "scheduler", "kubelet", "admin",
					   "super-admin" };

/* One host, while its faults are sought. */
struct search {
	const struct file_facts *facts;
	struct surveyed_host *host;
	const struct pki_host *files;
	struct arena *arena;
	const struct tree *needs; /* of the control plane's pods, see pod_needs() */
};

const char *pki_host_pki_path(const struct pki_host *host, const char *name)
{
	const char *ca = host->has_api && host->api.ca_file ? host->api.ca_file : PKI_DIR "/";

	return arena_printf(host->arena, "%.*s/%s", (int)(strrchr(ca, '/') - ca), ca, name);
}

const char *pki_host_keys(const struct pki_host *host)
{
	const char *text = pki_host_text(host, host->api.encryption_config);
	struct key_names names = { .incomplete = false };

	if (!host->has_api ||
	    (host->api.encrypts && (!text || !key_names_add_config(&names, text))))
		return NULL;
	return names.incomplete ? NULL : arena_strdup(host->arena, names.list);
}

static const char *manifest_path(const struct pki_host *host, const char *pod)
{
	return arena_printf(host->arena, MANIFESTS "/%s.yaml", pod);
}

static const struct tree *first_container(const struct pki_host *host, const char *path)
{
	return tree_first(tree_get(pki_host_pod(host, path), "spec"), "containers");
}

const char *pki_host_version(const struct pki_host *host)
{
	for (const char *const *pod = control_plane_pods + 1; *pod; pod++) {
		const char *image =
			tree_string(first_container(host, manifest_path(host, *pod)), "image");
		const char *tag = image ? strstr(image, ":v") : NULL;
		if (tag && text_minor_len(tag + 2))
			return tag + 2;
	}
	return NULL;
}

const struct file_fault *file_fault_of(const struct surveyed_host *host, const char *path)
{
	for (size_t i = 0; i < host->fault_count; i++)
		if (text_same(host->faults[i].path, path))
			return &host->faults[i];
	return NULL;
}

const char *file_faults_lost_key(const struct file_facts *facts, const struct surveyed_host *host)
{
	const struct file_fault *key = file_fault_of(host, API_MANIFEST);
	const bool is_lost = key && key->kind == FILE_ENCRYPTION_KEY &&
			     key_names_has(facts->needed_keys, key->name);

	return is_lost ? key->name : NULL;
}

bool file_fault_is_optional(const struct file_fault *fault)
{
	return fault->minor &&
	       (text_ends(fault->path, "ca.key") || text_ends(fault->path, "/admin.conf"));
}

/* `what` follows the path in the evidence, unless the fault has that already. */
static void add_fault(const struct search *s, struct file_fault fault, const char *what)
{
	if (!fault.evidence)
		fault.evidence = arena_printf(s->arena, "%s %s", fault.path, what);
	if (s->host->fault_count < FILE_FAULTS_MAX)
		s->host->faults[s->host->fault_count++] = fault;
}

static const char *how_absent(const struct search *s, const char *path)
{
	return pki_host_find(s->files, path) ? "is damaged" : "is missing";
}

/* --- manifests */

static bool is_read_by_kubelet(const char *path)
{
	const char *name = strrchr(path, '/');

	return pki_path_within(path, MANIFESTS) && name == path + strlen(MANIFESTS) &&
	       name[1] != '.';
}

/* kubelet takes a manifest by any name, and of several the last.  NULL: there is none. */
static const char *find_manifest(const struct pki_host *host, const char *pod)
{
	const char *found = NULL;

	for (const struct tar_entry *at = host->files; at < host->files + host->count; at++)
		if (is_read_by_kubelet(at->path) &&
		    static_pod_has_container(pki_host_pod(host, at->path), pod))
			found = at->path;
	return found;
}

/* The newest copy elsewhere; NULL: none. */
static const char *find_parked(const struct pki_host *host, const char *pod)
{
	const struct tar_entry *newest = NULL;

	for (const struct tar_entry *at = host->files; at < host->files + host->count; at++)
		if (at->kind == TAR_FILE && !strstr(at->path, "/patches/") &&
		    (strstr(at->path, pod) || pki_path_within(at->path, MANIFESTS)) &&
		    !pki_path_within(at->path, "/tmp") && (!newest || at->mtime > newest->mtime) &&
		    static_pod_has_container(pki_host_pod(host, at->path), pod))
			newest = at;
	return newest ? newest->path : NULL;
}

/* False if it is known to be from before an upgrade, or another host's. */
static bool may_be_current(const struct search *s, const char *parked, const char *path)
{
	const struct tree *own = first_container(s->files, parked);
	const char *image = tree_string(own, "image"), *tag = image ? strstr(image, ":v1.") : NULL;
	const bool names_host = text_among(path, " " ETCD_MANIFEST " " API_MANIFEST " ");

	for (size_t i = 0; i < s->facts->count; i++) {
		const struct tree *other = first_container(&s->facts->hosts[i].files, path);
		if (other && (!text_same(image, tree_string(other, "image")) ||
			      (names_host && tree_same(own, other))))
			return false;
	}
	return !tag || !text_minor_differs(tag + 2, pki_host_version(s->files));
}

/* Another node's manifest would lack the edits that a copy on this node has. */
static void add_manifest_fault(const struct search *s, const char *path, const char *pod)
{
	const char *parked = find_parked(s->files, pod);
	const char *text = pki_host_text(s->files, path), *used = find_manifest(s->files, pod);
	const char *copy = used ? used : parked, *what = how_absent(s, path);
	struct file_fault fault = { FILE_MANIFEST, path, .name = pod };
	struct err why = ERR_INIT;

	if (used && !text) /* It was only renamed. */
		return;
	if (text && yaml_parse(s->arena, text, strlen(text), MANIFEST_MAX, &why))
		what = arena_printf(s->arena, "has no container called %s", pod);
	else if (text)
		what = arena_printf(s->arena, "is damaged (%s)", why.text);
	bool has_donor = s->facts->newest;
	for (size_t i = 0; i < s->facts->count; i++)
		has_donor = has_donor || find_manifest(&s->facts->hosts[i].files, pod);
	if (text && strstr(text, pod) && !has_donor)
		fault.advice = arena_printf(s->arena,
					    "correct that file, for nothing else has its edits.  "
					    "To do without them, name "
					    "the node: kubectl etcd-backup repair files %s",
					    s->files->name);
	if (copy) {
		what = arena_printf(s->arena, "%s, but %s %s", what,
				    used ? "kubelet uses" : "there is a copy in", copy);
		fault.advice = arena_printf(
			s->arena,
			"if that copy is right and %s should run, move it to %s.  To do without "
			"the copy, name the node: kubectl etcd-backup repair files %s",
			pod, path, s->files->name);
	}
	if (parked && !text && may_be_current(s, parked, path)) {
		fault.parked = parked;
		fault.advice = NULL;
		what = arena_printf(s->arena, "%s, written at %s", what,
				    TIME_TEXT(pki_host_find(s->files, parked)->mtime));
	}
	add_fault(s, fault, what);
}

/* A control plane may do without the controllers, but then it has no kubeconfigs for them. */
static bool expects_pod(const struct search *s, const char *pod)
{
	if (text_same(pod, "etcd"))
		return s->host->has_etcd_pod;
	return text_same(pod, "kube-apiserver") ||
	       pki_host_find(s->files,
			     arena_printf(s->arena, KUBERNETES_DIR "/%s.conf", pod + 5)) ||
	       /* all kubeconfigs are gone */
	       (!pki_host_find(s->files, KUBELET_CONF) &&
		pki_host_find(s->files, KUBELET_CLIENT_PEM));
}

static void check_manifests(struct search *s)
{
	struct tree *pods = tree_list(s->arena);

	for (const char *const *pod = control_plane_pods; *pod; pod++) {
		const char *path = manifest_path(s->files, *pod);
		const struct tree *tree = pki_host_pod(s->files, path);
		if (static_pod_has_container(tree, *pod))
			tree_set_shared(s->arena, pods, NULL, tree);
		else if (expects_pod(s, *pod))
			add_manifest_fault(s, path, *pod);
	}
	s->needs = pod_needs(s->arena, pods);
}

/* --- what all hosts share */

static const char *shared_text(const struct pki_host *host, enum shared which, bool key)
{
	return pki_host_text(host, pki_host_pki_path(host, shared_files[which][key]));
}

/*
 * The fingerprints of its certificates and of their keys: a CA that was extended has the same key.
 */
static const char *ca_identity(struct arena *arena, const char *pem)
{
	char prints[FINGERPRINTS_SIZE];

	if (!pem || certificate_fingerprints(pem, strlen(pem), prints))
		return NULL;
	const char *keys = public_keys_of(arena, pem);
	return arena_printf(arena, "%s %s", prints, keys ? keys : "");
}

/*
 * The hash of sa.pub, as in the metadata, and those of all keys whose tokens the API server
 * accepts.
 */
static const char *token_identity(const struct pki_host *host, const char *pem)
{
	static const char flag[] = "--service-account-key-file=";
	const struct settings settings = static_pod_settings(
		host->arena, pki_host_pod(host, API_MANIFEST), "kube-apiserver", NULL);
	const char *all = public_keys_of(host->arena, pem);
	char hash[SHA256_TEXT];

	if (!all)
		return NULL;
	for (const struct tree *at = settings.words->first; at; at = at->next) {
		const char *path = NULL;
		if (!at->text || strncmp(at->text, flag, strlen(flag)) != 0 ||
		    settings.resolve(&settings, at->text + strlen(flag), &path, NO_ERR))
			continue;
		const char *more = public_keys_of(host->arena, pki_host_text(host, path));
		all = more ? arena_join_list(host->arena, all, " ", more) : all;
	}
	digest_sha256_hex(pem, strlen(pem), hash);
	return arena_printf(host->arena, "%s %s", hash, all);
}

/* Hashes with spaces between them.  NULL: the file is missing or damaged. */
static const char *identity(const struct pki_host *host, enum shared which)
{
	const char *text = shared_text(host, which, false);

	return which == TOKEN_KEY ? token_identity(host, text) : ca_identity(host->arena, text);
}

/* During a rotation a host has the old and the new one. */
static bool agree(const char *a, const char *b)
{
	for (char hash[KEY_NAME_SIZE]; key_names_next(&a, hash);)
		if (key_names_has(b, hash))
			return true;
	return false;
}

static bool is_stored(const struct metadata *newest, enum shared which, const char *own)
{
	const char *const stored[SHARED] = { newest->fingerprints[METADATA_CLUSTER_CA],
					     newest->fingerprints[METADATA_FRONT_PROXY_CA],
					     newest->cluster.ca_fingerprint,
					     newest->fingerprints[METADATA_TOKEN_KEY] };

	return stored[which] && strstr(own, stored[which]);
}

/* As identity(), but NULL also if the host's file is known not to be the cluster's. */
static const char *candidate(const struct surveyed_host *host, enum shared which)
{
	return host->is_control_plane && !host->has_recreated_ca ? identity(&host->files, which)
								 : NULL;
}

static bool is_used_on(const struct surveyed_host *host, enum shared which, const char *id)
{
	const char *kubelet = pki_host_text(&host->files, KUBELET_CLIENT_PEM);
	char issuer[SHA256_TEXT];

	if (which == TOKEN_KEY)
		return agree(host->token_keys, id);
	if (!agree(candidate(host, which), id))
		return false;
	if (which == CLUSTER_CA)
		return kubelet &&
		       !signature_issuer(kubelet, shared_text(&host->files, which, false), issuer);
	/* A running API server reads the front proxy's CA again whenever that changes. */
	return which == ETCD_CA ? host->etcd_serves : host->token_keys != NULL;
}

enum { IN_USE = 1, SIGNED = 2, USED_BY_ALL = 4 };

/*
 * What speaks for a key.  The number of its copies does not, because one mistake can reach many
 * nodes.  A snapshot only records the files, so it cannot contradict all running processes.
 */
static unsigned find_evidence(const struct file_facts *facts, enum shared which, const char *id)
{
	unsigned found =
		facts->newest_is_signed && is_stored(facts->newest, which, id) ? SIGNED : 0;
	bool by_all = true;

	for (const struct surveyed_host *at = facts->hosts; at < facts->hosts + facts->count; at++)
		if (is_used_on(at, which, id))
			found |= IN_USE;
		else if (at->is_control_plane)
			by_all = false;
	return by_all ? IN_USE | SIGNED | USED_BY_ALL : found;
}

static bool outweighs(unsigned evidence, unsigned other)
{
	return evidence != other && (evidence & other) == other;
}

/* How it differs from a file that may be the right one; NULL: it does not.  May set *advice. */
static const char *find_rival(const struct search *s, enum shared which, const char *own,
			      const char **advice)
{
	const struct file_facts *facts = s->facts;
	const char *rival = NULL;

	for (const struct surveyed_host *at = facts->hosts; at < facts->hosts + facts->count;
	     at++) {
		const char *id = candidate(at, which);
		if (!id || agree(own, id))
			continue;
		const unsigned ours = find_evidence(facts, which, own),
			       theirs = find_evidence(facts, which, id);
		if (outweighs(theirs, ours))
			return arena_printf(
				s->arena, "differs from that of %s, which %s", at->files.name,
				theirs & USED_BY_ALL      ? "is in use on all nodes"
				: theirs & ~ours & IN_USE ? "is in use"
							  : "the newest signed snapshot records");
		if (!rival && !outweighs(ours, theirs) && (s->host->gives_way || !at->gives_way))
			rival = at->files.name;
	}
	if (!rival)
		return NULL;
	*advice = "find out which is right, and name all nodes that have a wrong one: kubectl "
		  "etcd-backup repair files NODE...";
	return arena_printf(s->arena, "differs from that of %s (nothing proves which is right)",
			    rival);
}

/*
 * Whether evidence speaks for every copy that could replace a missing file.  If no host has one, it
 * comes from the store, and saved_files.h proves that it is this cluster's.
 */
static bool is_vouched_for(const struct file_facts *facts, enum shared which)
{
	bool must_be_used = false, any = false;

	for (size_t i = 0; i < facts->count; i++)
		must_be_used |= which == TOKEN_KEY && facts->hosts[i].token_keys;
	for (size_t i = 0; i < facts->count; i++) {
		const char *id = candidate(&facts->hosts[i], which);
		if (id &&
		    !(find_evidence(facts, which, id) & (must_be_used ? IN_USE : IN_USE | SIGNED)))
			return false;
		any |= id != NULL;
	}
	return any || !must_be_used;
}

/* After a rotation kubelet has a certificate of the new CA.  A stale file alone proves nothing. */
static bool has_recreated_ca(const struct file_facts *facts, const struct pki_host *host)
{
	const char *own = identity(host, CLUSTER_CA), *others = facts->stored_cas,
		   *kubelet = pki_host_text(host, KUBELET_CLIENT_PEM);
	char print[KEY_NAME_SIZE];

	if (!own || !kubelet ||
	    !signature_issuer(kubelet, shared_text(host, CLUSTER_CA, false), print))
		return false;
	for (size_t i = 0; i < facts->count; i++) {
		const char *other = facts->hosts[i].is_control_plane
					    ? identity(&facts->hosts[i].files, CLUSTER_CA)
					    : NULL;
		if (other && !agree(own, other))
			return true;
	}
	return key_names_lack(own, others, print);
}

static void note_expiry(const struct search *s, const char *path, const char *pem, bool is_ca,
			const char *ca_key)
{
	struct surveyed_host *host = s->host;
	struct validity valid;

	if (certificate_validity(pem, strlen(pem), is_ca, &valid) || host->now <= valid.until)
		return;
	if (!host->expired)
		host->expired = arena_printf(s->arena, "%s has expired on %s", path,
					     TIME_TEXT(valid.until));
	host->kubelet_expired |= text_among(path, " " KUBELET_CONF " " KUBELET_CLIENT_PEM " ");
	if (!host->no_renewal && is_ca)
		host->no_renewal = arena_printf(s->arena, "kubeadm cannot renew the CA %s", path);
	else if (!host->no_renewal && !pki_host_text(s->files, ca_key))
		host->no_renewal = arena_printf(
			s->arena, "the key of the CA that has issued %s is not on the node", path);
}

static void check_shared(const struct search *s, enum shared which)
{
	const char *path = pki_host_pki_path(s->files, shared_files[which][0]),
		   *key_path = pki_host_pki_path(s->files, shared_files[which][1]);
	const char *own = identity(s->files, which), *key = pki_host_text(s->files, key_path);
	const char *advice = NULL;
	const char *what = !own                        ? how_absent(s, path)
			   : s->host->has_recreated_ca ? "was recreated: it is not the cluster's"
						       : find_rival(s, which, own, &advice);
	const bool needed = tree_get(s->needs, path) != NULL;
	char owner[SHA256_TEXT];

	/* a lost manifest may have needed it, and no other host must get a bad copy from here */
	if (!needed && !(s->host->fault_count && s->host->faults[0].kind == FILE_MANIFEST))
		return;
	if (what)
		add_fault(s,
			  (struct file_fault){
				  FILE_SHARED, path, .minor = !needed, .advice = advice,
				  .unproved = !own && needed && !is_vouched_for(s->facts, which) },
			  what);
	else if (which != TOKEN_KEY && needed)
		note_expiry(s, path, pki_host_text(s->files, path), true, NULL);
	struct file_fault fault = { FILE_SHARED, key_path, .advice = advice,
				    .minor = !needed || !tree_get(s->needs, key_path) };
	if (!key || what)
		add_fault(s, fault, key ? "belongs to it" : how_absent(s, key_path));
	else if (which == TOKEN_KEY && !agree(public_keys_of(s->arena, key), own))
		add_fault(s, fault, "is not the key of sa.pub");
	else if (which != TOKEN_KEY &&
		 signature_key_owner(pki_host_text(s->files, path), key, owner))
		add_fault(s, fault, "is not the key of its certificate");
}

/* --- what kubeadm makes for each host */

static const char *ca_key_path(const struct search *s, enum shared ca)
{
	return ca == ETCD_CA && !s->host->has_etcd_pod
		       ? NULL
		       : pki_host_pki_path(s->files, shared_files[ca][1]);
}

/*
 * What is wrong with a certificate and its key; NULL: nothing.  An external CA may have many parts.
 */
static const char *check_pair(const struct search *s, const char *cert, const char *key,
			      enum shared ca)
{
	const char *ca_path = pki_host_pki_path(s->files, shared_files[ca][0]);
	const char *cas = pki_host_text(s->files, ca_path);
	char print[SHA256_TEXT];

	if (signature_key_owner(cert, key, print))
		return "does not fit its key";
	if (cas && pki_host_text(s->files, ca_key_path(s, ca)) &&
	    !file_fault_of(s->host, ca_path) && signature_issuer(cert, cas, print))
		return arena_printf(s->arena, "was not issued by %s", ca_path);
	return NULL;
}

static void check_leaf(const struct search *s, const struct leaf *leaf)
{
	const char *stem = pki_host_pki_path(s->files, leaf->file);
	const char *path = arena_printf(s->arena, "%s.crt", stem),
		   *key_path = arena_printf(s->arena, "%s.key", stem);
	const char *cert = pki_host_text(s->files, path), *key = pki_host_text(s->files, key_path);
	const struct file_fault fault = { FILE_LEAF, path, .name = leaf->name,
					  .ca_key = ca_key_path(s, leaf->ca),
					  .minor = !tree_get(s->needs, path) ||
						   !tree_get(s->needs, key_path) };
	const char *what = !cert  ? how_absent(s, path)
			   : !key ? "has no key"
				  : check_pair(s, cert, key, leaf->ca);

	if (cert && key) {
		tree_add(s->host->leaves, tree_new_string(s->arena, path));
		tree_add(s->host->leaves, tree_new_string(s->arena, key_path));
	}
	if (what)
		add_fault(s, fault, what);
	else if (!fault.minor)
		note_expiry(s, path, cert, false, fault.ca_key);
}

/* The PEM text in a field of a kubeconfig, in the arena; NULL: it has none. */
static const char *embedded(struct arena *arena, const struct tree *map, const char *field)
{
	const char *text = tree_string(map, field);
	scoped(buf) struct buf pem = BUF_SECRET(MANIFEST_MAX);

	return text && !base64_decode(text, strlen(text), &pem) ? arena_strdup(arena, buf_str(&pem))
								: NULL;
}

/* kubelet.conf has no certificate of its own that would show which CA it was made with. */
static const char *check_kubelet(const struct search *s, const struct tree *config,
				 const struct tree *user)
{
	const char *ca = embedded(s->arena, tree_get(tree_first(config, "clusters"), "cluster"),
				  "certificate-authority-data");
	const char *own = identity(s->files, CLUSTER_CA),
		   *pem = pki_host_text(s->files, KUBELET_CLIENT_PEM);
	const char *trusted = ca_identity(s->arena, ca);

	if (pem && text_same(tree_string(user, "client-certificate"), KUBELET_CLIENT_PEM))
		note_expiry(s, KUBELET_CLIENT_PEM, pem, false, ca_key_path(s, CLUSTER_CA));
	return trusted && own && !file_fault_of(s->host, pki_host_pki_path(s->files, "ca.crt")) &&
			       !agree(own, trusted)
		       ? "trusts another CA"
		       : NULL;
}

static void check_kubeconfig(const struct search *s, const char *name)
{
	const char *path = arena_printf(s->arena, KUBERNETES_DIR "/%s.conf", name);
	const bool of_kubelet = text_same(path, KUBELET_CONF);
	const struct tree *config = pki_host_pod(s->files, path),
			  *user = tree_get(tree_first(config, "users"), "user");
	const char *cert = embedded(s->arena, user, "client-certificate-data"),
		   *key = embedded(s->arena, user, "client-key-data");
	const struct file_fault fault = {
		FILE_KUBECONFIG, path, .name = name, .ca_key = ca_key_path(s, CLUSTER_CA),
		.minor = of_kubelet ? !pki_host_find(s->files, KUBELET_CLIENT_PEM)
				    : !tree_get(s->needs, path)
	};
	const char *what = !user ? how_absent(s, path) : NULL;

	if (text_same(name, "super-admin") && !pki_host_find(s->files, path))
		return; /* only the first node ever had it */
	if (cert && key)
		what = check_pair(s, cert, key, CLUSTER_CA);
	if (!what && of_kubelet)
		what = check_kubelet(s, config, user);
	if (cert && !of_kubelet)
		tree_add(s->host->leaves, tree_new_string(s->arena, path));
	if (what)
		add_fault(s, fault, what);
	else if (cert && (!fault.minor || of_kubelet))
		note_expiry(s, path, cert, false, fault.ca_key);
}

/* --- encryption, and what else the pods need */

/* What lies below /run, for example, is never read: so it is not known to be missing. */
static bool was_sought(const struct search *s, const char *path)
{
	struct tree *pods = tree_list(s->arena);

	tree_set_shared(s->arena, pods, NULL, pki_host_pod(s->files, API_MANIFEST));
	return tree_get(pod_needs(s->arena, pods), path) != NULL;
}

/* `reason` begins the evidence, and the key's name follows it. */
static void check_keys(const struct search *s, const char *needed, const char *reason,
		       const char **known)
{
	const char *path = s->files->api.encryption_config;

	for (char name[KEY_NAME_SIZE]; *known && key_names_next(&needed, name);) {
		if (key_names_has(*known, name))
			continue;
		*known = arena_join_list(s->arena, *known, " ", name);
		const char *evidence =
			arena_printf(s->arena, "%s %s, but %s", reason, name,
				     path ? arena_printf(s->arena, "%s lacks it", path)
					  : API_MANIFEST " has no --encryption-provider-config");
		add_fault(s,
			  (struct file_fault){ FILE_ENCRYPTION_KEY, API_MANIFEST, evidence,
					       .name = arena_strdup(s->arena, name) },
			  NULL);
	}
}

/* The key with which another API server encrypts is needed as soon as that one writes a Secret. */
static void check_encryption(const struct search *s)
{
	const char *path = s->files->api.encryption_config, *known = pki_host_keys(s->files);
	const char *text = pki_host_text(s->files, path);

	if (s->files->has_api && path &&
	    (text ? !key_names_add_config(&(struct key_names){ .incomplete = false }, text)
		  : was_sought(s, path)))
		add_fault(s, (struct file_fault){ FILE_SHARED, .path = path }, how_absent(s, path));
	check_keys(s, s->facts->needed_keys, "the data needs the encryption key", &known);
	for (const struct surveyed_host *at = s->facts->hosts;
	     at < s->facts->hosts + s->facts->count; at++) {
		const char *config = pki_host_text(&at->files, at->files.api.encryption_config);
		struct key_names writing = { .incomplete = false };
		if (at->is_control_plane && config && key_names_add_writing(&writing, config))
			check_keys(
				s, writing.list,
				arena_printf(s->arena, "%s encrypts with the key", at->files.name),
				&known);
	}
}

/* Not each flag that looks like a path names a file.  It does if another host has that file. */
static void check_other_needs(const struct search *s)
{
	for (const struct tree *at = s->needs->first; at; at = at->next) {
		if (pki_host_find(s->files, at->key) || file_fault_of(s->host, at->key) ||
		    file_fault_of(s->host, pki_key_beside(s->arena, at->key, ".crt")) ||
		    !text_same(at->text, "File"))
			continue;
		struct file_fault fault = { FILE_SHARED, .path = at->key };
		fault.minor = !file_fault_donor(s->facts, s->host, &fault);
		add_fault(s, fault, "is missing");
	}
}

static void find_faults(const struct file_facts *facts, struct surveyed_host *host)
{
	struct search s = { facts, host, &host->files, .arena = host->files.arena };

	host->leaves = tree_list(s.arena);
	check_manifests(&s);
	for (enum shared which = 0; which < SHARED; which++)
		check_shared(&s, which);
	for (size_t i = 0; i < LENGTH(leaves); i++)
		check_leaf(&s, &leaves[i]);
	for (size_t i = 0; i < LENGTH(kubeconfigs); i++)
		check_kubeconfig(&s, kubeconfigs[i]);
	check_encryption(&s);
	check_other_needs(&s);
}

void file_faults_find(struct file_facts *facts)
{
	struct surveyed_host *const end = facts->hosts + facts->count;

	for (struct surveyed_host *host = facts->hosts; host < end; host++) {
		host->fault_count = 0;
		host->expired = host->no_renewal = NULL;
		host->kubelet_expired = false;
		host->has_recreated_ca =
			host->is_control_plane && has_recreated_ca(facts, &host->files);
	}
	for (struct surveyed_host *host = facts->hosts; host < end; host++)
		if (host->is_control_plane)
			find_faults(facts, host);
		else if (host->files.has_api && !host->unread) /* another installer has made it */
			check_encryption(&(struct search){ facts, host, &host->files,
							   .arena = host->files.arena });
}

const char *file_faults_text(const struct surveyed_host *host, struct arena *arena)
{
	const char *first = NULL;
	size_t more = 0;

	for (size_t i = 0; i < host->fault_count; i++) {
		if (host->faults[i].minor)
			continue;
		more += first != NULL;
		first = first ? first : host->faults[i].evidence;
	}
	return more ? arena_printf(arena, "%s, and %zu more file%s missing or wrong", first, more,
				   more == 1 ? " is" : "s are")
		    : arena_strdup(arena, first);
}

static const char *find_risk(const struct file_facts *facts, const struct surveyed_host *host,
			     const struct file_fault *fault)
{
	const struct pki_host *files = &host->files, *donor = file_fault_donor(facts, host, fault);
	const char *path = fault->path, *text = pki_host_text(files, path);
	struct arena *arena = files->arena;

	if (fault->kind == FILE_ENCRYPTION_KEY)
		return arena_printf(arena,
				    "the encryption key %s may have been left out on purpose",
				    fault->name);
	if (fault->kind == FILE_MANIFEST && !text)
		return arena_printf(arena, "%s may have been stopped on purpose", fault->name);
	if (text && !(donor && text_same(text, pki_host_text(donor, path))))
		return arena_printf(arena, "%s may have been changed on purpose", path);
	if (fault->unproved)
		return arena_printf(arena, "nothing proves that the copy of %s is the right one",
				    path);
	/* Whoever withholds a CA's key or admin.conf leaves the file beside it. */
	const char *beside = text_ends(path, "ca.key")        ? pki_key_beside(arena, path, ".crt")
			     : text_ends(path, "/admin.conf") ? KUBELET_CONF
							      : NULL;
	return pki_host_text(files, beside)
		       ? arena_printf(arena, "%s may have been removed on purpose", path)
		       : NULL;
}

const char *file_faults_risk(const struct file_facts *facts, const struct surveyed_host *host)
{
	const struct file_fault *const end = host->faults + host->fault_count;
	const char *risk = NULL;
	bool with_minor = false; /* The repair of a certificate takes the minor faults along. */

	for (const struct file_fault *at = host->faults; at < end; at++)
		with_minor |= !at->minor && (at->ca_key || text_ends(at->path, "ca.crt"));
	for (const struct file_fault *at = host->faults; at < end && !risk; at++)
		if (!at->minor || with_minor)
			risk = find_risk(facts, host, at);
	return risk;
}

bool file_fault_fits(const struct file_fault *fault, const struct pki_host *host,
		     const struct pki_host *files)
{
	if (fault->kind == FILE_ENCRYPTION_KEY)
		return key_names_has(pki_host_keys(files), fault->name);
	return pki_host_text(files, fault->path) &&
	       (fault->kind != FILE_MANIFEST ||
		!text_minor_differs(pki_host_version(host), pki_host_version(files)));
}

const struct pki_host *file_fault_donor(const struct file_facts *facts,
					const struct surveyed_host *host,
					const struct file_fault *fault)
{
	if (fault->kind == FILE_LEAF || fault->kind == FILE_KUBECONFIG)
		return NULL;
	for (const struct surveyed_host *at = facts->hosts; at < facts->hosts + facts->count; at++)
		if (at != host && at->is_control_plane &&
		    (fault->kind == FILE_ENCRYPTION_KEY || !file_fault_of(at, fault->path)) &&
		    file_fault_fits(fault, &host->files, &at->files))
			return &at->files;
	return NULL;
}
