/*
 * Several files are merged like this: a context, cluster or user is taken whole from the first file
 * that has one of that name; the first current-context counts; a relative path starts at the file
 * that has it.
 */
#include "kube/kubeconfig.h"

#include "base/base64.h"
#include "base/file.h"
#include "base/tree.h"
#include "base/yaml.h"
#include "kube/impersonate.h"
#include "kube/static_pod.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#define SERVICE_ACCOUNT "/var/run/secrets/kubernetes.io/serviceaccount"

enum { FILES_MAX = 32, FILE_SIZE_MAX = 8 * 1024 * 1024, PEM_MAX = 1024 * 1024 };

struct files {
	struct arena *arena;
	const char *paths[FILES_MAX];
	const struct tree *trees[FILES_MAX];
	size_t count;
};

static int read_file(const char *path, struct buf *out, struct err *err)
{
	if (!file_read_path(path, 0, out))
		return 0;
	return errno == EFBIG
		       ? err_set(err, ERR_CONFIG, "%s is larger than %zu bytes", path, out->max)
		       : err_errno(err, ERR_CONFIG, "%s", path);
}

static int add_file(struct files *files, const char *path, bool needed, struct err *err)
{
	scoped(buf) struct buf text = BUF_SECRET(FILE_SIZE_MAX);

	for (size_t i = 0; i < files->count; i++)
		if (strcmp(files->paths[i], path) == 0)
			return 0;
	if (files->count == FILES_MAX)
		return err_set(err, ERR_CONFIG, "KUBECONFIG names more than %d files", FILES_MAX);
	if (!needed && access(path, F_OK) && errno == ENOENT)
		return 0;
	if (read_file(path, &text, err))
		return -1;
	const struct tree *tree =
		yaml_parse(files->arena, buf_str(&text), text.len, FILE_SIZE_MAX, err);
	if (!tree)
		return err_in(err, "%s", path);
	files->paths[files->count] = arena_strdup(files->arena, path);
	files->trees[files->count++] = tree;
	return 0;
}

static int add_files(struct files *files, const char *path, struct err *err)
{
	const char *list = getenv("KUBECONFIG"), *home = getenv("HOME");

	if (path && *path)
		return add_file(files, path, true, err);
	if (!list || !*list) {
		scoped(mem) char *own = mem_printf("%s/.kube/config", home ? home : "");
		return add_file(files, own, false, err);
	}
	for (char *rest = arena_strdup(files->arena, list), *one; (one = strsep(&rest, ":"));)
		if (*one && add_file(files, one, false, err))
			return -1;
	return 0;
}

/*
 * In a pod, uses the ServiceAccount.  It replaces all other files, so that none can redirect its
 * token.  The cluster name "kubernetes" matches the default for --nodes.
 */
static int use_service_account(struct files *files, struct err *err)
{
	const char *host = getenv("KUBERNETES_SERVICE_HOST");
	const char *port = getenv("KUBERNETES_SERVICE_PORT");

	if (!host || !*host || !port || !*port || access(SERVICE_ACCOUNT "/token", F_OK))
		return 0;
	const char *text = arena_printf(
		files->arena,
		"{current-context: pod, contexts: [{name: pod, context: {cluster: kubernetes, "
		"user: pod}}], users: [{name: pod, user: {tokenFile: token}}], "
		"clusters: [{name: kubernetes, cluster: {certificate-authority: ca.crt, "
		"server: 'https://%s%s%s:%s'}}]}",
		strchr(host, ':') ? "[" : "", host, strchr(host, ':') ? "]" : "", port);
	const struct tree *tree = yaml_parse(files->arena, text, strlen(text), FILE_SIZE_MAX, err);
	if (!tree)
		return err_in(err, "KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT");
	files->paths[0] = SERVICE_ACCOUNT "/"; /* where ca.crt and token are */
	files->trees[0] = tree;
	files->count = 1;
	return 0;
}

/*
 * Finds the entry called `name` in a list ("users"), and returns its inner map ("user") and the
 * file that has it.  Like kubectl, refuses two entries with the same name in one file.  An entry
 * that is missing but not needed is an empty one.
 */
