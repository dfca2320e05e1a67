#include "pki/file_repair.h"

#include "base/json.h"
#include "base/yaml.h"
#include "kube/encryption_edit.h"
#include "pki/pod_needs.h"
#include "service/park_manifest.h"
#include "steps/rebuild.h"

/* One repair reveals the next: a manifest needs a CA, which has not issued the leaves. */
enum { ROUNDS = 8 };

#define KUBELET_FIRST_PEM KUBELET_DIR "/pki/kubelet-client-first.pem" /* see link_kubelet.sh */

/* One host, while it is repaired. */
struct mending {
	const struct file_facts *facts;
	const struct repair_sources *sources;
	struct surveyed_host *host;
	struct pki_host *files;
	struct arena *arena;
	struct host_repair *repair;
	bool changed; /* in this round */
};

static struct mending begin_host(struct file_facts *facts, struct host_repair repairs[], size_t i)
{
	struct surveyed_host *host = &facts->hosts[i];
	struct host_repair *repair = &repairs[i];
	struct arena *arena = host->files.arena;

	if (!repair->changes) {
		repair->changes = tree_map(arena);
		repair->commands = tree_list(arena);
		repair->node = (struct repair_node){ .run_files = tree_map(arena),
						     .kept = tree_list(arena),
						     .removed = tree_list(arena) };
	}
	return (struct mending){ facts, NULL, host, &host->files, arena, repair, false };
}

static void note_change(const struct mending *m, const char *path, const char *how)
{
	if (!tree_get(m->repair->changes, path))
		tree_set_string(m->arena, m->repair->changes, path, how);
}

/* like: the file that gives it mode and owner. */
static int put_text(struct mending *m, const char *path, const char *text,
		    const struct tar_entry *like, const char *how, struct err *err)
{
	if (!text || !like)
		return err_set(err, ERR_UNSAFE, "%s cannot be repaired: its form is not known",
			       path);
	if (text_same(text, pki_host_text(m->files, path)))
		return 0;
	struct tar_entry entry = *like;
	entry.path = path;
	entry.len = text == like->data ? like->len : strlen(text);
	entry.data = text;
	note_change(m, path, how);
	m->changed = true;
	return pki_host_put(m->files, &entry, err) ? -1 : pki_host_finish(m->files, err);
}

static int copy_file(struct mending *m, const struct pki_host *from, const char *path,
		     const char *how, struct err *err)
{
	return put_text(m, path, pki_host_text(from, path), pki_host_find(from, path), how, err);
}

/* Keeps a flag of the API server that names all hosts, or the cluster, if its value has `sign`. */
static struct replacement keep_flag(struct arena *arena, const struct pki_host *from,
				    const char *flag, const char *sign)
{
	const struct settings settings = static_pod_settings(
		arena, pki_host_pod(from, API_MANIFEST), "kube-apiserver", NULL);
	const char *value = settings_get(&settings, flag);
	const char *word =
		value && strstr(value, sign) ? arena_printf(arena, "--%s=%s", flag, value) : NULL;

	return (struct replacement){ word, word };
}

/*
 * etcd ignores --initial-cluster while it has data.  But without data, a list of one member would
 * found a new cluster, and the first node's manifest has such a list.
 */
static const char *make_manifest(const struct mending *m, const struct pki_host *from,
				 const char *path)
{
	const struct host_repair *own = m->repair;
	const struct member *old = &from->member;
	scoped(mem) char *peer = url_host(from->has_etcd ? old->peer_url : "");
	struct replacement moves[6] = { { peer, own->address },
					{ from->api.advertise_address, own->address } };

	if (text_same(from->api.advertise_address, own->address) || text_same(peer, own->address))
		return pki_host_text(from, path);
	if (from->has_etcd && old->initial_cluster) {
		const char *two =
			arena_printf(m->arena, "%s=%s,%s=%s", old->name, old->peer_url, own->name,
				     readdress(m->arena, old->peer_url, moves, 1));
		moves[2].from =
			arena_printf(m->arena, "--initial-cluster=%s", old->initial_cluster);
		moves[2].to = arena_printf(m->arena, "--initial-cluster=%s",
					   own->members ? own->members : two);
	}
	if (from->has_etcd)
		moves[3] = (struct replacement){ arena_printf(m->arena, "--name=%s", old->name),
						 arena_printf(m->arena, "--name=%s", own->name) };
	moves[4] = keep_flag(m->arena, from, "service-account-issuer", "");
	moves[5] = keep_flag(m->arena, from, "etcd-servers", ",");
	return readdress(m->arena, pki_host_text(from, path), moves, 6);
}

