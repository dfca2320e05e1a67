/* static_pod_edit.c adds the annotations. */
#include "kube/static_pod.h"

#include "kube/static_pod_check.h"

enum { IMAGE_ID_LONGEST = 1024 };

struct pod {
	struct arena *arena;
	const struct tree *spec;
	const struct tree *container;
};

static const struct tree *find_container(const struct tree *tree, const char *name)
{
	const struct tree *found = NULL;

	for (const struct tree *at = tree_first(tree_get(tree, "spec"), "containers"); at;
	     at = at->next)
		if (text_same(tree_string(at, "name"), name))
			found = at;
	return found;
}

bool static_pod_has_container(const struct tree *pod, const char *container)
{
	return find_container(pod, container) != NULL;
}

/* Whether a path is `dir` or below it; both from settings_clean_path(). */
static bool is_below(const char *path, const char *dir)
{
	size_t len = strlen(dir);

	return strcmp(dir, "/") == 0 ||
	       (strncmp(path, dir, len) == 0 && (path[len] == '/' || path[len] == '\0'));
}

/* The mount with the longest path wins. */
static const struct tree *find_mount(const struct pod *pod, const char *path, const char **mount)
{
	const struct tree *mounts = tree_get(pod->container, "volumeMounts"), *best = NULL;

	for (const struct tree *at = mounts ? mounts->first : NULL; at; at = at->next) {
		const char *text = tree_string(at, "mountPath");
		const char *clean = text ? settings_clean_path(pod->arena, text) : NULL;
		if (!clean || !is_below(path, clean) || (best && strlen(clean) < strlen(*mount)))
			continue;
		best = at;
		*mount = clean;
	}
	return best;
}

/* Turns a path in the container into one on the node. */
static int resolve_path(const struct settings *settings, const char *given, const char **out,
			struct err *err)
{
	const struct pod *pod = settings->view;
	const char *mount = NULL, *path, *rest;

	if (static_pod_check_value(given, err))
		return -1;
	path = settings_clean_path(pod->arena, given);
	if (!path)
		return err_set(err, ERR_CONFIG,
			       "\"%s\" is not an absolute path, or contains \"..\"", given);
	const struct tree *best = find_mount(pod, path, &mount);
	const char *name = tree_string(best, "name"), *sub = tree_string(best, "subPath");
	const struct tree *volume = tree_find(tree_get(pod->spec, "volumes"), "name", name);
	const char *host = best && name ? tree_string(tree_get(volume, "hostPath"), "path") : NULL;
	if (!host)
		return err_set(err, ERR_CONFIG, "%s is not on a hostPath volume of the pod", path);
	if (tree_get(best, "subPathExpr") || (sub && sub[0] == '/'))
		return err_set(err, ERR_CONFIG, "%s is on a volume with an unknown subPath", path);
	rest = strcmp(mount, "/") == 0 ? path : path + strlen(mount);
	const char *complete = arena_printf(pod->arena, "%s/%s/%s", host, sub ? sub : "", rest);
	*out = settings_clean_path(pod->arena, complete);
	if (!*out)
		return err_set(err, ERR_CONFIG,
			       "%s is \"%s\" on the node, which is not an absolute path, or "
			       "contains \"..\"",
			       path, complete);
	return 0;
}

/* kubelet creates only the volumes whose type says so. */
static void add_volumes(const struct pod *pod, struct tree *needs)
{
	for (const struct tree *at = tree_first(pod->spec, "volumes"); at; at = at->next) {
		const char *path = tree_string(tree_get(at, "hostPath"), "path");
		const char *type = tree_string(tree_get(at, "hostPath"), "type");
		if (path && type && text_among(type, " File Directory Socket "))
			tree_add(needs, tree_new_string(pod->arena, path));
	}
}

struct settings static_pod_settings(struct arena *arena, const struct tree *tree, const char *name,
				    const char *source)
{
	static const char *const lists[] = { "command", "args" };
	struct settings settings = settings_new(arena, source, NULL);
	struct pod *pod = arena_alloc(arena, sizeof(*pod));

	*pod = (struct pod){ arena, tree_get(tree, "spec"), find_container(tree, name) };
	settings.resolve = resolve_path;
	settings.view = pod;
	for (size_t i = 0; i < 2; i++) {
		for (const struct tree *at = tree_first(pod->container, lists[i]); at;
		     at = at->next)
			tree_add(settings.words, tree_new_string(arena, tree_text(at)));
	}
	for (const struct tree *at = tree_first(pod->container, "env"); at; at = at->next) {
		const char *key = tree_string(at, "name"), *value = tree_string(at, "value");
		if (key && value)
			tree_addf(arena, settings.variables, "%s=%s", key, value);
	}
	add_volumes(pod, settings.needs);
	return settings;
}

