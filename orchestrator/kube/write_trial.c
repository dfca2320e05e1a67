#include "kube/write_trial.h"

#include "base/json.h"

#include <stdio.h>

/* A webhook has 30 s at most. */
enum { ASK_MS = 10 * 1000, WRITE_MS = 35 * 1000 };

static void note_dead_services(struct arena *arena, const struct tree *list,
			       struct write_trial *out)
{
	const char *names = NULL;

	for (const struct tree *at = tree_first(list, "items"); at; at = at->next) {
		const char *name = tree_text(tree_at(at, "metadata", "name", NULL));
		for (const struct tree *is = tree_first(tree_get(at, "status"), "conditions"); is;
		     is = is->next)
			if (name && text_same(tree_string(is, "type"), "Available") &&
			    text_same(tree_string(is, "status"), "False"))
				names = arena_join_list(arena, names, " ", name);
	}
	if (names)
		snprintf(out->dead_services, sizeof(out->dead_services),
			 "deleted namespaces hang while an APIService is not available.  If its "
			 "server is gone for good: kubectl delete apiservice %.250s",
			 names);
}

/* The API server's message names the webhook, but kubectl needs the name of its configuration. */
static void hint_webhook(struct kube *client, struct arena *arena, const char *message,
			 struct err *refused)
{
	static const char *const kinds[] = { "mutating", "validating" };

	for (size_t i = 0; i < 2; i++) {
		const char *path = arena_printf(
			arena, "/apis/admissionregistration.k8s.io/v1/%swebhookconfigurations",
			kinds[i]);
		const struct tree *all = kube_get(client, arena, path, deadline_in(ASK_MS), NO_ERR);
		for (const struct tree *at = tree_first(all, "items"); at; at = at->next)
			for (const struct tree *hook = tree_first(at, "webhooks"); hook;
			     hook = hook->next) {
				const char *name = tree_string(hook, "name"),
					   *owner =
						   tree_text(tree_at(at, "metadata", "name", NULL));
				if (!name || !owner ||
				    !strstr(message, arena_printf(arena, "\"%s\"", name)))
					continue;
				err_hint(refused,
					 "start the webhook's server; or, until that runs again: "
					 "kubectl delete %swebhookconfiguration %s",
					 kinds[i], owner);
				return;
			}
	}
}

/* A 4xx is a verdict on this object, unless the server is overloaded or a policy is broken. */
static int try_object(struct kube *client, struct arena *arena, const char *resource,
		      const char *kind_and_spec, struct write_trial *out, struct err *err)
{
	struct err *refused = &out->refused;
	const char *path =
		arena_printf(arena, "/api/v1/namespaces/default/%s?dryRun=All", resource);
	const char *object = arena_printf(
		arena,
		"{\"apiVersion\":\"v1\",\"metadata\":{\"generateName\":\"etcd-backup-\"},%s}",
		kind_and_spec);
	const struct kube_request post = { .method = "POST",
					   .type = "application/json",
					   .body = object };
	scoped(http_answer) struct http_answer answer = { 0 };

	if (kube_do(client, path, &post, deadline_in(WRITE_MS), &answer, err))
		return -1;
	out->accepted |= answer.status < 300;
	if (answer.status < 300)
		return 0;
	const struct tree *status =
		json_parse(arena, buf_str(&answer.body), answer.body.len, answer.body.max, NO_ERR);
	const char *message = tree_string(status, "message");
	message = message ? message : arena_printf(arena, "HTTP %ld", answer.status);
	if (answer.status < 500 && answer.status != 429 &&
	    !strstr(message, "failed to configure")) {
		snprintf(out->denial, sizeof(out->denial), "%s", message);
		return 0;
	}
	err_set(refused, ERR_ALARM, "the API server refuses to create %s: %s", resource, message);
	err_hint(refused, "its log is on the node, in /var/log/pods/kube-system_kube-apiserver-*/");
	hint_webhook(client, arena, message, refused);
	return 0;
}

int write_trial_with(struct kube *client, struct write_trial *out, struct err *err)
{
	/*
	 * it fits Pod Security's level "restricted", which is checked before the webhooks are
	 * called
	 */
	static const char pod[] =
		"\"kind\":\"Pod\",\"spec\":{\"containers\":[{\"name\":\"trial\",\"image\":"
		"\"trial\","
		"\"securityContext\":{\"runAsNonRoot\":true,\"allowPrivilegeEscalation\":false,"
		"\"capabilities\":{\"drop\":[\"ALL\"]},"
		"\"seccompProfile\":{\"type\":\"RuntimeDefault\"}}}]}";
	static const char *const users[] = { "/etc/kubernetes/admin.conf",
					     "/etc/kubernetes/super-admin.conf" };
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *services = NULL;
	struct write_trial trial = { .refused = ERR_INIT };

	/* only an administrator may read this list */
	for (size_t i = 0; !services && i < 2; i++) {
		struct err why = ERR_INIT;
		if (!kube_login_on_node(client, users[i], deadline_in(ASK_MS), &why))
			services = kube_get(client, arena,
					    "/apis/apiregistration.k8s.io/v1/apiservices",
					    deadline_in(ASK_MS), &why);
		if (!i || err_is_final(&why))
			*err = why;
	}
	if (!services)
		return -1;
	*err = ERR_INIT;
	note_dead_services(arena, services, &trial);
	if (try_object(client, arena, "configmaps", "\"kind\":\"ConfigMap\"", &trial, err) ||
	    (!trial.refused.code && try_object(client, arena, "pods", pod, &trial, err)))
		return -1;
	*out = trial;
	return 0;
}

int write_trial(struct node *node, const struct apiserver *api, const char *address,
		struct write_trial *out, struct err *err)
{
	scoped(kube) struct kube *client =
		kube_through_node(node, api, address, deadline_in(ASK_MS), err);

	return client ? write_trial_with(client, out, err) : -1;
}
