/* static_pod_edit.c adds the annotations. */
#include "kube/static_pod.h"

#include "kube/static_pod_check.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { PATH_LONGEST = 1024, IMAGE_ID_LONGEST = 1024 };

struct pod {
	struct arena *arena;
	const struct tree *spec;
	const struct tree *container;
};

static const struct tree *find_container(const struct tree *tree, const char *name)
{
	const struct tree *containers = tree_at(tree, "spec", "containers", NULL), *found = NULL;

	for (const struct tree *at = containers ? containers->first : NULL; at; at = at->next)
		if (text_same(tree_string(at, "name"), name))
			found = at;
	return found;
}

bool static_pod_has_container(const struct tree *pod, const char *container)
{
	return find_container(pod, container) != NULL;
}

static int open_pod(struct arena *arena, const struct tree *tree, const char *name, struct pod *pod,
		    struct err *err)
{
	*pod = (struct pod){ .arena = arena,
			     .spec = tree_get(tree, "spec"),
			     .container = find_container(tree, name) };
	return pod->container
		       ? 0
		       : err_set(err, ERR_CONFIG, "the pod has no container called %s", name);
}

/*
 * pflag joins the values of these flags when they come several times.  Of any other flag the last
 * one counts.
 */
static bool is_cumulative(const char *flag)
{
	static const char *const flags[] = { "etcd-servers", "etcd-servers-overrides",
					     "feature-gates", "runtime-config" };

	for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++)
		if (strcmp(flag, flags[i]) == 0)
			return true;
	return false;
}

/* The value of --flag=value or --flag value at this word; NULL if the word is another flag. */
static const char *value_from_word(const struct tree *at, const char *flag)
{
	const char *word = tree_text(at), *next = at->next ? tree_text(at->next) : NULL;
	size_t len = strlen(flag);

	if (!word || word[0] != '-')
		return NULL;
	const char *name = word + (word[1] == '-' ? 2 : 1);
	if (strncmp(name, flag, len) != 0)
		return NULL;
	if (name[len] == '=')
		return name + len + 1;
	return name[len] ? NULL : next && next[0] != '-' ? next : "true";
}

/* Reads a flag's environment variable, such as ETCD_DATA_DIR for data-dir. */
static const char *value_from_variable(const struct pod *pod, const char *flag)
{
	char name[128] = "ETCD_";
	size_t n = 5;
	const struct tree *env = tree_get(pod->container, "env");

	for (const char *at = flag; *at && n < sizeof(name) - 1; at++)
		name[n++] = *at == '-' ? '_' : (char)(*at >= 'a' && *at <= 'z' ? *at - 32 : *at);
	name[n] = '\0';
	for (const struct tree *at = env ? env->first : NULL; at; at = at->next)
		if (text_same(tree_string(at, "name"), name))
			return tree_string(at, "value");
	return NULL;
}

static const char *get_flag(const struct pod *pod, const char *flag)
{
	static const char *const lists[] = { "command", "args" };
	const bool cumulative = is_cumulative(flag);
	const char *found = NULL;

	for (size_t i = 0; i < 2; i++) {
		const struct tree *words = tree_get(pod->container, lists[i]);
		for (const struct tree *at = words ? words->first : NULL; at; at = at->next) {
			const char *value = value_from_word(at, flag);
			if (value)
				found = arena_join_list(pod->arena, cumulative ? found : NULL, ",",
							value);
		}
	}
	return found ? found : arena_strdup(pod->arena, value_from_variable(pod, flag));
}

static const char *first_in_list(struct arena *arena, const char *list)
{
	return list ? arena_strndup(arena, list, strcspn(list, ",")) : NULL;
}

static const struct tree *find_host_path(const struct pod *pod, const char *volume)
{
	const struct tree *volumes = tree_get(pod->spec, "volumes");

	for (const struct tree *at = volumes ? volumes->first : NULL; at; at = at->next) {
		const char *name = tree_string(at, "name");
		if (name && volume && strcmp(name, volume) == 0)
			return tree_at(at, "hostPath", "path", NULL);
	}
	return NULL;
}

/* Whether a path is `dir` or below it; both from clean_path(). */
static bool is_below(const char *path, const char *dir)
{
	size_t len = strlen(dir);

	return strcmp(dir, "/") == 0 ||
	       (strncmp(path, dir, len) == 0 && (path[len] == '/' || path[len] == '\0'));
}

/*
 * Removes doubled slashes, "." and a slash at the end.  NULL: not absolute, too long, or with ".."
 * or a control character.
 */
