/*
 * rebuild_nodes: makes a new control plane's files from those of an old one.  The manifests are
 * edited as text, because kubeadm would make them without what people have added by hand.
 */
#include "plugin/rebuild/rebuild.h"

#include "base/json.h"
#include "base/yaml.h"
#include "kube/readdress.h"

#include <arpa/inet.h>

enum { TEXT_MAX = 1024 * 1024, OWN_MOVES = 6 };

static const char *const pods[] = { "etcd", "kube-apiserver", "kube-controller-manager",
				    "kube-scheduler" };
enum { PODS = LENGTH(pods) };

/* One new node, while its files are made. */
struct making {
	struct arena *arena;
	bool is_rehearsal;
	const struct pki_host *from;
	struct member *member;
	struct rebuild_node *out;
	/* its own first, then those of all old hosts */
	struct replacement moves[OWN_MOVES + CLUSTER_MEMBERS_MAX];
	size_t move_count;
	const struct tree *trees[PODS];
};

static int check_node(const struct member *m, const char *old_address, struct err *err)
{
	const int family = strchr(old_address, ':') ? AF_INET6 : AF_INET;
	struct in6_addr ignored;

	if (m->node[strspn(m->node, "abcdefghijklmnopqrstuvwxyz0123456789.-")] ||
	    text_is_address(m->node))
		return err_set(err, ERR_USAGE,
			       "\"%s\" cannot be the name of a Node: want NAME=ADDRESS, "
			       "in lower case",
			       m->node);
	if (inet_pton(family, m->address, &ignored) != 1)
		return err_set(err, ERR_USAGE, "%s needs an IP address like %s, not \"%s\"",
			       m->node, old_address, m->address);
	return 0;
}

/* By name, else by address, else in turn.  What is left on either side starts over. */
static void pair_hosts(struct rebuild *r, const struct cluster *cluster)
{
	for (int pass = 0; pass < 3; pass++)
		for (size_t i = 0; i < cluster->count; i++)
			for (struct old_host *old = r->old; old < r->old + r->old_count; old++) {
				const struct member *m = &cluster->members[i];
				if (old->now || r->replaces[i] ||
				    (pass == 0 && !text_same(old->name, m->node)) ||
				    (pass == 1 && !text_same(old->address, m->address)))
					continue;
				r->replaces[i] = old;
				old->now = m->address;
			}
	for (size_t i = 0; i < cluster->count; i++)
		if (!r->replaces[i])
			r->replaces[i] = &r->old[i % r->old_count];
	for (size_t i = 0; cluster->count && i < r->old_count; i++)
		if (!r->old[i].now)
			r->old[i].now = cluster->members[i % cluster->count].address;
}

/* Only the keys of `with_keys` were checked: another host's files will do if it has the same. */
static const struct pki_host *pick_files(const struct rebuild *r, const struct old_host *old,
					 const char *directory)
{
	static const char *const keys[] = { "ca.crt",
					    "ca.key",
					    "sa.key",
					    "sa.pub",
					    "etcd/ca.crt",
					    "etcd/ca.key",
					    "front-proxy-ca.crt",
					    "front-proxy-ca.key" };
	const struct pki_host *checked = &r->archive.hosts[r->archive.with_keys];

	for (const struct pki_host *host = r->archive.hosts;
	     host < r->archive.hosts + r->archive.count; host++) {
		bool fits = host->has_api && host->has_etcd &&
			    text_same(host->member.name, old->name) &&
			    text_same(pki_host_text(host, host->api.encryption_config),
				      pki_host_text(checked, checked->api.encryption_config));
		for (size_t i = 0; fits && i < LENGTH(keys); i++) {
			const char *path = arena_printf(r->arena, "%s/%s", directory, keys[i]);
			fits = text_same(pki_host_text(host, path), pki_host_text(checked, path));
		}
		if (fits)
			return host;
	}
	return checked;
}

static const char *moved(const struct making *m, const char *text)
{
	return readdress(m->arena, text, m->moves, m->move_count);
}

static void move_flag(struct making *m, size_t index, const char *flag, const char *from,
		      const char *to)
{
	m->moves[index].from = from ? arena_printf(m->arena, "--%s=%s", flag, from) : NULL;
	m->moves[index].to = arena_printf(m->arena, "--%s=%s", flag, to);
}