/* During an upgrade, a host without any manifest might get an etcd that is too old for its data. */
static int check_version_is_known(const struct mending *m, struct err *err)
{
	const char *seen = NULL;

	for (size_t i = 0; !pki_host_version(m->files) && i < m->facts->count; i++) {
		const char *version = pki_host_version(&m->facts->hosts[i].files);
		if (text_minor_differs(seen, version)) {
			err_set(err, ERR_UNSAFE,
				"no manifest tells its version, and other nodes have %s and %s",
				seen, version);
			return err_hint(err, "copy kube-scheduler.yaml to it from a node of the "
					     "version that it had, and run this again");
		}
		seen = seen ? seen : version;
	}
	return 0;
}

static int copy_manifest(struct mending *m, const struct pki_host *from, const char *path,
			 const char *how, struct err *err)
{
	const struct member *member = &m->files->member;

	if (check_version_is_known(m, err))
		return -1;
	if (!m->repair->address) {
		err_set(err, ERR_UNSAFE, "%s is missing, and the node's IP address is not known",
			path);
		return err_hint(err, "give that address in --nodes NAME=ADDRESS,...");
	}
	if (put_text(m, path, make_manifest(m, from, path), pki_host_find(from, path), how, err))
		return -1;
	if (!text_ends(path, "/etcd.yaml") || m->repair->data_from ||
	    (m->files->has_etcd && text_same(member->data_dir, m->facts->data_dir) &&
	     (text_same(member->name, m->repair->name) ||
	      text_same(member->peer_url, from->member.peer_url))))
		return 0;
	return err_set(
		err, ERR_UNSAFE,
		"the etcd.yaml %s does not fit: it must have --name=NAME, and its data in %s", how,
		m->facts->data_dir);
}

/* The manifest may be newer than the donor's, as after an upgrade: so it only gets the flag. */
static int add_key(struct mending *m, const struct pki_host *from, const struct file_fault *fault,
		   const char *how, struct err *err)
{
	const bool encrypts = m->files->api.encrypts;
	const char *path = encrypts ? m->files->api.encryption_config : API_MANIFEST;
	const char *own = pki_host_text(m->files, path);
	const char *text =
		encrypts ? encryption_add_key(m->arena, own,
					      pki_host_text(from, from->api.encryption_config),
					      fault->name)
			 : encryption_add_flags(m->arena, own, pki_host_text(from, API_MANIFEST));

	m->repair->gets_flag |= !encrypts;
	return put_text(m, path, text, pki_host_find(m->files, path),
			arena_printf(m->arena, "gets %s %s",
				     encrypts ? fault->name : "--encryption-provider-config", how),
			err);
}

static bool is_for_kubeadm(const struct mending *m, const struct file_fault *fault)
{
	return pki_host_text(m->files, fault->ca_key) && !file_fault_of(m->host, fault->ca_key);
}

static int repair_fault(struct mending *m, const struct file_fault *fault, struct err *err)
{
	const struct pki_host *from = file_fault_donor(m->facts, m->host, fault);
	const char *shown = from ? from->name : NULL;

	if (fault->parked && !m->repair->named)
		return put_text(m, fault->path, pki_host_text(m->files, fault->parked),
				pki_host_find(m->files, fault->parked),
				arena_printf(m->arena, "from %s", fault->parked), err);
	/* The store must not settle a dispute that its evidence has left open. */
	if (fault->advice && (!m->repair->named || (!from && fault->kind == FILE_SHARED))) {
		err_set(err, ERR_UNSAFE, "%s", fault->evidence);
		return err_hint(err, "%s", fault->advice);
	}
	if (!from &&
	    !(from = m->sources->stored(m->sources->arg, (size_t)(m->host - m->facts->hosts), fault,
					&shown, err)))
		return err_in(err, "%s", fault->evidence);
	const char *how = arena_printf(m->arena, "from %s", shown);
	if (fault->kind == FILE_MANIFEST)
		return copy_manifest(m, from, fault->path, how, err);
	if (fault->kind == FILE_ENCRYPTION_KEY)
		return add_key(m, from, fault, how, err);
	if (fault->kind == FILE_LEAF &&
	    copy_file(m, from, pki_key_beside(m->arena, fault->path, PKI_KEY_ENDING), how, err))
		return -1;
	return copy_file(m, from, fault->path, how, err);
}

