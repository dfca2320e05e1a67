/*
 * A webhook that fails closed refuses all pods while it has no backend, and so also its own
 * backend.  An installer gets round that by the order of its steps.
 */
#include "plugin/undelete/plan.h"

static bool list_has(const struct tree *map, const char *key, const char *text)
{
	return tree_find(tree_get(map, key), NULL, text);
}

static bool intercepts_new_pods(const struct tree *webhook)
{
	for (const struct tree *rule = tree_first(webhook, "rules"); rule; rule = rule->next) {
		/* JSON has the fields of the inner message inline */
		const struct tree *of = tree_get(rule, "rule") ? tree_get(rule, "rule") : rule;
		if ((list_has(rule, "operations", "CREATE") || list_has(rule, "operations", "*")) &&
		    (list_has(of, "resources", "pods") || list_has(of, "resources", "*") ||
		     list_has(of, "resources", "*/*")) &&
		    /* the decoder drops the core group's empty name */
		    (!tree_first(of, "apiGroups") || list_has(of, "apiGroups", "") ||
		     list_has(of, "apiGroups", "*") || list_has(of, "resources", "pods")))
			return true;
	}
	return false;
}

static bool selects(const struct tree *selector, const struct tree *object)
{
	const struct tree *labels = tree_at(object, "metadata", "labels", NULL);

	for (const struct tree *at = tree_first(selector, "matchLabels"); at; at = at->next)
		if (!at->key || !text_same(tree_string(labels, at->key), tree_text(at)))
			return false;
	for (const struct tree *at = tree_first(selector, "matchExpressions"); at; at = at->next) {
		const char *key = tree_string(at, "key"), *how = tree_string(at, "operator");
		const char *value = key ? tree_string(labels, key) : NULL;
		const bool found =
			value && (!tree_first(at, "values") || list_has(at, "values", value));
		if (found != (text_same(how, "In") || text_same(how, "Exists")))
			return false;
	}
	return true;
}

static bool gets_new_pods(const struct items *items, const char *namespace_)
{
	for (size_t i = 0; i < items->count; i++) {
		const struct item *item = items->list[i];
		if (item_is_written(item) && text_same(item->id.namespace_, namespace_) &&
		    text_among(item->id.resource, " deployments statefulsets daemonsets "))
			return true;
	}
	return false;
}

struct item *webhook_blocked_service(const struct tree *configuration, const struct items *items,
				     const struct cluster_state *state)
{
	for (const struct tree *at = tree_first(configuration, "webhooks"); at; at = at->next) {
		const struct tree *backend = tree_at(at, "clientConfig", "service", NULL);
		const char *namespace_ = tree_string(backend, "namespace");
		const char *name = tree_string(backend, "name");
		if (!namespace_ || !name || text_same(tree_string(at, "failurePolicy"), "Ignore") ||
		    !intercepts_new_pods(at) ||
		    !selects(tree_get(at, "objectSelector"), NULL /* a pod without labels */))
			continue;
		struct item *service =
			items_find(items, arena_printf(state->arena, "%s/services/specs/%s/%s",
						       state->prefix, namespace_, name));
		if (!item_is_written(service) || !gets_new_pods(items, namespace_))
			continue;
		const struct tree *home =
			item_is_written(service->namespace_)
				? service->namespace_->object
				: state_object(state,
					       object_id_namespace_key(state->arena, state->prefix,
								       &service->id));
		if (selects(tree_get(at, "namespaceSelector"), home))
			return service;
	}
	return NULL;
}