/* A name may be any word, such as "etcd": so it is replaced only behind its flags. */
static void begin_moves(struct making *m, const struct rebuild *r)
{
	const struct member *old = &m->from->member;
	scoped(mem) char *peer = url_host(old->peer_url);

	move_flag(m, 1, "name", old->name, m->member->node);
	move_flag(m, 2, "hostname-override", old->name, m->member->node);
	m->moves[3] = (struct replacement){ arena_strdup(m->arena, peer), m->member->address };
	m->moves[4] = (struct replacement){ m->from->api.advertise_address, m->member->address };
	/* the two change places, so that a file that lists all control planes still has them all */
	if (r->files_of_peer)
		m->moves[5] = (struct replacement){ r->old[0].address, m->moves[3].from };
	m->move_count = OWN_MOVES;
	for (size_t i = 0; i < r->old_count; i++)
		m->moves[m->move_count++] =
			(struct replacement){ r->old[i].address, r->old[i].now };
	m->member->name = m->member->node;
	m->member->peer_url = moved(m, old->peer_url);
}

static void add_images(struct arena *arena, const struct tree *pod, struct tree *list)
{
	for (int init = 0; init < 2; init++)
		for (const struct tree *at = tree_first(tree_get(pod, "spec"),
							init ? "initContainers" : "containers");
		     at; at = at->next)
			if (tree_string(at, "image"))
				tree_add(list, tree_new_string(arena, tree_string(at, "image")));
}

/*
 * The mark is in etcd's manifest, because the pods of `schedule` read that, and a restore keeps it.
 * Files that were saved from a rehearsal have it already.  NULL: as static_pod_annotate().
 */
static const char *mark_rehearsal(const struct making *m, const char *text, struct err *err)
{
	scoped(buf) struct buf marked = BUF_INIT(MANIFEST_MAX);

	if (!m->is_rehearsal && !m->from->member.is_rehearsal)
		return text;
	return static_pod_annotate(text, strlen(text), REHEARSAL_ANNOTATION,
				   m->is_rehearsal ? "true" : "false", &marked, err)
		       ? NULL
		       : arena_strdup(m->arena, buf_str(&marked));
}

static int make_manifests(struct making *m, const char *initial, struct apiserver *api,
			  struct err *err)
{
	for (size_t i = 0; i < PODS; i++) {
		const char *path = arena_printf(m->arena, MANIFESTS "/%s.yaml", pods[i]);
		const char *text = pki_host_text(m->from, path);
		if (!text)
			return err_set(err, ERR_CONFIG, "%s is missing", path);
		text = moved(m, text);
		if (text_same(pods[i], "etcd") && !(text = mark_rehearsal(m, text, err)))
			return err_in(err, "%s", path);
		m->trees[i] = yaml_parse(m->arena, text, strlen(text), MANIFEST_MAX, err);
		if (!m->trees[i])
			return err_in(err, "%s", path);
		tree_set_string(m->arena, m->out->run_files,
				arena_printf(m->arena, "parked/%s.yaml", pods[i]), text);
		add_images(m->arena, m->trees[i], m->out->images);
	}
	if (static_pod_member(m->arena, m->trees[0], m->member, err) ||
	    static_pod_apiserver(m->arena, m->trees[1], api, err))
		return -1;
	if (text_same(m->member->name, m->member->node) &&
	    text_same(m->member->initial_cluster, initial))
		return 0;
	return err_set(
		err, ERR_CONFIG,
		"etcd.yaml must have --name=NAME and --initial-cluster=LIST, as kubeadm's does");
}

