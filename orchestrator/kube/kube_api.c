#include "kube/kube_api.h"

#include "base/http.h"
#include "base/json.h"
#include "kube/exec_plugin.h"
#include "kube/proxy.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ANSWER_MAX = 32 * 1024 * 1024, READYZ_MS = 3000, ROLES_MS = 5000, PAUSE_MS = 500 };
/* For some seconds after a node has died, a load balancer still sends connections to it. */
enum { RECONNECT_MS = 2000 };

struct kube {
	struct kubeconfig config;
	int cancel_fd;  /* see kube_set_cancel_fd() */
	bool logged_in; /* by a credential plugin */
};

struct kube *kube_new(const struct kube_settings *settings, struct err *err)
{
	struct kube *kube = mem_zalloc(sizeof(*kube));

	kube->cancel_fd = -1;
	if (!kubeconfig_load(settings, &kube->config, err))
		return kube;
	free(kube);
	return NULL;
}

void kube_free(struct kube *kube)
{
	if (!kube)
		return;
	kubeconfig_release(&kube->config);
	free(kube);
}

void kube_scoped(struct kube **kube)
{
	kube_free(*kube);
}

const struct kubeconfig *kube_config(const struct kube *kube)
{
	return &kube->config;
}

/* In kubectl's words, because people search for them. */
static int explain_http(struct kube *kube, const struct http_answer *answer, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct err ignored = ERR_INIT;
	const struct tree *status =
		json_parse(arena, buf_str(&answer->body), answer->body.len, ANSWER_MAX, &ignored);
	const char *reason = tree_string(status, "reason"),
		   *message = tree_string(status, "message");

	if (answer->status == 401) {
		err_set(err, ERR_KUBE, "You must be logged in to the server (%s)",
			kube->config.server);
		return kube->config.oidc ? err_hint(err, "any kubectl command renews the OpenID "
							 "Connect token in the kubeconfig")
					 : -1;
	}
	if (reason && message)
		err_set(err, ERR_KUBE, "Error from server (%s): %s", reason, message);
	else
		err_set(err, ERR_KUBE, "Error from server (HTTP %ld): no reason was given",
			answer->status);
	return -1;
}

static int explain_connection(struct kube *kube, struct err *err)
{
	char text[300];

	if (err->code == ERR_CANCELLED)
		return -1;
	if (strcasestr(err->text, "connection refused"))
		return err_set(err, ERR_KUBE,
			       "The connection to the server %s was refused - did you specify the "
			       "right host or port?",
			       strstr(kube->config.server, "//") + 2);
	snprintf(text, sizeof(text), "%.299s", err->text);
	return err_set(err, err->code, "Unable to connect to the server: %s", text);
}

/* The headers live in the arena, except for Authorization: `login` holds it and gets wiped. */
static const char *const *make_headers(struct arena *arena, const struct kubeconfig *c,
				       bool as_self, const char *type, struct buf *login)
{
	size_t count = 0;

	/* Never send credentials without TLS. */
	if (c->tls && (c->token.len || c->password.len))
		buf_addf(login, "Authorization: %s %s", c->token.len ? "Bearer" : "Basic",
			 buf_str(c->token.len ? &c->token : &c->password));
	while (!as_self && c->act_as[count])
		count++;
	const char **list = arena_alloc(arena, (count + 4) * sizeof(*list));
	memcpy(list, c->act_as, count * sizeof(*list));
	list[count++] = "Accept: application/json";
	if (type)
		list[count++] = arena_printf(arena, "Content-Type: %s", type);
	list[count] = login->len ? login->data : NULL;
	return list;
}

/* Extends the deadline by the time that the user spends logging in. */
static int log_in(struct kube *kube, uint64_t *deadline, struct err *err)
{
	uint64_t start = now_ms();

	if (!kube->config.exec || kube->logged_in)
		return 0;
	if (exec_plugin_login(&kube->config, kube->cancel_fd, err))
		return -1;
	kube->logged_in = true;
	*deadline += now_ms() - start;
	return 0;
}

/* as_self turns impersonation off. */
static int send_request(struct kube *kube, const char *path, const struct kube_body *body,
			bool as_self, uint64_t deadline, struct http_answer *answer,
			struct err *err)
{
	const struct kubeconfig *c = &kube->config;
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf login = BUF_SECRET(2 * 1024 * 1024 + 64);
	size_t len = strlen(c->server);
	while (len && c->server[len - 1] == '/')
		len--;
	scoped(mem) char *url = mem_printf("%.*s%s", (int)len, c->server, path);

	struct http_request request = {
		.method = body ? body->method : "GET",
		.url = url,
		.headers = make_headers(arena, c, as_self, body ? body->type : NULL, &login),
		.body = body ? body->text : NULL,
		.body_len = body ? body->len : 0,
		.deadline = deadline,
		.reconnect_ms = RECONNECT_MS,
		.cancel_fd = kube->cancel_fd,
		.body_max = ANSWER_MAX,
		.proxy = proxy_find(arena, c),
		.tls = { .ca = c->ca.len ? buf_str(&c->ca) : NULL,
			 .cert = c->cert.len ? buf_str(&c->cert) : NULL,
			 .key = c->key.len ? buf_str(&c->key) : NULL,
			 .server_name = c->tls_server_name,
			 .skip_verify = c->skip_verify },
	};
	return http_do(&request, answer, err) ? explain_connection(kube, err) : 0;
}