static char *clean_path(struct arena *arena, const char *path)
{
	char *clean = arena_alloc(arena, strlen(path) + 2);
	size_t n = 0;

	if (path[0] != '/' || strlen(path) > PATH_LONGEST || !text_is_printable(path))
		return NULL;
	for (const char *at = path; *at;) {
		size_t len = strcspn(at, "/");
		if (len == 2 && at[0] == '.' && at[1] == '.')
			return NULL;
		if (len && !(len == 1 && at[0] == '.')) {
			clean[n++] = '/';
			memcpy(clean + n, at, len);
			n += len;
		}
		at += len + (at[len] == '/');
	}
	if (!n)
		clean[n++] = '/';
	return clean;
}

/* The mount with the longest path wins. */
static const struct tree *find_mount(const struct pod *pod, const char *path, const char **mount)
{
	const struct tree *mounts = tree_get(pod->container, "volumeMounts"), *best = NULL;

	for (const struct tree *at = mounts ? mounts->first : NULL; at; at = at->next) {
		const char *text = tree_string(at, "mountPath");
		const char *clean = text ? clean_path(pod->arena, text) : NULL;
		if (!clean || !is_below(path, clean) || (best && strlen(clean) < strlen(*mount)))
			continue;
		best = at;
		*mount = clean;
	}
	return best;
}

/* Turns a path in the container into one on the node. */
static int resolve_path(const struct pod *pod, const char *given, const char **out, struct err *err)
{
	const char *mount = NULL, *sub = NULL, *host = NULL, *path, *rest;

	*out = NULL;
	if (!given)
		return 0;
	if (static_pod_check_value(given, err))
		return -1;
	path = clean_path(pod->arena, given);
	if (!path)
		return err_set(err, ERR_CONFIG,
			       "\"%s\" is not an absolute path, or contains \"..\"", given);
	const struct tree *best = find_mount(pod, path, &mount);
	if (best) {
		host = tree_text(find_host_path(pod, tree_string(best, "name")));
		sub = tree_string(best, "subPath");
	}
	if (!host)
		return err_set(err, ERR_CONFIG, "%s is not on a hostPath volume of the pod", path);
	if (tree_get(best, "subPathExpr") || (sub && sub[0] == '/'))
		return err_set(err, ERR_CONFIG, "%s is on a volume with an unknown subPath", path);
	rest = strcmp(mount, "/") == 0 ? path : path + strlen(mount);
	const char *whole = arena_printf(pod->arena, "%s/%s/%s", host, sub ? sub : "", rest);
	*out = clean_path(pod->arena, whole);
	if (!*out)
		return err_set(err, ERR_CONFIG,
			       "%s is \"%s\" on the node, which is not an absolute path, or "
			       "contains \"..\"",
			       path, whole);
	return 0;
}

/* "3.5.16" from "registry:5000/etcd:3.5.16-0".  NULL if a digest overrides the tag. */
static const char *image_version(struct arena *arena, const char *image)
{
	const char *slash = image ? strrchr(image, '/') : NULL;
	const char *name = slash ? slash + 1 : image;
	const char *colon = name ? strchr(name, ':') : NULL;

	if (!colon || strchr(name, '@'))
		return NULL;
	const char *tag = colon + 1;
	size_t len = strspn(tag + (tag[0] == 'v'), "0123456789.");
	return len ? arena_strndup(arena, tag, len + (tag[0] == 'v')) : NULL;
}

bool static_pod_is_true(const char *value)
{
	return value && (strcasecmp(value, "true") == 0 || strcasecmp(value, "t") == 0 ||
			 strcmp(value, "1") == 0);
}

/* Whether a feature gate is on in "A=true,B=false"; the last one counts. */
static bool has_gate(struct arena *arena, const char *gates, const char *wanted)
{
	const size_t name = strlen(wanted);
	bool on = false;

	for (const char *at = gates ? gates : ""; *at;) {
		size_t len = strcspn(at, ",");
		if (len > name && at[name] == '=' && strncmp(at, wanted, name) == 0)
			on = static_pod_is_true(
				arena_strndup(arena, at + name + 1, len - name - 1));
		at += len + (at[len] == ',');
	}
	return on;
}

/* For paths that a restore does not need: NULL if it is not given or cannot be resolved. */
static const char *try_resolve_flag(const struct pod *pod, const char *flag)
{
	struct err ignored = ERR_INIT;
	const char *path = NULL;

	return resolve_path(pod, get_flag(pod, flag), &path, &ignored) ? NULL : path;
}