/* What kubeadm recreates, for the new name and address. */
static bool is_recreated(const struct making *m, const struct tar_entry *file)
{
	static const char *const leaves[] = { "apiserver",         "apiserver-kubelet-client",
					      "etcd/server",       "apiserver-etcd-client",
					      "etcd/peer",         "etcd/healthcheck-client",
					      "front-proxy-client" };

	for (size_t i = 0; i < 2 * LENGTH(leaves); i++)
		if (file ==
		    pki_host_find(m->from,
				  arena_printf(m->arena, "%s/%s.%s", m->out->certificates_dir,
					       leaves[i / 2], i % 2 ? "key" : "crt")))
			return true;
	return pki_path_within(file->path, RUNS) ||
	       pki_path_within(file->path, KUBELET_DIR "/pki") ||
	       text_same(file->path, KUBELET_DIR "/config.yaml") ||
	       text_same(file->path, KUBELET_DIR "/instance-config.yaml") ||
	       text_same(file->path, KUBELET_DIR "/kubeadm-flags.env") ||
	       (strncmp(file->path, "/etc/kubernetes/", 16) == 0 &&
		text_among(file->path + 16,
			   " admin.conf super-admin.conf kubelet.conf scheduler.conf "
			   "controller-manager.conf bootstrap-kubelet.conf "));
}

/* kube-vip ends at once if the host lacks the network interface that its settings name. */
static void add_interfaces(struct arena *arena, const struct tree *container, struct tree *list)
{
	for (const struct tree *at = tree_first(container, "env"); at; at = at->next) {
		const char *name = tree_string(at, "name"), *value = tree_string(at, "value");
		if (value && *value &&
		    (text_same(name, "vip_interface") || text_same(name, "vip_servicesinterface")))
			tree_add(list, tree_new_string(arena, value));
	}
}

static struct tree *describe_pod(struct arena *arena, const struct tree *pod, const char *name)
{
	struct tree *map = tree_map(arena), *images = tree_list(arena),
		    *interfaces = tree_list(arena);

	add_images(arena, pod, images);
	for (const struct tree *at = tree_first(tree_get(pod, "spec"), "containers"); at;
	     at = at->next)
		add_interfaces(arena, at, interfaces);
	tree_set_string(arena, map, "name", arena_strndup(arena, name, strcspn(name, ".")));
	tree_set(arena, map, "images", images);
	tree_set(arena, map, "interfaces", interfaces);
	return map;
}

/*
 * kubelet starts whatever lies in its directory.  A copy of a manifest there must not start early.
 */
static void add_other_pod(struct making *m, const char *name, const char *text)
{
	const struct tree *pod = yaml_parse(m->arena, text, strlen(text), MANIFEST_MAX, NO_ERR);

	for (size_t i = 0; i < PODS; i++)
		if (static_pod_has_container(pod, pods[i]))
			return;
	if (*name == '.' || strchr(name, '/') || strncmp(name, "etcd-backup-", 12) == 0)
		return;
	tree_set_string(m->arena, m->out->run_files,
			arena_printf(m->arena, REBUILD_PODS "/%s", name), text);
	tree_add(m->out->pods, describe_pod(m->arena, pod, name));
}

static void make_files(struct making *m)
{
	const size_t directory = strlen(MANIFESTS);

	m->out->files = arena_alloc(m->arena, m->from->count * sizeof(*m->out->files));
	for (size_t i = 0; i < m->from->count; i++) {
		struct tar_entry file = m->from->files[i];
		const bool is_text =
			file.kind == TAR_FILE && file.len && strlen(file.data) == file.len;
		if (is_recreated(m, &m->from->files[i]) || text_same(file.path, MANIFESTS))
			continue;
		if (is_text) {
			file.data = moved(m, file.data);
			file.len = strlen(file.data);
		}
		if (strncmp(file.path, MANIFESTS "/", directory + 1) != 0)
			m->out->files[m->out->file_count++] = file;
		else if (is_text)
			add_other_pod(m, file.path + directory + 1, file.data);
	}
}

/*
 * Whether another static pod mounts the socket's directory: then that is the plugin, and starts
 * first.
 */
static bool is_served_by_pod(const struct making *m, const char *socket)
{
	const char *directory =
		arena_strndup(m->arena, socket, (size_t)(strrchr(socket, '/') - socket));

	for (const struct tree *at = m->out->run_files->first; at; at = at->next)
		if (strncmp(at->key, REBUILD_PODS "/", strlen(REBUILD_PODS) + 1) == 0 &&
		    strstr(at->text, directory))
			return true;
	return false;
}

