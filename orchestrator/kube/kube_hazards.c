#include "kube/kube_hazards.h"

#include "kube/stored_object.h"

#include <stdio.h>

struct reading {
	const struct etcd_db *db;
	struct arena *arena;
	struct kube_hazards *out;
};

static void add_hazard(const struct reading *r, struct hazard_list *list, const char *name)
{
	if (list->count++ < HAZARDS_SHOWN)
		list->names = arena_join_list(r->arena, list->names, ", ",
					      arena_printf(r->arena, "%.300s", name));
}

/* A Service without Endpoints may be an ExternalName: then nothing is known. */
static bool has_no_backend(const struct reading *r, struct arena *arena, const struct tree *service)
{
	const char *namespace_ = tree_string(service, "namespace"),
		   *name = tree_string(service, "name");
	struct etcd_kv kv;

	if (!namespace_ || !name)
		return false;
	const char *key =
		arena_printf(arena, "%s/services/specs/%s/%s", r->db->prefix, namespace_, name);
	if (!etcd_keys_find(r->db->keys, bolt_text(key), &kv))
		return true;
	const struct tree *endpoints = stored_object_find(
		r->db, arena, arena_printf(arena, "/services/endpoints/%s/%s", namespace_, name));
	for (const struct tree *at = tree_first(endpoints, "subsets"); at; at = at->next)
		if (tree_first(at, "addresses"))
			return false;
	return endpoints;
}

static bool has_dead_webhook(const struct reading *r, struct arena *arena,
			     const struct tree *object)
{
	for (const struct tree *at = tree_first(object, "webhooks"); at; at = at->next)
		if (text_same(tree_string(at, "failurePolicy"), "Fail") &&
		    has_no_backend(r, arena, tree_at(at, "clientConfig", "service", NULL)))
			return true;
	return false;
}

static int visit_object(void *arg, const struct etcd_kv *kv, struct err *err)
{
	const struct reading *r = arg;
	struct object_name object;
	struct bolt_slice value;

	(void)err;
	other_prefixes_add(&r->out->others, r->db->prefix, (const char *)kv->key.data, kv->key.len);
	if (!etcd_kv_value(kv, &value))
		return 0;
	data_needs_add(&r->out->needs, r->db->prefix, kv->key, value, kv->main);
	object_name_of(r->db->prefix, kv->key, &object);
	const bool api_service = bolt_is(object.resource, "apiservices");
	const bool webhook = bolt_is(object.resource, "validatingwebhookconfigurations") ||
			     bolt_is(object.resource, "mutatingwebhookconfigurations");
	if (!api_service && !webhook)
		return 0;
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *stored = stored_object_read(arena, value.data, value.len);
	const char *name = bolt_strdup(arena, object.name);
	if (api_service && has_no_backend(r, arena, tree_at(stored, "spec", "service", NULL)))
		add_hazard(r, &r->out->api_services, name);
	if (webhook && has_dead_webhook(r, arena, stored))
		add_hazard(r, &r->out->webhooks,
			   arena_printf(arena, "%.*s/%s", (int)object.resource.len - 1,
					(const char *)object.resource.data, name));
	return 0;
}

int kube_hazards_read(struct etcd_db *db, struct arena *arena, struct kube_hazards *out,
		      struct err *err)
{
	struct kube_hazards found = { .kubeadm_version = "" };
	struct reading r = { db, arena, &found };

	if (etcd_db_keys_at(db, db->revision, err) ||
	    etcd_keys_each(db->keys, visit_object, &r, err))
		return -1;
	const struct tree *kubeadm = stored_object_find(db, arena, KUBEADM_CONFIG_KEY);
	const char *version = tree_string(
		stored_config_yaml(arena, kubeadm, "ClusterConfiguration"), "kubernetesVersion");
	snprintf(found.kubeadm_version, sizeof(found.kubeadm_version), "%s",
		 version ? version : "");
	*out = found;
	return 0;
}