static const struct tree *find_entry(const struct files *files, const char *list, const char *inner,
				     const char *name, bool needed, const char **file,
				     struct err *err)
{
	static const struct tree none = { .kind = TREE_NULL };
	const struct tree *found = NULL;

	for (size_t i = 0; name && !found && i < files->count; i++) {
		for (const struct tree *at = tree_first(files->trees[i], list); at; at = at->next) {
			if (!text_same(tree_string(at, "name"), name))
				continue;
			if (found) {
				err_set(err, ERR_CONFIG, "%s has two entries for %s \"%s\"",
					files->paths[i], inner, name);
				return NULL;
			}
			*file = files->paths[i];
			found = tree_get(at, inner) ? tree_get(at, inner) : &none;
		}
	}
	if (!found && !needed)
		return &none;
	if (!found)
		err_set(err, ERR_CONFIG, "%s \"%s\" does not exist", inner, name ? name : "");
	return found;
}

/* Treats null and "" like a missing key. */
static const char *find_text(const struct tree *map, const char *key)
{
	const char *text = tree_string(map, key);

	return text && *text ? text : NULL;
}

static bool is_set(const struct tree *map, const char *key)
{
	const struct tree *value = tree_get(map, key);

	return value && value->kind != TREE_NULL;
}

/* Ignores line breaks, but not spaces, as Go's decoder does. */
static int decode_base64_lines(const char *text, struct buf *out)
{
	scoped(buf) struct buf joined = BUF_SECRET(FILE_SIZE_MAX);

	for (; *text; text++)
		if (!strchr("\r\n", *text) && buf_add(&joined, text, 1))
			return -1;
	return base64_decode(buf_str(&joined), joined.len, out);
}

/* From the base64 under data_key, or else the file under path_key.  Neither: `out` stays empty. */
static int read_secret(const char *file, const struct tree *map, const char *data_key,
		       const char *path_key, struct buf *out, struct err *err)
{
	const char *data = data_key ? find_text(map, data_key) : NULL;
	const char *path = find_text(map, path_key);
	const char *slash = strrchr(file, '/');

	if (data && decode_base64_lines(data, out))
		return err_set(err, ERR_CONFIG, "%s: %s is not valid base64", file, data_key);
	if (data || !path)
		return 0;
	scoped(mem) char *resolved =
		path[0] == '/' || !slash ? mem_strdup(path)
					 : mem_printf("%.*s/%s", (int)(slash - file), file, path);
	if (read_file(resolved, out, err))
		return -1;
	return strspn(buf_str(out), " \t\r\n") < out->len
		       ? 0
		       : err_set(err, ERR_CONFIG, "%s is empty", resolved);
}

static const char *find_current(const struct files *files)
{
	const char *context = NULL;

	for (size_t i = 0; !context && i < files->count; i++)
		context = find_text(files->trees[i], "current-context");
	return context;
}

static int read_context(struct files *files, const struct kube_settings *settings,
			struct kubeconfig *c, struct err *err)
{
	const char *context =
		settings->context && *settings->context ? settings->context : find_current(files);
	enum err_cause cause = CAUSE_NONE;
	const char *file;

	if (!context && (!settings->kubeconfig || !*settings->kubeconfig)) {
		if (use_service_account(files, err))
			return -1;
		/* Root on a control plane needs no kubeconfig of its own, as with kubeadm. */
		if (!files->count && !getenv("KUBECONFIG")) {
			if (!access(ADMIN_CONF, R_OK))
				add_file(files, ADMIN_CONF, false, NO_ERR);
			cause = CAUSE_MISSING;
		}
		context = find_current(files);
	}
	if (!context) {
		err_set(err, ERR_CONFIG,
			files->count ? "no context is set in the kubeconfig"
				     : "no kubeconfig was found");
		return err_because(err, cause);
	}
	const struct tree *map =
		find_entry(files, "contexts", "context", context, true, &file, err);
	if (!map)
		return -1;
	c->context = arena_strdup(c->arena, context);
	const char *cluster = find_text(map, "cluster"), *user = find_text(map, "user");
	c->cluster = arena_strdup(c->arena, cluster ? cluster : "");
	c->user = arena_strdup(c->arena, user ? user : "");
	return 0;
}