const char *static_pod_flag(struct arena *arena, const struct tree *tree, const char *container,
			    const char *flag)
{
	struct err ignored = ERR_INIT;
	struct pod pod;

	return open_pod(arena, tree, container, &pod, &ignored) ? NULL : get_flag(&pod, flag);
}

const char *static_pod_flag_path(struct arena *arena, const struct tree *tree,
				 const char *container, const char *flag)
{
	struct err ignored = ERR_INIT;
	struct pod pod;

	return open_pod(arena, tree, container, &pod, &ignored) ? NULL
								: try_resolve_flag(&pod, flag);
}

static int read_paths(const struct pod *pod, struct member *m, struct err *err)
{
	const struct {
		const char *flag, **path;
	} paths[] = { { "data-dir", &m->data_dir },
		      { "wal-dir", &m->wal_dir },
		      { "trusted-ca-file", &m->ca_file },
		      { "cert-file", &m->cert_file },
		      { "key-file", &m->key_file } };

	m->data_flag = get_flag(pod, "data-dir");
	if (!m->data_flag)
		return err_set(err, ERR_CONFIG, "etcd has no --data-dir");
	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
		if (resolve_path(pod, get_flag(pod, paths[i].flag), paths[i].path, err))
			return err_in(err, "--%s", paths[i].flag);
	m->peer_ca_file = try_resolve_flag(pod, "peer-trusted-ca-file");
	m->peer_cert_file = try_resolve_flag(pod, "peer-cert-file");
	m->peer_key_file = try_resolve_flag(pod, "peer-key-file");
	return 0;
}

static int read_names(const struct pod *pod, struct member *m, struct err *err)
{
	m->name = get_flag(pod, "name");
	if (!m->name || !*m->name) {
		err_set(err, ERR_CONFIG, "etcd has no --name");
		return err_hint(
			err, "set --name in /etc/kubernetes/manifests/etcd.yaml, as kubeadm does");
	}
	m->peer_url = get_flag(pod, "initial-advertise-peer-urls");
	if (!m->peer_url)
		return err_set(err, ERR_CONFIG, "etcd has no --initial-advertise-peer-urls");
	return 0;
}

static int read_settings(const struct pod *pod, struct member *m, struct err *err)
{
	const char *quota = get_flag(pod, "quota-backend-bytes");

	m->client_url = first_in_list(pod->arena, get_flag(pod, "advertise-client-urls"));
	m->listen_client = first_in_list(pod->arena, get_flag(pod, "listen-client-urls"));
	m->listen_peer = first_in_list(pod->arena, get_flag(pod, "listen-peer-urls"));
	m->metrics_url = first_in_list(pod->arena, get_flag(pod, "listen-metrics-urls"));
	m->initial_cluster = get_flag(pod, "initial-cluster");
	m->token = get_flag(pod, "initial-cluster-token");
	m->image = arena_strdup(pod->arena, tree_string(pod->container, "image"));
	m->version = image_version(pod->arena, m->image);
	if (m->version && m->version[0] == 'v')
		m->version++;
	m->corrupt_check =
		static_pod_is_true(get_flag(pod, "experimental-initial-corrupt-check")) ||
		has_gate(pod->arena, get_flag(pod, "feature-gates"), "InitialCorruptCheck");
	m->quota = 0;
	if (quota && quota[0] == '-')
		m->quota = INT64_MAX; /* etcd: negative means no limit */
	else if (quota && parse_uint(quota, INT64_MAX, &m->quota))
		return err_set(err, ERR_CONFIG, "--quota-backend-bytes=%s: not a number of bytes",
			       quota);
	return 0;
}

static bool is_image_id(const char *text)
{
	size_t len = strlen(text);

	for (const char *at = text; *at; at++)
		if (*at <= ' ' || *at > '~')
			return false;
	return len && len <= IMAGE_ID_LONGEST;
}

/* "registry.example/etcd@sha256:...", or a local id if the image was loaded on the node */
static const char *find_running_image(struct arena *arena, const struct tree *tree)
{
	const struct tree *list = tree_at(tree, "status", "containerStatuses", NULL);

	for (const struct tree *at = list ? list->first : NULL; at; at = at->next) {
		const char *name = tree_string(at, "name"), *id = tree_string(at, "imageID");
		if (name && id && is_image_id(id) && strcmp(name, "etcd") == 0)
			return arena_strdup(arena, id);
	}
	return NULL;
}