/*
 * A CA's key, or admin.conf, may be missing on purpose: they return with the rest of a PKI, or on
 * request.
 */
static bool is_wanted(const struct mending *m, const struct file_fault *fault)
{
	if (!fault->minor || (fault->kind == FILE_SHARED && !text_ends(fault->path, ".key")) ||
	    (m->repair->named && file_fault_is_optional(fault)))
		return true;
	for (size_t i = 0; i < m->host->fault_count; i++)
		if (!m->host->faults[i].minor && m->host->faults[i].ca_key)
			return true;
	for (const struct tree *at = m->repair->changes->first; at; at = at->next)
		if (text_ends(at->key, "ca.crt"))
			return true;
	return false;
}

/*
 * Repairs the faults of the first kind that has any.  A host that had no encryption configuration
 * at all loses nothing if it gets one that lacks a key.
 */
static int repair_round(struct mending *m, struct err *err)
{
	static const int order[] = { FILE_MANIFEST, FILE_SHARED, FILE_ENCRYPTION_KEY, FILE_LEAF,
				     FILE_KUBECONFIG };

	for (size_t k = 0; k < LENGTH(order) && !m->changed; k++)
		for (const struct file_fault *at = m->host->faults;
		     at < m->host->faults + m->host->fault_count; at++) {
			const bool of_key = at->kind == FILE_ENCRYPTION_KEY;
			const char *path = m->files->api.encryption_config;
			const char *config = tree_string(m->repair->changes, path ? path : "");
			if ((int)at->kind != order[k] || (of_key && m->changed) ||
			    !is_wanted(m, at) || is_for_kubeadm(m, at) || !repair_fault(m, at, err))
				continue;
			if (err_is_final(err) ||
			    !(at->minor || (of_key && config && !strncmp(config, "from ", 5))))
				return -1;
			m->repair->lost_key = of_key ? at->name : m->repair->lost_key;
			*err = ERR_INIT;
		}
	return 0;
}

static void add_command(const struct mending *m, const char *command)
{
	struct tree *words = tree_list(m->arena);

	for (char *rest = arena_strdup(m->arena, command), *word; (word = strsep(&rest, " "));)
		tree_add(words, tree_new_string(m->arena, word));
	tree_add(m->repair->commands, words);
}

static void leave_to_kubeadm(const struct mending *m, struct tree *list, const char *path,
			     const char *how)
{
	if (tree_get(m->repair->changes, path))
		return;
	tree_add(list, tree_new_string(m->arena, path));
	note_change(m, path, how);
}

/* kubeadm would keep a file that is there, whatever it holds. */
static void recreate(const struct mending *m, const struct file_fault *fault)
{
	struct tree *removed = m->repair->node.removed;
	const bool is_leaf = fault->kind == FILE_LEAF;

	if (tree_get(m->repair->changes, fault->path))
		return;
	leave_to_kubeadm(m, removed, fault->path, "made by kubeadm");
	if (is_leaf)
		leave_to_kubeadm(m, removed, pki_key_beside(m->arena, fault->path, PKI_KEY_ENDING),
				 "made by kubeadm");
	add_command(m, arena_printf(m->arena, "init phase %s %s", is_leaf ? "certs" : "kubeconfig",
				    fault->name));
}

static void renew(const struct mending *m)
{
	const char *own = pki_host_text(m->files, KUBELET_CLIENT_PEM);
	struct validity valid;

	if (m->host->kubelet_expired)
		recreate(m,
			 &(struct file_fault){ FILE_KUBECONFIG, KUBELET_CONF, .name = "kubelet" });
	if (m->host->kubelet_expired && own &&
	    (certificate_validity(own, strlen(own), false, &valid) || valid.until < m->host->now)) {
		leave_to_kubeadm(m, m->repair->node.removed, KUBELET_CLIENT_PEM, "made by kubeadm");
		tree_add(m->repair->node.kept, tree_new_string(m->arena, KUBELET_FIRST_PEM));
	}
	for (const struct tree *at = m->host->leaves->first; at; at = at->next)
		leave_to_kubeadm(m, m->repair->node.kept, at->text, "renewed by kubeadm");
	add_command(m, "certs renew all");
}

/*
 * Undoes the edits of --data-dir and of its volume.  Data at the usual place stays there.  Other
 * data is copied, because kubeadm's next upgrade would not find it.
 */