/* As in kubectl, a server without a scheme means http and must not have a path. */
static int read_server(const struct tree *map, struct kubeconfig *c, struct err *err)
{
	const char *server = find_text(map, "server"),
		   *host = server ? strstr(server, "://") : NULL;
	size_t scheme = host ? (size_t)(host - server) : 0;

	host = host ? host + 3 : server;
	c->tls = scheme == 5 && strncasecmp(server, "https", 5) == 0;
	if (!host || !*host || (!scheme && strchr(host, '/')) ||
	    (scheme && !c->tls && (scheme != 4 || strncasecmp(server, "http", 4) != 0)))
		return err_set(err, ERR_CONFIG,
			       "cluster \"%s\" has no valid server URL, such as https://host:6443",
			       c->cluster);
	if (memchr(host, '@', strcspn(host, "/")))
		return err_set(err, ERR_CONFIG, "cluster \"%s\" has a user name in its server URL",
			       c->cluster);
	c->server = arena_printf(c->arena, "%s://%s", c->tls ? "https" : "http", host);
	return 0;
}

static int read_cluster(const struct files *files, struct kubeconfig *c, struct err *err)
{
	const char *file = files->paths[0];
	const struct tree *map =
		find_entry(files, "clusters", "cluster", c->cluster, true, &file, err);
	const char *skip = find_text(map, "insecure-skip-tls-verify");

	if (!map || read_server(map, c, err))
		return -1;
	c->tls_server_name = arena_strdup(c->arena, find_text(map, "tls-server-name"));
	for (const struct tree *at = tree_first(map, "extensions"); at; at = at->next)
		if (text_same(tree_string(at, "name"), "client.authentication.k8s.io/exec"))
			c->exec_config = tree_get(at, "extension");
	c->proxy_url = arena_strdup(c->arena, find_text(map, "proxy-url"));
	/* YAML has several spellings, and templates often write True. */
	c->skip_verify = skip && (strcasecmp(skip, "true") == 0 || strcasecmp(skip, "yes") == 0 ||
				  strcasecmp(skip, "on") == 0);
	if (read_secret(file, map, "certificate-authority-data", "certificate-authority", &c->ca,
			err))
		return -1;
	if (!c->skip_verify || !c->ca.len)
		return 0;
	err_set(err, ERR_CONFIG,
		"cluster \"%s\" has a CA, but insecure-skip-tls-verify says not to use it",
		c->cluster);
	return err_hint(err, "remove insecure-skip-tls-verify from the kubeconfig");
}

/* tokenFile wins because it gets rotated.  The inline token is the fallback. */
static int read_token(const char *file, const struct tree *map, struct kubeconfig *c,
		      struct err *err)
{
	const char *token = find_text(map, "token");
	struct err file_err = ERR_INIT;

	if (!read_secret(file, map, NULL, "tokenFile", &c->token, &file_err) && c->token.len) {
		buf_trim(&c->token);
		return 0;
	}
	if (!token && file_err.code) {
		*err = file_err;
		return -1;
	}
	buf_clear(&c->token);
	buf_adds(&c->token, token ? token : "");
	return 0;
}

static int read_password(const struct tree *map, struct kubeconfig *c, struct err *err)
{
	scoped(buf) struct buf both = BUF_SECRET(PEM_MAX);
	const char *name = find_text(map, "username"), *password = find_text(map, "password");

	if (!name)
		return 0;
	if (c->token.len)
		return err_set(err, ERR_CONFIG,
			       "user \"%s\" has a token and a password: only one is allowed",
			       c->user);
	buf_addf(&both, "%s:%s", name, password ? password : "");
	base64_encode(both.data, both.len, true, &c->password);
	return 0;
}

/*
 * kubectl only still supports "oidc", whose token it stores in the kubeconfig.  For the other
 * providers, the hint names the replacement.
 */
