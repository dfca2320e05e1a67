/* Field numbers are those of generated.proto in k8s.io/api: admissionregistration, batch, core. */
#include "kube/kube_hazards.h"

#include "base/json.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/yaml.h"
#include "kube/kube_objects.h"

#include <stdio.h>

struct reading {
	const struct etcd_db *db;
	struct arena *arena;
	struct kube_hazards *out;
};

static const char *slice_text(struct arena *arena, const uint8_t *data, size_t len)
{
	return arena_strndup(arena, len ? (const char *)data : "", len);
}

/* The text of a field; "": there is none. */
static const char *field_text(struct arena *arena, const struct proto_field *in, unsigned number)
{
	struct proto_field f;

	return kube_field(in, number, &f) ? slice_text(arena, f.data, f.len) : "";
}

static void add_hazard(const struct reading *r, struct hazard_list *list, const char *name)
{
	if (list->count++ < HAZARDS_SHOWN)
		list->names = arena_join_list(r->arena, list->names, ", ",
					      arena_printf(r->arena, "%.300s", name));
}

static bool find_value(const struct reading *r, struct arena *arena, const char *below,
		       struct bolt_slice *value)
{
	const char *key = arena_printf(arena, "%s%s", r->db->prefix, below);
	struct etcd_kv kv;

	return etcd_keys_find(r->db->keys, (struct bolt_slice){ (const uint8_t *)key, strlen(key) },
			      &kv) &&
	       etcd_kv_value(&kv, value);
}

/* A Service without Endpoints may be an ExternalName: then nothing is known. */
static bool has_no_backend(const struct reading *r, struct arena *arena, const char *space,
			   const char *name)
{
	struct proto_field endpoints, subset, address;
	struct bolt_slice value;

	if (!find_value(r, arena, arena_printf(arena, "/services/specs/%s/%s", space, name),
			&value))
		return true;
	if (!find_value(r, arena, arena_printf(arena, "/services/endpoints/%s/%s", space, name),
			&value) ||
	    !kube_object_message(value.data, value.len, &endpoints))
		return false;
	for (struct proto p = proto_of(endpoints.data, endpoints.len); proto_next(&p, &subset);)
		if (subset.number == 2 && kube_field(&subset, 1, &address))
			return false;
	return true;
}

static bool has_dead_webhook(const struct reading *r, struct arena *arena, struct bolt_slice value)
{
	struct proto_field object, hook, client, service;

	if (!kube_object_message(value.data, value.len, &object))
		return false;
	for (struct proto p = proto_of(object.data, object.len); proto_next(&p, &hook);)
		if (hook.number == 2 && text_same(field_text(arena, &hook, 4), "Fail") &&
		    kube_field(&hook, 2, &client) && kube_field(&client, 1, &service) &&
		    has_no_backend(r, arena, field_text(arena, &service, 1),
				   field_text(arena, &service, 2)))
			return true;
	return false;
}

/* The aggregator stores its objects as JSON. */
static bool is_dead_api_service(const struct reading *r, struct arena *arena,
				struct bolt_slice value)
{
	struct err ignored = ERR_INIT;
	const struct tree *object =
		json_parse(arena, (const char *)value.data, value.len, KUBE_STORED_MAX, &ignored);
	const struct tree *service = tree_at(object, "spec", "service", NULL);
	const char *space = tree_string(service, "namespace"), *name = tree_string(service, "name");

	return space && name && has_no_backend(r, arena, space, name);
}

static bool is_unfinished_job(struct arena *arena, struct bolt_slice value)
{
	struct proto_field object, spec, status, f;

	if (!kube_object_message(value.data, value.len, &object) ||
	    !kube_field(&object, 2, &spec) || !kube_field(&object, 3, &status))
		return false;
	for (struct proto p = proto_of(spec.data, spec.len); proto_next(&p, &f);)
		if (f.number == 10 && f.value) /* suspend */
			return false;
	for (struct proto p = proto_of(status.data, status.len); proto_next(&p, &f);)
		if (f.number == 1 && text_same(field_text(arena, &f, 2), "True") &&
		    text_among(field_text(arena, &f, 1), " Complete Failed "))
			return false;
	return true;
}

static int visit_object(void *arg, const struct etcd_kv *kv, struct err *err)
{
	const struct reading *r = arg;
	struct object_name object;
	struct bolt_slice value;

	(void)err;
	other_prefixes_add(&r->out->others, r->db->prefix, (const char *)kv->key.data, kv->key.len);
	object_name_of(r->db->prefix, kv->key, &object);
	const bool job = bolt_is(object.resource, "jobs") && !object.group.len;
	const bool api_service = bolt_is(object.resource, "apiservices");
	const bool webhook = bolt_is(object.resource, "validatingwebhookconfigurations") ||
			     bolt_is(object.resource, "mutatingwebhookconfigurations");
	if ((!job && !api_service && !webhook) || !etcd_kv_value(kv, &value))
		return 0;
	scoped(arena) struct arena *arena = arena_new();
	const char *name = slice_text(arena, object.name.data, object.name.len);
	if (job && is_unfinished_job(arena, value))
		add_hazard(r, &r->out->jobs,
			   arena_printf(arena, "%s/%s",
					slice_text(arena, object.space.data, object.space.len),
					name));
	if (api_service && is_dead_api_service(r, arena, value))
		add_hazard(r, &r->out->api_services, name);
	if (webhook && has_dead_webhook(r, arena, value))
		add_hazard(r, &r->out->webhooks,
			   arena_printf(
				   arena, "%s/%s",
				   slice_text(arena, object.resource.data, object.resource.len - 1),
				   name));
	return 0;
}

static void read_kubeadm_version(const struct reading *r)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(KUBE_STORED_MAX);
	struct err ignored = ERR_INIT;
	struct bolt_slice value;

	if (!find_value(r, arena, KUBEADM_CONFIG_KEY, &value) ||
	    kube_object_config(value.data, value.len, "ClusterConfiguration", &text, &ignored))
		return;
	const char *version =
		tree_string(yaml_parse(arena, buf_str(&text), text.len, KUBE_STORED_MAX, &ignored),
			    "kubernetesVersion");
	snprintf(r->out->kubeadm_version, sizeof(r->out->kubeadm_version), "%s",
		 version ? version : "");
}

int kube_hazards_read(struct etcd_db *db, struct arena *arena, struct kube_hazards *out,
		      struct err *err)
{
	struct kube_hazards found = { .kubeadm_version = "" };
	struct reading r = { db, arena, &found };

	if (etcd_db_keys_at(db, db->revision, err) ||
	    etcd_keys_each(db->keys, visit_object, &r, err))
		return -1;
	read_kubeadm_version(&r);
	*out = found;
	return 0;
}