int static_pod_member(struct arena *arena, const struct tree *tree, struct member *member,
		      struct err *err)
{
	struct member m = *member;
	struct pod pod;

	if (open_pod(arena, tree, "etcd", &pod, err) || static_pod_check_etcd(pod.container, err))
		return -1;
	if (get_flag(&pod, "config-file"))
		return err_set(err, ERR_CONFIG,
			       "etcd reads a --config-file: its settings are not in the manifest");
	if (read_names(&pod, &m, err) || read_paths(&pod, &m, err) || read_settings(&pod, &m, err))
		return -1;
	const char *node = tree_text(tree_at(tree, "spec", "nodeName", NULL));
	const char *address = tree_text(tree_at(tree, "status", "hostIP", NULL));
	if (node)
		m.node = arena_strdup(arena, node);
	if (address)
		m.address = arena_strdup(arena, address);
	m.by_kubeadm = tree_at(tree, "metadata", "annotations",
			       "kubeadm.kubernetes.io/etcd.advertise-client-urls", NULL) != NULL;
	const char *image_id = find_running_image(arena, tree);
	if (image_id)
		m.image_id = image_id;
	*member = m;
	return 0;
}

int static_pod_apiserver(struct arena *arena, const struct tree *tree, struct apiserver *out,
			 struct err *err)
{
	struct apiserver api = { 0 };
	struct pod pod;
	uint64_t port = 6443;

	if (open_pod(arena, tree, "kube-apiserver", &pod, err) ||
	    static_pod_check_program(pod.container, err))
		return -1;
	api.etcd_servers = get_flag(&pod, "etcd-servers");
	if (static_pod_check_value(api.etcd_servers, err))
		return -1;
	api.etcd_overrides = get_flag(&pod, "etcd-servers-overrides");
	api.advertise_address = get_flag(&pod, "advertise-address");
	api.bind_address = get_flag(&pod, "bind-address");
	const char *text = get_flag(&pod, "secure-port");
	if (text && (parse_uint(text, 65535, &port) || !port))
		return err_set(err, ERR_CONFIG, "kube-apiserver --secure-port=%s: not a port",
			       text);
	api.port = (unsigned)port;
	api.version = image_version(arena, tree_string(pod.container, "image"));
	if (resolve_path(&pod, get_flag(&pod, "client-ca-file"), &api.ca_file, err) ||
	    resolve_path(&pod, get_flag(&pod, "kubelet-client-certificate"), &api.client_cert,
			 err) ||
	    resolve_path(&pod, get_flag(&pod, "kubelet-client-key"), &api.client_key, err))
		return err_in(err, "kube-apiserver");
	api.front_proxy_ca = try_resolve_flag(&pod, "requestheader-client-ca-file");
	api.token_key = try_resolve_flag(&pod, "service-account-key-file");
	api.encrypts = get_flag(&pod, "encryption-provider-config") != NULL;
	api.encryption_config = try_resolve_flag(&pod, "encryption-provider-config");
	api.etcd_ca = try_resolve_flag(&pod, "etcd-cafile");
	api.etcd_cert = try_resolve_flag(&pod, "etcd-certfile");
	api.etcd_key = try_resolve_flag(&pod, "etcd-keyfile");
	api.etcd_prefix = get_flag(&pod, "etcd-prefix");
	api.service_range = get_flag(&pod, "service-cluster-ip-range");
	api.feature_gates = get_flag(&pod, "feature-gates");
	api.runtime_config = get_flag(&pod, "runtime-config");
	*out = api;
	return 0;
}

static bool url_is_local(const char *url, const struct cluster *cluster)
{
	scoped(mem) char *host = url_host(url);

	if (text_is_loopback(host))
		return true;
	for (size_t i = 0; i < cluster->count; i++) {
		const struct member *m = &cluster->members[i];
		scoped(mem) char *other = m->client_url ? url_host(m->client_url) : NULL;
		if (text_same(host, m->address) || text_same(host, m->node) ||
		    text_same(host, other))
			return true;
	}
	return false;
}

bool static_pod_etcd_is_local(const char *etcd_servers, const struct cluster *cluster)
{
	for (const char *at = etcd_servers ? etcd_servers : ""; *at;) {
		size_t len = strcspn(at, ",");
		if (!url_is_local(at, cluster))
			return false;
		at += len + (at[len] == ',');
	}
	return etcd_servers && *etcd_servers;
}