static int read_auth_provider(const struct tree *provider, struct kubeconfig *c, struct err *err)
{
	static const char *const successors[][2] = {
		{ "azure", "kubelogin (https://github.com/Azure/kubelogin)" },
		{ "gcp", "gke-gcloud-auth-plugin" },
		{ "openstack", "client-keystone-auth" },
	};
	const char *name = find_text(provider, "name"), *program = "a credential plugin";
	const char *token = find_text(tree_get(provider, "config"), "id-token");

	c->oidc = text_same(name, "oidc");
	if (c->oidc && (c->token.len || c->password.len))
		return 0;
	if (c->oidc && token)
		return buf_adds(&c->token, token);
	for (size_t i = 0; i < LENGTH(successors); i++)
		if (text_same(name, successors[i][0]))
			program = successors[i][1];
	err_set(err, ERR_CONFIG, "user \"%s\" logs in with auth-provider \"%s\", which %s", c->user,
		name ? name : "", c->oidc ? "has no id-token" : "kubectl no longer supports");
	return c->oidc ? err_hint(err, "log in again, as for kubectl; or use --nodes")
		       : err_hint(err,
				  "use %s instead, under \"exec\" in the kubeconfig; or --nodes",
				  program);
}

static int read_user(const struct files *files, const struct kube_settings *settings,
		     struct kubeconfig *c, struct err *err)
{
	const char *file = files->paths[0];
	/* Credentials are never sent without TLS, so `kubectl proxy` needs no user entry. */
	const struct tree *map =
		find_entry(files, "users", "user", c->user, c->tls && *c->user, &file, err);

	if (!map || impersonate_headers(c->arena, map, settings, &c->act_as, err) ||
	    read_secret(file, map, "client-certificate-data", "client-certificate", &c->cert,
			err) ||
	    read_secret(file, map, "client-key-data", "client-key", &c->key, err))
		return -1;
	if (c->cert.len && !c->key.len)
		return err_set(err, ERR_CONFIG,
			       "user \"%s\" has a client certificate without its key", c->user);
	if (read_token(file, map, c, err) || read_password(map, c, err) ||
	    (is_set(map, "auth-provider") &&
	     read_auth_provider(tree_get(map, "auth-provider"), c, err)))
		return -1;
	if (c->tls && is_set(map, "exec") && !c->token.len && !c->password.len && !c->cert.len)
		c->exec = tree_get(map, "exec");
	const char *slash = strrchr(file, '/');
	c->exec_dir = arena_strndup(c->arena, file, slash ? (size_t)(slash + 1 - file) : 0);
	return 0;
}

struct kubeconfig kubeconfig_empty(void)
{
	static const char *const nobody[] = { NULL };

	return (struct kubeconfig){ .arena = arena_new(),
				    .act_as = nobody,
				    .ca = BUF_INIT(PEM_MAX),
				    .cert = BUF_INIT(PEM_MAX),
				    .key = BUF_SECRET(PEM_MAX),
				    .token = BUF_SECRET(PEM_MAX),
				    .password = BUF_SECRET(2 * PEM_MAX) };
}

int kubeconfig_load(const struct kube_settings *settings, struct kubeconfig *out, struct err *err)
{
	struct kubeconfig c = kubeconfig_empty();
	struct files files = { .arena = arena_new() };
	int failed = add_files(&files, settings->kubeconfig, err) ||
		     read_context(&files, settings, &c, err) || read_cluster(&files, &c, err) ||
		     read_user(&files, settings, &c, err);

	c.files = files.arena;
	if (failed) {
		kubeconfig_release(&c);
		return -1;
	}
	*out = c;
	return 0;
}

const struct tree *kubeconfig_contexts(const struct kube_settings *settings, struct arena *arena,
				       struct err *err)
{
	struct files files = { .arena = arena_new() };
	struct tree *names = tree_list(arena);
	int failed = add_files(&files, settings->kubeconfig, err);

	for (size_t i = 0; !failed && i < files.count; i++) {
		for (const struct tree *at = tree_first(files.trees[i], "contexts"); at;
		     at = at->next)
			if (tree_string(at, "name"))
				tree_add(names, tree_new_string(arena, tree_string(at, "name")));
	}
	arena_wipe(files.arena);
	return failed ? NULL : names;
}

void kubeconfig_release(struct kubeconfig *c)
{
	arena_wipe(c->files);
	buf_release(&c->ca);
	buf_release(&c->cert);
	buf_release(&c->key);
	buf_release(&c->token);
	buf_release(&c->password);
	arena_free(c->arena);
	c->arena = NULL;
}
