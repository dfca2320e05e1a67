#include "kube/exec_plugin.h"

#include "base/base64.h"
#include "base/child.h"
#include "base/json.h"
#include "base/proc.h"

#include <unistd.h>

enum { LOGIN_MS = 10 * 60 * 1000, ANSWER_MAX = 1024 * 1024 };

#define API "client.authentication.k8s.io/"

/* Builds spec.cluster of the ExecCredential, for provideClusterInfo. */
static struct tree *describe_cluster(struct arena *arena, const struct kubeconfig *c)
{
	scoped(buf) struct buf ca = BUF_INIT(2 * ANSWER_MAX);
	struct tree *map = tree_map(arena);

	tree_set_string(arena, map, "server", c->server);
	if (c->tls_server_name)
		tree_set_string(arena, map, "tls-server-name", c->tls_server_name);
	if (c->skip_verify)
		tree_set_bool(arena, map, "insecure-skip-tls-verify", true);
	if (c->proxy_url)
		tree_set_string(arena, map, "proxy-url", c->proxy_url);
	base64_encode(c->ca.data, c->ca.len, true, &ca);
	if (ca.len)
		tree_set_string(arena, map, "certificate-authority-data", buf_str(&ca));
	tree_set_shared(arena, map, "config", c->exec_config);
	return map;
}

/* The environment: ours, that of the kubeconfig, and KUBERNETES_EXEC_INFO. */
static const char *const *make_environment(struct arena *arena, const struct kubeconfig *c,
					   bool interactive)
{
	scoped(buf) struct buf info = BUF_SECRET(4 * ANSWER_MAX);
	struct tree *map = tree_map(arena), *spec = tree_map(arena);
	const struct tree *env = tree_get(c->exec, "env");
	const char **changes = arena_alloc(arena, (tree_count(env) + 2) * sizeof(*changes));
	size_t n = 0;

	tree_set_string(arena, map, "kind", "ExecCredential");
	tree_set_string(arena, map, "apiVersion", tree_string(c->exec, "apiVersion"));
	if (tree_is_true(c->exec, "provideClusterInfo"))
		tree_set(arena, spec, "cluster", describe_cluster(arena, c));
	tree_set_bool(arena, spec, "interactive", interactive);
	tree_set(arena, map, "spec", spec);
	json_write(map, true, &info, NO_ERR);
	buf_trim(&info);
	for (const struct tree *at = env ? env->first : NULL; at; at = at->next) {
		const char *name = tree_string(at, "name"), *value = tree_string(at, "value");
		if (name && *name)
			changes[n++] = arena_printf(arena, "%s=%s", name, value ? value : "");
	}
	changes[n++] = arena_printf(arena, "KUBERNETES_EXEC_INFO=%s", buf_str(&info));
	changes[n] = NULL;
	return child_environment(arena, changes);
}

static int read_answer(struct arena *secret, const struct buf *text, struct kubeconfig *c,
		       struct err *err)
{
	const struct tree *answer =
		json_parse(secret, buf_str(text), text->len, ANSWER_MAX, NO_ERR);
	const struct tree *status = tree_get(answer, "status");
	const char *version = tree_string(answer, "apiVersion");
	const char *token = tree_string(status, "token");
	const char *cert = tree_string(status, "clientCertificateData");
	const char *key = tree_string(status, "clientKeyData");

	if (!version || strcmp(version, tree_string(c->exec, "apiVersion")) != 0)
		return err_set(err, ERR_CONFIG,
			       "the plugin did not print an ExecCredential with apiVersion %s",
			       tree_string(c->exec, "apiVersion"));
	if ((!token || !*token) && (!cert || !*cert || !key || !*key))
		return err_set(err, ERR_CONFIG,
			       "the plugin returned neither a token nor a client certificate "
			       "with its key");
	buf_adds(&c->token, token ? token : "");
	buf_adds(&c->cert, cert && key ? cert : "");
	buf_adds(&c->key, cert && key ? key : "");
	return 0;
}

static int run_program(struct arena *secret, const char *const argv[], bool interactive,
		       int cancel_fd, struct kubeconfig *c, struct err *err)
{
	scoped(buf) struct buf out = BUF_SECRET(ANSWER_MAX);
	const struct proc_request request = { .argv = argv,
					      .env = make_environment(secret, c, interactive),
					      .input_fd = interactive ? STDIN_FILENO : -1,
					      .deadline = deadline_in(LOGIN_MS),
					      .cancel_fd = cancel_fd,
					      .asks_user = true };
	int status;

	if (proc_run(&request, &out, NULL, &status, err))
		return -1;
	if (status) /* the plugin has printed its own error */
		return err_set(err, ERR_CONFIG, "exit status %d", status);
	return read_answer(secret, &out, c, err);
}

static int not_installed(const struct kubeconfig *c, const char *command, struct err *err)
{
	const char *hint = tree_string(c->exec, "installHint");

	err_set(err, ERR_CONFIG, "user \"%s\" logs in with %s, which is not installed", c->user,
		command);
	return err_hint(err, "%s",
			hint && *hint ? hint
				      : "install it, or use a kubeconfig with a token or a client "
					"certificate, or --nodes");
}

int exec_plugin_login(struct kubeconfig *c, int cancel_fd, struct err *err)
{
	const char *command = tree_string(c->exec, "command"),
		   *version = tree_string(c->exec, "apiVersion"),
		   *mode = tree_string(c->exec, "interactiveMode");
	const struct tree *args = tree_get(c->exec, "args");
	bool interactive = isatty(STDIN_FILENO) && !text_same(mode, "Never");
	size_t n = 0;

	if (!command || !*command || !version ||
	    (strcmp(version, API "v1") != 0 && strcmp(version, API "v1beta1") != 0))
		return err_set(err, ERR_CONFIG,
			       "user \"%s\": exec needs a command, and the apiVersion " API
			       "v1 or v1beta1",
			       c->user);
	/* A relative path is resolved against the kubeconfig's directory. */
	scoped(mem) char *resolved = strchr(command, '/') && *command != '/'
					     ? mem_printf("%s%s", c->exec_dir, command)
					     : mem_strdup(command);
	scoped(mem) char *path = child_program(resolved);
	if (!path)
		return not_installed(c, command, err);
	if (!interactive && text_same(mode, "Always"))
		return err_set(err, ERR_CONFIG,
			       "user \"%s\" logs in with %s, which is interactive, but standard "
			       "input is not a terminal",
			       c->user, command);
	struct arena *arena = arena_new();
	const char **argv = arena_alloc(arena, (tree_count(args) + 2) * sizeof(*argv));
	argv[n++] = path;
	for (const struct tree *at = args ? args->first : NULL; at; at = at->next)
		argv[n++] = tree_text(at) ? tree_text(at) : "";
	argv[n] = NULL;
	int failed = run_program(arena, argv, interactive, cancel_fd, c, err);
	arena_wipe(arena); /* the environment and the answer have secrets */
	return failed ? err_in(err, "user \"%s\" logs in with %s", c->user, command) : 0;
}