static int use_data(struct mending *m, struct err *err)
{
	const struct tree *pod = pki_host_pod(m->files, ETCD_MANIFEST),
			  *spec = tree_get(pod, "spec");
	const struct tree *mounts = tree_get(tree_first(spec, "containers"), "volumeMounts");
	const struct tree *volume = tree_find(tree_get(spec, "volumes"), "name", "etcd-data");
	const struct settings flags = static_pod_settings(m->arena, pod, "etcd", NULL);
	const char *mount = tree_string(tree_find(mounts, "name", "etcd-data"), "mountPath");
	const char *path = tree_string(tree_get(volume, "hostPath"), "path");
	const char *flag = settings_get(&flags, "data-dir"), *from = m->repair->data_from;
	const bool stays = text_same(from, mount) || text_same(from, path) ||
			   text_same(from, DEFAULT_DATA_DIR);

	if (mount && path && flag && !settings_get(&flags, "wal-dir")) {
		const struct replacement edits[] = {
			{ arena_printf(m->arena, "--data-dir=%s", flag),
			  arena_printf(m->arena, "--data-dir=%s", mount) },
			{ arena_printf(m->arena, "path: %s", path),
			  arena_printf(m->arena, "path: %s", stays ? from : path) }
		};
		const char *how = arena_printf(m->arena, "uses %sthe data in %s",
					       stays ? "" : "a copy of ", from);
		note_change(m, ETCD_MANIFEST, how);
		m->repair->data_before =
			stays && m->files->has_etcd ? m->files->member.data_dir : path;
		m->repair->data_from = stays ? NULL : from;
		if (put_text(m, ETCD_MANIFEST,
			     readdress(m->arena, pki_host_text(m->files, ETCD_MANIFEST), edits, 2),
			     pki_host_find(m->files, ETCD_MANIFEST), how, err))
			return -1;
		if (m->files->has_etcd && text_same(m->files->member.data_dir, stays ? from : path))
			return 0;
	}
	err_set(err, ERR_UNSAFE, ETCD_MANIFEST " does not name its data as kubeadm does");
	return err_hint(err, "edit it, so that --data-dir leads to %s through a hostPath volume",
			from);
}

static int end_host(struct mending *m, struct err *err)
{
	const char *path = m->files->api.encryption_config;

	for (const struct file_fault *at = m->host->faults;
	     at < m->host->faults + m->host->fault_count; at++)
		if (is_for_kubeadm(m, at) && is_wanted(m, at))
			recreate(m, at);
		else if (!at->minor && !(at->kind == FILE_ENCRYPTION_KEY && m->repair->lost_key)) {
			err_set(err, ERR_UNSAFE, "%s, and no copy of it is better", at->evidence);
			return err_hint(
				err, "put a good copy of your own on one node, and run this again");
		}
	if (m->host->expired && !m->host->no_renewal)
		renew(m);
	if (m->repair->data_from && use_data(m, err))
		return -1;
	if (!m->repair->gets_flag || !pki_host_text(m->files, path))
		return 0;
	return put_text(m, path, encryption_add_identity(m->arena, pki_host_text(m->files, path)),
			pki_host_find(m->files, path),
			"gets the provider identity, for what was written without encryption", err);
}

int file_repair_restore(struct file_facts *facts, const struct repair_sources *sources,
			struct host_repair repairs[], struct err *err)
{
	bool changed = true;

	for (int round = 0; round < ROUNDS && changed; round++) {
		changed = false;
		for (size_t i = 0; i < facts->count; i++) {
			struct mending m = begin_host(facts, repairs, i);
			m.sources = sources;
			if (repairs[i].wanted && repair_round(&m, err))
				return err_in(err, "%s", m.files->name);
			changed |= m.changed;
		}
		if (changed && sources->read_more(sources->arg, err))
			return -1;
		file_faults_find(facts);
	}
	for (size_t i = 0; i < facts->count; i++) {
		struct mending m = begin_host(facts, repairs, i);
		if (repairs[i].wanted && end_host(&m, err))
			return err_in(err, "%s", m.files->name);
	}
	return 0;
}