static void find_kms_sockets(struct making *m, const struct settings *api)
{
	const char *text = pki_host_text(m->from, m->from->api.encryption_config), *socket;
	struct err ignored = ERR_INIT; /* it may quote a key */
	const struct tree *config =
		text ? yaml_parse(m->arena, text, strlen(text), TEXT_MAX, &ignored) : NULL;

	for (const struct tree *resource = tree_first(config, "resources"); resource;
	     resource = resource->next) {
		for (const struct tree *at = tree_first(resource, "providers"); at; at = at->next) {
			const char *url = tree_text(tree_at(at, "kms", "endpoint", NULL));
			if (url && strncmp(url, "unix:///", 8) == 0 && url[8] != '@' &&
			    !api->resolve(api, url + 7, &socket, &ignored) &&
			    !is_served_by_pod(m, socket))
				tree_add(m->out->needs, tree_new_string(m->arena, socket));
		}
	}
}

static void find_needs(struct making *m)
{
	for (size_t i = 0; i < PODS; i++) {
		const struct settings pod =
			static_pod_settings(m->arena, m->trees[i], pods[i], NULL);
		for (const struct tree *at = pod.needs->first; at; at = at->next)
			if (!pki_host_find(m->from, at->text) &&
			    !text_same(at->text, m->member->data_dir) &&
			    !text_same(at->text, m->member->wal_dir))
				tree_add(m->out->needs, tree_new_string(m->arena, at->text));
		if (text_same(pods[i], "kube-apiserver"))
			find_kms_sockets(m, &pod);
	}
}

/*
 * kubelet's old flags, as kubeadm's kubeletExtraArgs: a list since v1beta4, a map before.  Some
 * were about the old host.
 */
static struct tree *kubelet_flags(const struct making *m, bool as_map)
{
	const char *text = pki_host_text(m->from, KUBELET_DIR "/kubeadm-flags.env");
	const bool same_address = text_same(m->moves[3].from, m->moves[3].to);
	struct tree *flags = as_map ? tree_map(m->arena) : tree_list(m->arena);

	for (char *rest = arena_strdup(m->arena, text), *word; (word = strsep(&rest, " \"\n"));) {
		const char *name = strsep(&word, "="), *value = word ? word : "true";
		if (strncmp(name, "--", 2) != 0)
			continue;
		name += 2;
		if (text_among(name, " hostname-override container-runtime-endpoint ") ||
		    (text_same(name, "provider-id") &&
		     !text_same(m->from->member.name, m->member->node)))
			continue;
		if (text_same(name, "node-ip") && !same_address)
			value = m->member->address;
		struct tree *one = as_map ? flags : tree_map(m->arena);
		if (!as_map) {
			tree_set_string(m->arena, one, "name", name);
			tree_add(flags, one);
		}
		tree_set_string(m->arena, one, as_map ? name : "value", value);
	}
	return flags;
}

static int make_kubeadm_config(struct making *m, const struct rebuild *r, const char *version,
			       unsigned port, struct err *err)
{
	const char *kubelet = pki_host_text(m->from, KUBELET_DIR "/config.yaml");
	struct tree *init = tree_map(m->arena), *api = tree_map(m->arena),
		    *node = tree_map(m->arena);
	scoped(buf) struct buf text = BUF_INIT(TEXT_MAX);

	tree_set_string(m->arena, api, "advertiseAddress", m->member->address);
	tree_set_number(m->arena, api, "bindPort", port);
	tree_set_string(m->arena, node, "name", m->member->node);
	tree_set(m->arena, node, "kubeletExtraArgs",
		 kubelet_flags(m, text_ends(version, "v1beta3")));
	tree_set_string(m->arena, init, "apiVersion", version);
	tree_set_string(m->arena, init, "kind", "InitConfiguration");
	tree_set(m->arena, init, "localAPIEndpoint", api);
	tree_set(m->arena, init, "nodeRegistration", node);
	if (yaml_write(init, &text, err))
		return -1;
	kubelet = kubelet ? kubelet : r->kubelet_config;
	/*
	 * the cluster's own, as update-server will leave it: every certificate must name the
	 * endpoint
	 */
	const char *cluster = readdress(m->arena, r->kubeadm_config, m->moves + OWN_MOVES,
					m->move_count - OWN_MOVES);
	tree_set_string(m->arena, m->out->run_files, REBUILD_KUBEADM,
			arena_printf(m->arena, "%s---\n%s%s%s", buf_str(&text), cluster,
				     kubelet ? "\n---\n" : "", kubelet ? moved(m, kubelet) : ""));
	return 0;
}

