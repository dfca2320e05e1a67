#include "kube/kube_api.h"

#include "base/file.h"
#include "base/json.h"
#include "kube/exec_plugin.h"

enum { READYZ_MS = 3000, ROLES_MS = 5000, PAUSE_MS = 500 };

static enum err_cause find_cause(long status, const char *reason, const char *message)
{
	static const char internal[] = "Internal error occurred: ";
	static const char in_a_list[] = "data from the storage is not transformable";

	if (status == 404)
		return CAUSE_MISSING;
	if (text_same(reason, "Forbidden"))
		return CAUSE_DENIED;
	if (strstr(message, "Too large resource version"))
		return CAUSE_BEHIND;
	if (strstr(message, "conversion webhook for "))
		return CAUSE_CONVERSION;
	/* a timeout or an unreachable KMS provider is not the fault of what is stored */
	if (status == 500 &&
	    (strncmp(message, internal, strlen(internal)) == 0 || strstr(message, in_a_list)) &&
	    !strstr(message, "code = Unavailable") && !strstr(message, "code = DeadlineExceeded"))
		return CAUSE_UNREADABLE;
	return CAUSE_NONE;
}

int kube_check_answer(const struct kube *kube, const char *path, const struct http_answer *answer,
		      struct err *err)
{
	if (answer->status >= 200 && answer->status <= 299)
		return 0;
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *status = json_parse(arena, buf_str(&answer->body), answer->body.len,
					       answer->body.max, NO_ERR);
	const char *reason = tree_string(status, "reason");
	/* never show the text of any other object */
	const bool is_status = reason || text_same(tree_string(status, "kind"), "Status");
	const char *message = is_status ? tree_string(status, "message") : NULL;

	/* with the user's kubeconfig in kubectl's words, because people search for them */
	if (kube->node)
		err_set(err, ERR_KUBE, "%s: HTTP %ld%s%.300s", path, answer->status,
			message ? ": " : "", message ? message : "");
	else if (answer->status == 401)
		err_set(err, ERR_KUBE, "You must be logged in to the server (%s)",
			kube->config.server);
	else if (reason && message)
		err_set(err, ERR_KUBE, "Error from server (%s): %s", reason, message);
	else
		err_set(err, ERR_KUBE, "Error from server (HTTP %ld): no reason was given",
			answer->status);
	if (answer->status == 401 && kube->config.oidc)
		err_hint(err,
			 "any kubectl command renews the OpenID Connect token in the kubeconfig");
	return err_because(err, find_cause(answer->status, reason, message ? message : ""));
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

/*
 * Retries a 403 while the API server has no RBAC roles, because it has just started or has no etcd.
 * That state is recognised by a 403 for /version, which is normally public.
 */
static int get_waiting_for_rbac(struct kube *kube, const char *path, uint64_t deadline,
				struct http_answer *answer, struct err *err)
{
	static const struct kube_request as_self = { .as_self = true };
	const uint64_t end = deadline_sooner(deadline, ROLES_MS);