/*
 * Retries a 403 while the API server has no RBAC roles, because it has just started or has no etcd.
 * That state is recognised by a 403 for /version, which is normally public.
 */
static int get_waiting_for_rbac(struct kube *kube, const char *path, uint64_t deadline,
				struct http_answer *answer, struct err *err)
{
	const uint64_t end = deadline_sooner(deadline, ROLES_MS);

	for (;;) {
		struct pollfd cancel = { kube->cancel_fd, POLLIN, 0 };
		scoped(http_answer) struct http_answer version = { 0 };
		struct err ignored = ERR_INIT;
		if (send_request(kube, path, NULL, false, deadline, answer, err))
			return -1;
		if (answer->status != 403 ||
		    (!send_request(kube, "/version", NULL, true, end, &version, &ignored) &&
		     version.status != 403))
			return 0;
		if (now_ms() + PAUSE_MS >= end)
			return err_set(
				err, ERR_KUBE,
				"the API server (%s) forbids everything, even /version: it has not "
				"loaded its RBAC roles, usually because its etcd does not answer",
				kube->config.server);
		if (poll(&cancel, 1, PAUSE_MS) > 0)
			return err_set(err, ERR_CANCELLED, "interrupted");
		http_answer_release(answer);
	}
}

static const struct tree *read_object(struct kube *kube, struct arena *arena, const char *path,
				      const struct http_answer *answer, struct err *err)
{
	if (answer->status < 200 || answer->status > 299) {
		explain_http(kube, answer, err);
		return NULL;
	}
	const struct tree *object =
		json_parse(arena, buf_str(&answer->body), answer->body.len, ANSWER_MAX, err);
	if (!object)
		err_in(err, "the API server's answer to %.200s", path);
	return object;
}

const struct tree *kube_get(struct kube *kube, struct arena *arena, const char *path,
			    uint64_t deadline, struct err *err)
{
	scoped(http_answer) struct http_answer answer = { 0 };

	if (log_in(kube, &deadline, err) ||
	    get_waiting_for_rbac(kube, path, deadline, &answer, err))
		return NULL;
	return read_object(kube, arena, path, &answer, err);
}

const struct tree *kube_send(struct kube *kube, struct arena *arena, const char *path,
			     const struct kube_body *body, uint64_t deadline, struct err *err)
{
	scoped(http_answer) struct http_answer answer = { 0 };

	if (log_in(kube, &deadline, err) ||
	    send_request(kube, path, body, false, deadline, &answer, err))
		return NULL;
	return read_object(kube, arena, path, &answer, err);
}

const struct tree *kube_pods(struct kube *kube, struct arena *arena, const char *label,
			     uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf path = BUF_INIT(1024);

	buf_adds(&path, "/api/v1/namespaces/kube-system/pods?limit=500&labelSelector=");
	for (const char *at = label; *at; at++)
		buf_addf(&path, *at == '=' ? "%%3D" : "%c", *at);
	const struct tree *list = kube_get(kube, arena, buf_str(&path), deadline, err);
	if (!list && strstr(err->text, "(Forbidden)"))
		err_hint(err, "you need permission to get and list pods in kube-system; see "
			      "docs/discover.md");
	const struct tree *items = tree_get(list, "items");
	if (list && (!items || items->kind != TREE_LIST)) {
		err_set(err, ERR_KUBE, "the API server's list of pods has no items");
		return NULL;
	}
	return items;
}

const char *kube_node_address(struct kube *kube, struct arena *arena, const char *node,
			      uint64_t deadline, struct err *err)
{
	scoped(mem) char *path = mem_printf("/api/v1/nodes/%s", node);

	if (strspn(node, "abcdefghijklmnopqrstuvwxyz0123456789-.") != strlen(node)) {
		err_set(err, ERR_KUBE, "\"%.100s\" is not a valid node name", node);
		return NULL;
	}
	const struct tree *object = kube_get(kube, arena, path, deadline, err);
	const struct tree *list = tree_at(object, "status", "addresses", NULL);
	for (const struct tree *at = list ? list->first : NULL; at; at = at->next) {
		const char *type = tree_string(at, "type");
		if (type && strcmp(type, "InternalIP") == 0 && tree_string(at, "address"))
			return tree_string(at, "address");
	}
	if (object)
		err_set(err, ERR_KUBE, "node %s has no InternalIP", node);
	return NULL;
}

void kube_set_cancel_fd(struct kube *kube, int fd)
{
	kube->cancel_fd = fd;
}

int kube_wait_ready(struct kube *kube, uint64_t deadline, struct err *err)
{
	for (;;) {
		struct pollfd cancel = { kube->cancel_fd, POLLIN, 0 };
		scoped(http_answer) struct http_answer answer = { 0 };
		if (!get_waiting_for_rbac(kube, "/readyz", deadline_sooner(deadline, READYZ_MS),
					  &answer, err)) {
			/* 401, 403: it is up, but does not show /readyz to this user */
			if (answer.status == 200 || answer.status == 401 || answer.status == 403)
				return 0;
			err_set(err, ERR_KUBE, "/readyz: HTTP %ld", answer.status);
		}
		if (err->code == ERR_CANCELLED || now_ms() >= deadline)
			return -1;
		if (poll(&cancel, 1, 100) > 0)
			return err_set(err, ERR_CANCELLED, "interrupted");
	}
}