static int readdress_host(struct mending *m, const struct replacement moves[], bool has_moved,
			  struct err *err)
{
	static const char *const paths[] = { ETCD_MANIFEST,
					     API_MANIFEST,
					     MANIFESTS "/kube-controller-manager.yaml",
					     MANIFESTS "/kube-scheduler.yaml",
					     ADMIN_CONF,
					     KUBERNETES_DIR "/super-admin.conf",
					     KUBERNETES_DIR "/controller-manager.conf",
					     KUBERNETES_DIR "/scheduler.conf",
					     KUBELET_CONF,
					     KUBELET_DIR "/kubeadm-flags.env",
					     KUBELET_DIR "/config.yaml",
					     "/etc/default/kubelet",
					     "/etc/sysconfig/kubelet",
					     ROOT_KUBECONFIG };
	static const char *const leaves[][3] = { { "apiserver", "apiserver.crt", "ca.key" },
						 { "etcd-server", "etcd/server.crt",
						   "etcd/ca.key" },
						 { "etcd-peer", "etcd/peer.crt", "etcd/ca.key" } };
	/* Tokens name their issuer, so that stays. */
	struct replacement all[CLUSTER_MEMBERS_MAX + 1] = { keep_flag(
		m->arena, m->files, "service-account-issuer", "") };

	memcpy(all + 1, moves, m->facts->count * sizeof(*moves));
	/* Another etcd has the address only in --initial-cluster, which it ignores by now. */
	for (size_t i = !has_moved; i < LENGTH(paths); i++) {
		const char *text = pki_host_text(m->files, paths[i]);
		if (text &&
		    put_text(m, paths[i], readdress(m->arena, text, all, LENGTH(all)),
			     pki_host_find(m->files, paths[i]), "with the new address", err))
			return -1;
	}
	for (size_t i = 0; has_moved && i < (m->host->has_etcd_pod ? LENGTH(leaves) : 1); i++) {
		if (!pki_host_text(m->files, pki_host_pki_path(m->files, leaves[i][2])))
			return err_set(err, ERR_UNSAFE, "kubeadm cannot make %s without %s",
				       leaves[i][1], leaves[i][2]);
		recreate(m,
			 &(struct file_fault){ FILE_LEAF, pki_host_pki_path(m->files, leaves[i][1]),
					       .name = leaves[i][0] });
	}
	m->repair->wanted = m->repair->readdressed = m->changed;
	return 0;
}

int file_repair_readdress(struct file_facts *facts, const struct replacement moves[],
			  struct host_repair repairs[], struct err *err)
{
	for (size_t i = 0; i < facts->count; i++) {
		struct mending m = begin_host(facts, repairs, i);
		if (m.host->is_control_plane && readdress_host(&m, moves, moves[i].from, err))
			return err_in(err, "%s", m.files->name);
	}
	return 0;
}

static int check_renewal(const struct mending *m, struct err *err)
{
	const char *ca_key = pki_host_pki_path(m->files, "ca.key");

	for (size_t i = 0; i < m->host->fault_count; i++)
		if (!m->host->faults[i].minor && m->host->faults[i].kind != FILE_ENCRYPTION_KEY) {
			err_set(err, ERR_UNSAFE, "%s", m->host->faults[i].evidence);
			return err_hint(err,
					"put that right first: kubectl etcd-backup repair files");
		}
	if (m->host->no_renewal)
		err_set(err, ERR_UNSAFE, "%s, but %s", m->host->expired, m->host->no_renewal);
	else if (!pki_host_text(m->files, ca_key))
		err_set(err, ERR_UNSAFE, "%s is not on the node, so the CA is external", ca_key);
	else
		return 0;
	return err_hint(err, "an external CA must sign the requests of: kubeadm certs "
			     "generate-csr.  For a CA that has expired, see \"Manual Rotation of "
			     "CA Certificates\" in the documentation of Kubernetes");
}

int file_repair_renew(struct file_facts *facts, struct host_repair repairs[], struct err *err)
{
	for (size_t i = 0; i < facts->count; i++) {
		const struct mending m = begin_host(facts, repairs, i);
		if (repairs[i].wanted && check_renewal(&m, err))
			return err_in(err, "%s", m.files->name);
		if (!repairs[i].wanted)
			continue;
		repairs[i].lost_key = file_faults_lost_key(facts, m.host);
		renew(&m);
	}
	return 0;
}

/* --- what the run takes to the host */