	for (;;) {
		scoped(http_answer) struct http_answer version = { 0 };
		if (kube_do(kube, path, NULL, deadline, answer, err))
			return -1;
		if (answer->status != 403 ||
		    (!kube_do(kube, "/version", &as_self, end, &version, NO_ERR) &&
		     version.status != 403))
			return 0;
		if (now_ms() + PAUSE_MS >= end)
			return err_set(
				err, ERR_KUBE,
				"the API server (%s) forbids everything, even /version: it has not "
				"loaded its RBAC roles, usually because its etcd does not answer",
				kube->config.server);
		if (file_wait_cancel(kube->cancel_fd, PAUSE_MS, err))
			return -1;
		http_answer_release(answer);
	}
}

const struct tree *kube_send(struct kube *kube, struct arena *arena, const char *path,
			     const struct kube_request *request, uint64_t deadline, struct err *err)
{
	scoped(http_answer) struct http_answer answer = { 0 };

	if (log_in(kube, &deadline, err) ||
	    (request || kube->node ? kube_do(kube, path, request, deadline, &answer, err)
				   : get_waiting_for_rbac(kube, path, deadline, &answer, err)) ||
	    kube_check_answer(kube, path, &answer, err))
		return NULL;
	const struct tree *object =
		json_parse(arena, buf_str(&answer.body), answer.body.len, answer.body.max, err);
	if (!object)
		err_in(err, "the API server's answer to %.200s", path);
	return object;
}

const struct tree *kube_get(struct kube *kube, struct arena *arena, const char *path,
			    uint64_t deadline, struct err *err)
{
	return kube_send(kube, arena, path, NULL, deadline, err);
}

const struct tree *kube_pods(struct kube *kube, struct arena *arena, const char *label,
			     uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf path = BUF_INIT(1024);

	buf_adds(&path, "/api/v1/namespaces/kube-system/pods?limit=500&labelSelector=");
	for (const char *at = label; *at; at++)
		buf_addf(&path, *at == '=' ? "%%3D" : "%c", *at);
	const struct tree *list = kube_get(kube, arena, buf_str(&path), deadline, err);
	if (!list && err->cause == CAUSE_DENIED)
		err_hint(err, "you need permission to get and list pods in kube-system; see "
			      "docs/discover.md");
	const struct tree *items = tree_get(list, "items");
	if (list && (!items || items->kind != TREE_LIST)) {
		err_set(err, ERR_KUBE, "the API server's list of pods has no items");
		return NULL;
	}
	return items;
}

static const struct tree *get_node(struct kube *kube, struct arena *arena, const char *node,
				   uint64_t deadline, struct err *err)
{
	scoped(mem) char *path = mem_printf("/api/v1/nodes/%s", node);

	if (strspn(node, "abcdefghijklmnopqrstuvwxyz0123456789-.") != strlen(node)) {
		err_set(err, ERR_KUBE, "\"%.100s\" is not a valid node name", node);
		return NULL;
	}
	return kube_get(kube, arena, path, deadline, err);
}

int kube_node_is_control_plane(struct kube *kube, const char *node, uint64_t deadline,
			       bool *has_role, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *object = get_node(kube, arena, node, deadline, err);
	const struct tree *labels = tree_at(object, "metadata", "labels", NULL);

	if (!object && err->cause != CAUSE_MISSING)
		return -1;
	*err = ERR_INIT;
	*has_role = tree_get(labels, "node-role.kubernetes.io/control-plane") ||
		    tree_get(labels, "node-role.kubernetes.io/master");
	return 0;
}

const char *kube_node_address(struct kube *kube, struct arena *arena, const char *node,
			      uint64_t deadline, struct err *err)
{
	const struct tree *object = get_node(kube, arena, node, deadline, err);

	for (const struct tree *at = tree_first(tree_get(object, "status"), "addresses"); at;
	     at = at->next)
		if (text_same(tree_string(at, "type"), "InternalIP") && tree_string(at, "address"))
			return tree_string(at, "address");
	if (object)
		err_set(err, ERR_KUBE, "node %s has no InternalIP", node);
	return NULL;
}

int kube_wait_ready(struct kube *kube, uint64_t deadline, struct err *err)
{
	for (;;) {
		scoped(http_answer) struct http_answer answer = { 0 };
		if (!get_waiting_for_rbac(kube, "/readyz", deadline_sooner(deadline, READYZ_MS),
					  &answer, err)) {
			/* 401, 403: it is up, but does not show /readyz to this user */
			if (answer.status == 200 || answer.status == 401 || answer.status == 403)
				return 0;
			err_set(err, ERR_KUBE, "/readyz: HTTP %ld", answer.status);
		}
		if (err->code == ERR_CANCELLED || now_ms() >= deadline ||
		    file_wait_cancel(kube->cancel_fd, 100, err))
			return -1;
	}
}