static struct tree *host_tree(struct arena *arena, const struct old_host *host)
{
	struct tree *map = tree_map(arena);

	tree_set_string(arena, map, "name", host->name);
	tree_set_string(arena, map, "address", host->address);
	tree_set_string(arena, map, "now", host->now);
	return map;
}

static int make_notes(struct making *m, const struct rebuild *r, const struct old_host *replaces,
		      struct err *err)
{
	struct tree *notes = tree_map(m->arena), *old = tree_list(m->arena);
	scoped(buf) struct buf text = BUF_INIT(TEXT_MAX);

	for (size_t i = 0; i < r->old_count; i++)
		tree_add(old, host_tree(m->arena, &r->old[i]));
	tree_set_kind(m->arena, notes, "RebuildNotes");
	tree_set(m->arena, notes, "replaces", host_tree(m->arena, replaces));
	tree_set(m->arena, notes, "old", old);
	tree_set_string(m->arena, notes, "server", r->server);
	tree_set_bool(m->arena, notes, "serverMoved", !text_same(r->server, r->old_server));
	tree_set_string(m->arena, notes, "certificatesDir", m->out->certificates_dir);
	tree_set_shared(m->arena, notes, "pods", m->out->pods);
	tree_set_shared(m->arena, notes, "leases", r->old_leases);
	tree_set_shared(m->arena, notes, "backupJobs", r->is_rehearsal ? r->backup_jobs : NULL);
	if (json_write(notes, false, &text, err))
		return -1;
	tree_set_string(m->arena, m->out->run_files, REBUILD_NOTES, buf_str(&text));
	return 0;
}

int rebuild_make_nodes(struct rebuild *r, struct cluster *cluster, struct apiserver apis[],
		       struct err *err)
{
	struct making *all = arena_alloc(r->arena, cluster->count * sizeof(*all));
	scoped(buf) struct buf initial = BUF_INIT(TEXT_MAX);
	const struct tree *config =
		yaml_parse(r->arena, r->kubeadm_config, strlen(r->kubeadm_config), TEXT_MAX, err);
	const char *given = tree_string(config, "certificatesDir");
	const char *directory =
		settings_clean_path(r->arena, given ? given : "/etc/kubernetes/pki");

	if (!tree_string(config, "apiVersion") || !directory)
		return err_set(err, ERR_CONFIG, "kubeadm's ClusterConfiguration is not valid");
	if (!pki_host_text(&r->archive.hosts[r->archive.with_keys],
			   arena_printf(r->arena, "%s/ca.key", directory)))
		return err_set(err, ERR_CONFIG,
			       "%s/ca.key is not among the files: kubeadm would make a new CA",
			       directory);
	pair_hosts(r, cluster);
	for (size_t i = 0; i < cluster->count; i++) {
		r->play.nodes[i] = (struct rebuild_node){ .run_files = tree_map(r->arena),
							  .images = tree_list(r->arena),
							  .needs = tree_list(r->arena),
							  .pods = tree_list(r->arena),
							  .certificates_dir = directory };
		all[i] = (struct making){ .arena = r->arena,
					  .is_rehearsal = r->is_rehearsal,
					  .from = pick_files(r, r->replaces[i], directory),
					  .member = &cluster->members[i],
					  .out = &r->play.nodes[i] };
		if (check_node(all[i].member, r->replaces[i]->address, err))
			return -1;
		begin_moves(&all[i], r);
	}
	r->server = readdress(r->arena, r->old_server, all->moves + OWN_MOVES, r->old_count);
	if (cluster_write_initial(cluster, &initial, err))
		return -1;
	for (size_t i = 0; i < cluster->count; i++) {
		move_flag(&all[i], 0, "initial-cluster", all[i].from->member.initial_cluster,
			  buf_str(&initial));
		make_files(&all[i]);
		if (make_manifests(&all[i], buf_str(&initial), &apis[i], err) ||
		    make_kubeadm_config(&all[i], r, tree_string(config, "apiVersion"), apis[i].port,
					err) ||
		    make_notes(&all[i], r, r->replaces[i], err))
			return err_in(err, "the files of %s", all[i].from->name);
		find_needs(&all[i]);
	}
	return 0;
}