/* The controllers also restart for kubelet's sake: that proves that it works. */
static const char *find_first_restart(const struct pki_host *files, const struct tree *changes)
{
	for (const char *const *pod = control_plane_pods; *pod; pod++) {
		const char *path = arena_printf(files->arena, MANIFESTS "/%s.yaml", *pod);
		struct tree *pods = tree_list(files->arena);
		if (static_pod_has_container(pki_host_pod(files, path), *pod))
			tree_set_shared(files->arena, pods, NULL, pki_host_pod(files, path));
		const struct tree *needs = pod_needs(files->arena, pods);
		for (const struct tree *at = changes->first; at; at = at->next)
			if (text_same(at->key, path) || tree_get(needs, at->key))
				return pod[1] ? *pod : api_pods[1];
	}
	return tree_get(changes, KUBELET_CONF) ? api_pods[1] : NULL;
}

const char *file_repair_kubeadm_config(const struct pki_host *files,
				       const struct host_repair *repair, const char *config,
				       struct err *err)
{
	struct arena *arena = files->arena;
	const char *version = tree_string(
		yaml_parse(arena, config, strlen(config), MANIFEST_MAX, err), "apiVersion");
	struct tree *init = tree_map(arena), *api = tree_map(arena), *node = tree_map(arena);
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);

	if (!version || !repair->address)
		return err_set(err, ERR_CONFIG, "%s",
			       version ? "the node's IP address is not known"
				       : "kubeadm's ClusterConfiguration is not valid"),
		       NULL;
	tree_set_string(arena, api, "advertiseAddress", repair->address);
	tree_set_number(arena, api, "bindPort", files->api.port ? files->api.port : 6443);
	tree_set_string(arena, node, "name", repair->name);
	tree_set_string(arena, init, "apiVersion", version);
	tree_set_string(arena, init, "kind", "InitConfiguration");
	tree_set(arena, init, "localAPIEndpoint", api);
	tree_set(arena, init, "nodeRegistration", node);
	return yaml_write(init, &text, err)
		       ? NULL
		       : arena_printf(arena, "%s---\n%s", buf_str(&text), config);
}

static void add_files(const struct pki_host *files, struct host_repair *repair)
{
	struct repair_node *node = &repair->node;

	node->files =
		arena_alloc(files->arena, (tree_count(repair->changes) + 1) * sizeof(*node->files));
	node->files[node->file_count++] =
		(struct tar_entry){ .path = MANIFESTS, .kind = TAR_DIR, .mode = 0755 };
	for (const struct tree *at = repair->changes->first; at; at = at->next) {
		if (tree_find(node->kept, NULL, at->key) || tree_find(node->removed, NULL, at->key))
			continue;
		const struct tar_entry *file = pki_host_find(files, at->key);
		if (pki_path_within(at->key, MANIFESTS))
			tree_set_string(files->arena, node->run_files,
					arena_printf(files->arena, INCOMING "%s",
						     at->key + strlen(MANIFESTS)),
					file->data);
		else
			node->files[node->file_count++] = *file;
	}
}

int file_repair_finish(const struct pki_host *files, struct host_repair *repair, const char *config,
		       bool at_once, struct err *err)
{
	struct arena *arena = files->arena;
	const bool kubelet = tree_find(repair->node.removed, NULL, KUBELET_CONF);
	struct tree *notes = tree_map(arena);
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);

	add_files(files, repair);
	repair->restarts = find_first_restart(files, repair->changes);
	repair->node.needs_kubeadm = repair->commands->first != NULL;
	tree_set_kind(arena, notes, "RepairNotes");
	tree_set_shared(arena, notes, "kubeadm", repair->commands);
	tree_set_string(arena, notes, "pki", pki_host_pki_path(files, ""));
	tree_set_string(arena, notes, "restarts", repair->restarts);
	tree_set_bool(arena, notes, "atOnce", at_once);
	tree_set_bool(arena, notes, "downtime", repair->downtime);
	tree_set_bool(arena, notes, "noQuorum", repair->no_quorum);
	tree_set_string(arena, notes, "dataFrom", repair->data_from);
	tree_set_bool(arena, notes, "kubelet",
		      repair->readdressed || tree_get(repair->changes, KUBELET_CONF));
	tree_set_bool(arena, notes, "rotates", kubelet && pki_host_find(files, KUBELET_CLIENT_PEM));
	if (json_write(notes, false, &text, err))
		return -1;
	tree_set_string(arena, repair->node.run_files, REPAIR_NOTES, buf_str(&text));
	if (!repair->node.needs_kubeadm)
		return 0;
	config = file_repair_kubeadm_config(files, repair, config, err);
	tree_set_string(arena, repair->node.run_files, REBUILD_KUBEADM, config);
	return config ? 0 : -1;
}