static int no_container(const char *name, struct err *err)
{
	return err_set(err, ERR_CONFIG, "the pod has no container called %s", name);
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
	for (const struct tree *at = tree_first(tree_get(tree, "status"), "containerStatuses"); at;
	     at = at->next) {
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
	const struct tree *container = find_container(tree, "etcd");
	const struct settings s = static_pod_settings(arena, tree, "etcd", MANIFESTS "/etcd.yaml");

	if (container ? static_pod_check_etcd(container, err) : no_container("etcd", err))
		return -1;
	if (settings_get(&s, "config-file"))
		return err_set(err, ERR_CONFIG,
			       "etcd reads a --config-file: its settings are not in the manifest");
	if (settings_member(&s, &m, err))
		return settings_try_path(&s, "data-dir") ? -1 : err_because(err, CAUSE_NO_DATA_DIR);
	m.image = arena_strdup(arena, tree_string(container, "image"));
	m.version = image_version(arena, m.image);
	if (m.version && m.version[0] == 'v')
		m.version++;
	const char *node = tree_text(tree_at(tree, "spec", "nodeName", NULL));
	const char *address = tree_text(tree_at(tree, "status", "hostIP", NULL));
	if (node)
		m.node = arena_strdup(arena, node);
	if (address)
		m.address = arena_strdup(arena, address);
	m.by_kubeadm = tree_at(tree, "metadata", "annotations",
			       "kubeadm.kubernetes.io/etcd.advertise-client-urls", NULL) != NULL;
	m.is_rehearsal =
		tree_is_true(tree_at(tree, "metadata", "annotations", NULL), REHEARSAL_ANNOTATION);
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
	const struct tree *container = find_container(tree, "kube-apiserver");
	const struct settings s = static_pod_settings(arena, tree, "kube-apiserver", NULL);
	uint64_t port = 6443;

	if (container ? static_pod_check_program(container, err)
		      : no_container("kube-apiserver", err))
		return -1;
	api.etcd_servers = settings_get(&s, "etcd-servers");
	if (static_pod_check_value(api.etcd_servers, err))
		return -1;
	api.etcd_overrides = settings_get(&s, "etcd-servers-overrides");
	api.advertise_address = settings_get(&s, "advertise-address");
	api.bind_address = settings_get(&s, "bind-address");
	const char *text = settings_get(&s, "secure-port");
	if (text && (parse_uint(text, 65535, &port) || !port))
		return err_set(err, ERR_CONFIG, "kube-apiserver --secure-port=%s: not a port",
			       text);
	api.port = (unsigned)port;
	api.version = image_version(arena, tree_string(container, "image"));
	if (settings_path(&s, "client-ca-file", &api.ca_file, err) ||
	    settings_path(&s, "kubelet-client-certificate", &api.client_cert, err) ||
	    settings_path(&s, "kubelet-client-key", &api.client_key, err))
		return err_in(err, "kube-apiserver");
	api.front_proxy_ca = settings_try_path(&s, "requestheader-client-ca-file");
	api.token_key = settings_try_path(&s, "service-account-key-file");
	api.encrypts = settings_get(&s, "encryption-provider-config") != NULL;
	api.encryption_config = settings_try_path(&s, "encryption-provider-config");
	api.etcd_ca = settings_try_path(&s, "etcd-cafile");
	api.etcd_cert = settings_try_path(&s, "etcd-certfile");
	api.etcd_key = settings_try_path(&s, "etcd-keyfile");
	api.etcd_prefix = settings_get(&s, "etcd-prefix");
	api.service_range = settings_get(&s, "service-cluster-ip-range");
	api.feature_gates = settings_get(&s, "feature-gates");
	api.runtime_config = settings_get(&s, "runtime-config");
	api.by_kubeadm = tree_at(tree, "metadata", "annotations",
				 "kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint",
				 NULL) != NULL;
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
