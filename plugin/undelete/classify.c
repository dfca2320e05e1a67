/* A put goes round the API server's validation, so what that would refuse must be found here. */
#include "plugin/undelete/plan.h"

#define SERVICES "/services/specs/"
#define NODES "/minions/"

size_t items_count(const struct items *items, enum verdict verdict)
{
	size_t count = 0;

	for (size_t i = 0; i < items->count; i++)
		count += items->list[i]->chosen && items->list[i]->verdict == verdict;
	return count;
}

bool items_have_ending_pod(const struct items *items)
{
	for (size_t i = 0; i < items->count; i++)
		if (items->list[i]->ending)
			return true;
	return false;
}

const char *item_shortfall(const struct item *item)
{
	if (!item->requested || item->unwanted)
		return NULL;
	return item->blocked_by ? item->blocked_by : item->reason;
}

/* --- the cluster as it is */

static const struct etcd_record *record_now(const struct cluster_state *state, const char *key)
{
	return key ? etcd_records_find(state->keys, key) : NULL;
}

const struct tree *state_object(const struct cluster_state *state, const char *key)
{
	const struct etcd_record *record = record_now(state, key);

	return record ? state->objects[record - state->keys->list] : NULL;
}

static const char *pvc_key(const struct cluster_state *state, const struct item *volume)
{
	const struct tree *claim = tree_at(volume->object, "spec", "claimRef", NULL);
	const char *namespace_ = tree_string(claim, "namespace"),
		   *name = tree_string(claim, "name");

	return item_is(volume, "persistentvolumes") && namespace_ && name
		       ? arena_printf(state->arena, "%s/persistentvolumeclaims/%s/%s",
				      state->prefix, namespace_, name)
		       : NULL;
}

/* The rest of the key, if it is in that directory below the prefix; else NULL. */
static const char *key_in(const struct cluster_state *state, const char *key, const char *directory)
{
	const size_t at = strlen(state->prefix), len = strlen(directory);

	return strncmp(key + at, directory, len) == 0 ? key + at + len : NULL;
}

static bool is_webhook_key(const struct cluster_state *state, const char *key)
{
	return key_in(state, key, "/validatingwebhookconfigurations/") ||
	       key_in(state, key, "/mutatingwebhookconfigurations/");
}

static void need(const struct cluster_state *state, bool needed[], const char *key)
{
	const struct etcd_record *record = record_now(state, key);

	if (record)
		needed[record - state->keys->list] = true;
}

void items_mark_needed(const struct items *items, const struct cluster_state *state, bool needed[])
{
	bool services = false, nodes = false;

	for (size_t i = 0; i < items->count; i++) {
		const struct item *item = items->list[i];
		if (!item->chosen || !item->before.value)
			continue;
		need(state, needed, item->before.key);
		need(state, needed,
		     object_id_namespace_key(state->arena, state->prefix, &item->id));
		need(state, needed, object_id_crd_key(state->arena, state->prefix, &item->id));
		need(state, needed, item_volume_key(state->arena, state->prefix, item));
		need(state, needed, pvc_key(state, item));
		for (size_t k = 0; k < item->owner_count; k++)
			need(state, needed, item->owners[k] ? item->owners[k]->before.key : NULL);
		services |= item_is(item, "services");
		nodes |= item_is(item, "nodes");
	}
	for (size_t i = 0; i < state->keys->count; i++) {
		const char *key = state->keys->list[i].key;
		needed[i] |= (services &&
			      (key_in(state, key, SERVICES) || is_webhook_key(state, key))) ||
			     (nodes && key_in(state, key, NODES));
	}
}

static bool is_same_now(const struct cluster_state *state, const struct item *item)
{
	const struct etcd_record *now = item->now;
	const char *uid = stored_object_meta(state_object(state, item->before.key), "uid");

	if (!now || (item->uid && uid))
		return now && text_same(item->uid, uid);
	return now->created == item->before.created ||
	       (now->value && item->before.value && now->len == item->before.len &&
		memcmp(now->value, item->before.value, now->len) == 0);
}

static bool is_leaving_now(const struct cluster_state *state, const struct item *item)
{
	const struct tree *now = state_object(state, item->before.key);

	return stored_object_is_deleting(now) ||
	       (object_is_leaving(&item->id, now) && !object_is_leaving(&item->id, item->object));
}

/* --- reasons to leave an object out; NULL: none */

/* Old pods would be shown as running, and old endpoints have old addresses. */
static bool is_made_by_controller(const struct item *item)
{
	return (item_is(item, "pods") && item->owner_count) || item_is(item, "leases") ||
	       item_is(item, "ipaddresses") || item_is(item, "volumeattachments") ||
	       (item->service && tree_at(item->service->object, "spec", "selector", NULL)) ||
	       *object_label(item->object, "endpoints.kubernetes.io/managed-by") ||
	       *object_label(item->object, "kube-aggregator.kubernetes.io/automanaged") ||
	       text_among(object_label(item->object, "endpointslice.kubernetes.io/managed-by"),
			  " endpointslice-controller.k8s.io "
			  "endpointslicemirroring-controller.k8s.io ");
}

static const char *why_unwanted(const struct cluster_state *state, const struct item *item)
{
	for (size_t i = 0; i < state->excluded_count; i++)
		if (selector_matches(&state->excluded[i], &item->id))
			return "by --exclude";
	if (item_is(item, "events") || item->before.lease)
		return "they would never expire";
	if (is_made_by_controller(item))
		return "controllers recreate these";
	return stored_object_is_deleting(item->object) ? "already being deleted at that time"
						       : NULL;
}

/* One object that it cannot decrypt keeps an API server from getting ready after a restart. */
static const char *why_no_key(const struct cluster_state *state, const struct item *item,
			      const char *group)
{
	for (size_t i = 0; i < state->apiserver_count; i++)
		if (!stored_object_has_provider(state->apiservers[i].encryption, item->id.resource,
						group, item->before.value, item->before.len))
			return arena_printf(
				state->arena, "the API server on %s %s", state->apiservers[i].node,
				item_is_encrypted(item) ? "no longer has the encryption key"
							: "no longer reads what is not encrypted");
	return NULL;
}

/* "apps/v1"; NULL: not known.  What the API server has decrypted, it has also converted. */
static const char *stored_version(const struct item *item)
{
	return item_is_encrypted(item) ? NULL : tree_string(item->object, "apiVersion");
}

/* Sets item->api.  A version that is no longer served can be read as long as it is defined. */
static const char *why_not_defined(const struct cluster_state *state, struct item *item,
				   const struct tree *crd)
{
	const char *stored = stored_version(item), *served = NULL;
	bool defined = !stored;

	if (stored && strchr(stored, '/'))
		stored = strchr(stored, '/') + 1;
	for (const struct tree *at = tree_first(tree_get(crd, "spec"), "versions"); at;
	     at = at->next) {
		const bool is_stored = stored && text_same(tree_string(at, "name"), stored);
		defined |= is_stored;
		if (tree_is_true(at, "served") && (is_stored || !served))
			served = tree_string(at, "name");
	}
	if (!defined || !served)
		return arena_printf(state->arena, "stored as version %s, which is not served",
				    stored ? stored : "?");
	item->api = arena_printf(state->arena, "/apis/%s/%s", item->id.group, served);
	return why_no_key(state, item, item->id.group);
}

static const char *api_of(struct arena *arena, const struct api_resource *resource)
{
	return arena_strndup(arena, resource->path,
			     strlen(resource->path) - strlen(resource->name) - 1);
}

const char *item_version_path(const struct item *item, const struct cluster_state *state)
{
	const struct api_resource *r = object_id_find_resource(&item->id, state->resources);
	const char *stored = stored_version(item);

	return r && stored && !text_ends(api_of(state->arena, r), stored) &&
			       !api_resource_is_stored_as(r, stored)
		       ? arena_printf(state->arena, "/apis/%s/%s", stored, r->name)
		       : NULL;
}

/* Sets item->api. */
static const char *why_not_served(const struct cluster_state *state, struct item *item)
{
	const struct tree *crd =
		state_object(state, object_id_crd_key(state->arena, state->prefix, &item->id));

	if (!crd && item->crd && item->crd->chosen)
		crd = item->crd->object;
	if (crd)
		return why_not_defined(state, item, crd);
	const struct api_resource *resource = object_id_find_resource(&item->id, state->resources);
	const char *path = item_version_path(item, state);
	if (!resource)
		return "the API server does not serve this resource";
	item->api = api_of(state->arena, resource);
	if (path && !tree_is_true(state->served, path))
		return arena_printf(state->arena, "stored as %s, which is not served",
				    stored_version(item));
	return why_no_key(state, item, resource->group);
}

/* --- one object by itself */

static void leave_out(struct item *item, const char *reason)
{
	item->reason = reason;
	item->verdict = reason ? VERDICT_LEFT_OUT : item->verdict;
}

/* Kubernetes itself recreates some objects, and those are as good as the old ones. */
static void classify_recreated(const struct cluster_state *state, struct item *item)
{
	item->unwanted =
		(item_is(item, "configmaps") && text_same(item->id.name, "kube-root-ca.crt")) ||
		(item_is(item, "serviceaccounts") && text_same(item->id.name, "default")) ||
		*object_label(item->object, "kubernetes.io/bootstrapping");
	if (item->unwanted)
		return;
	if (item_volume_name(item))
		item->reason = arena_printf(
			state->arena, "it was recreated: its old volume %s is not back, and %s",
			item_volume_name(item),
			record_now(state, item_volume_key(state->arena, state->prefix, item))
				? "still exists"
				: "is gone");
	else if (item_is(item, "secrets"))
		item->reason = "it was recreated: its old passwords and keys are not back";
	else
		item->reason = "it was recreated: its old content is not back";
}

static void classify_item(const struct cluster_state *state, struct item *item)
{
	item->verdict = !item->now                    ? VERDICT_PUT
			: !is_same_now(state, item)   ? VERDICT_RECREATED
			: is_leaving_now(state, item) ? VERDICT_CANCEL
						      : VERDICT_THERE;
	item->data_lost = item->data_at_risk = item->ending = false;
	item->api = item->blocked_by = NULL;
	leave_out(item, item->chosen ? why_unwanted(state, item) : NULL);
	item->unwanted = item->reason;
	if (item->reason || !item->chosen)
		return;
	if (item->in_doubt && !item->now) {
		leave_out(item, "encrypted, so nothing shows whether it was part of the release");
		return;
	}
	if (item->verdict == VERDICT_RECREATED) {
		classify_recreated(state, item);
		return;
	}
	const char *unserved = why_not_served(state, item);
	if (item->verdict == VERDICT_THERE)
		return;
	/* kubelet ends it by its uid, whatever we write meanwhile */
	item->ending =
		item->verdict == VERDICT_CANCEL && item_is(item, "pods") &&
		!tree_at(state_object(state, item->before.key), "metadata", "finalizers", NULL);
	leave_out(item, item->ending
				? "kubelet is still ending it: it can come back when it is gone"
			: unserved ? unserved
				   : item->refusal);
}

/* --- addresses */

static void add_texts(struct arena *arena, struct tree *list, const char *what,
		      const struct tree *first)
{
	for (const struct tree *at = first; at; at = at->next)
		if (tree_text(at) && !text_same(tree_text(at), "None"))
			tree_addf(arena, list, "%s %s", what, tree_text(at));
}

/* What a Service or Node holds for itself alone, as a list of texts: "nodePort 30080". */
static const struct tree *addresses_of(struct arena *arena, const struct tree *object)
{
	const struct tree *spec = tree_get(object, "spec");
	struct tree *held = tree_list(arena);

	add_texts(arena, held, "clusterIP", tree_first(spec, "clusterIPs"));
	add_texts(arena, held, "podCIDR", tree_first(spec, "podCIDRs"));
	for (const struct tree *at = tree_first(spec, "ports");; at = at->next) {
		const char *port =
			at ? tree_string(at, "nodePort") : tree_string(spec, "healthCheckNodePort");
		if (port)
			add_texts(arena, held, "nodePort", tree_new_string(arena, port));
		if (!at)
			return held;
	}
}

static void take_addresses(const struct cluster_state *state, struct tree *taken, const char *key,
			   const struct tree *object)
{
	const char *service = key_in(state, key, SERVICES), *node = key_in(state, key, NODES);

	if (!service && !node)
		return;
	for (const struct tree *at = addresses_of(state->arena, object)->first; at; at = at->next)
		tree_set_string(state->arena, taken, at->text,
				arena_printf(state->arena, "%s %s", service ? "Service" : "Node",
					     service ? service : node));
}

/* Two holders of one address are both served, and deleting one frees the address of the other. */
static void classify_addresses(const struct items *items, const struct cluster_state *state)
{
	struct tree *taken = tree_map(state->arena);

	for (size_t i = 0; i < state->keys->count; i++)
		if (state->objects[i])
			take_addresses(state, taken, state->keys->list[i].key, state->objects[i]);
	for (size_t i = 0; i < items->count; i++) {
		struct item *item = items->list[i];
		if (!item_is_written(item) || item->now ||
		    (!item_is(item, "services") && !item_is(item, "nodes")))
			continue;
		for (const struct tree *at = addresses_of(state->arena, item->object)->first;
		     at && !item->reason; at = at->next)
			if (tree_string(taken, at->text))
				leave_out(item,
					  arena_printf(state->arena, "%s is taken by %s", at->text,
						       tree_string(taken, at->text)));
		if (!item->reason)
			take_addresses(state, taken, item->before.key, item->object);
	}
}

/* --- what depends on other objects */

static bool has_policy(const struct tree *volume, const char *policy)
{
	return text_same(tree_text(tree_at(volume, "spec", "persistentVolumeReclaimPolicy", NULL)),
			 policy);
}

/* With the policy Delete the storage goes as soon as the PVC is gone, so that must stay. */
static const char *why_no_storage(const struct items *items, const struct cluster_state *state,
				  const struct item *volume)
{
	const char *key = pvc_key(state, volume);

	if (!volume->object)
		return "it is encrypted: we cannot see whether its storage was erased";
	if (has_policy(volume->object, "Retain") || (volume->now && !key))
		return NULL;
	if (!volume->now || !record_now(state, key))
		return "its reclaim policy was not Retain, so its storage is probably erased";
	if (!text_same(stored_object_uid(state_object(state, key)),
		       tree_text(tree_at(volume->object, "spec", "claimRef", "uid", NULL))))
		return "its PVC was recreated, so its old reclaim policy would erase it";
	return stored_object_is_deleting(state_object(state, key)) &&
			       !item_is_written(items_find(items, key))
		       ? "its PVC is being deleted, too: name that as well"
		       : NULL;
}

/* With its volume gone a PVC is Lost. */
static const char *why_no_volume(const struct cluster_state *state, struct item *pvc)
{
	const char *key = item_volume_key(state->arena, state->prefix, pvc);
	const bool returns = item_is_written(pvc->volume);
	const struct tree *volume = returns ? pvc->volume->object : state_object(state, key);
	const struct tree *claim = tree_at(volume, "spec", "claimRef", NULL);

	/* a PVC that is still there keeps what it has */
	if (!key || pvc->now)
		return NULL;
	if (!returns && (!record_now(state, key) || stored_object_is_deleting(volume))) {
		pvc->data_lost = !pvc->volume || !has_policy(pvc->volume->object, "Retain");
		return pvc->data_lost ? "the volume is gone" : "the volume is left out";
	}
	return claim && !text_same(tree_string(claim, "uid"), pvc->uid)
		       ? arena_printf(state->arena, "volume %s is another PVC's by now",
				      item_volume_name(pvc))
		       : NULL;
}

/* Whether the namespace or CRD with that key (NULL: none is needed) will be there. */
static bool will_hold(const struct cluster_state *state, const struct item *holder, const char *key)
{
	return !key || item_is_written(holder) ||
	       (record_now(state, key) && !stored_object_is_deleting(state_object(state, key)));
}

/* Else the garbage collector deletes it again.  An owner that is no item has not changed. */
static const char *why_no_owner(const struct cluster_state *state, struct item *item)
{
	const struct item *owner = NULL;

	for (size_t i = 0; i < item->owner_count; i++) {
		owner = item->owners[i];
		if (!owner || item_is_written(owner) ||
		    (is_same_now(state, owner) && !is_leaving_now(state, owner)))
			return NULL;
	}
	if (!owner)
		return NULL;
	item->unwanted = owner->chosen && owner->unwanted && !item_volume_name(item);
	return arena_printf(state->arena, "the owner %s %s",
			    object_id_text(state->arena, &owner->id),
			    owner->verdict == VERDICT_RECREATED ? "was recreated"
			    : owner->chosen                     ? "is left out"
								: "is gone: undelete that");
}

static const char *why_no_place(const struct items *items, const struct cluster_state *state,
				struct item *item)
{
	const char *namespace_ = object_id_namespace_key(state->arena, state->prefix, &item->id);
	const char *crd = object_id_crd_key(state->arena, state->prefix, &item->id);

	if (!will_hold(state, item->namespace_, namespace_))
		return "the namespace is gone, or being deleted";
	if ((item->crd || state_object(state, crd)) && !will_hold(state, item->crd, crd))
		return "the CRD is gone, or being deleted";
	const char *reason = item_is(item, "persistentvolumes") ? why_no_storage(items, state, item)
								: why_no_volume(state, item);
	return reason ? reason : why_no_owner(state, item);
}

/* Leaves out what depends on something that is left out, and sets each depth. */
static void classify_dependents(const struct items *items, const struct cluster_state *state)
{
	enum { DEPTH_MAX = 64 }; /* owners may form a circle */

	for (bool more = true; more;) {
		more = false;
		for (size_t i = 0; i < items->count; i++) {
			struct item *item = items->list[i];
			if (!item_is_written(item) || item->put_at)
				continue;
			leave_out(item, why_no_place(items, state, item));
			more |= item->reason != NULL;
			for (size_t k = 0; k < item->owner_count && item->depth < DEPTH_MAX; k++)
				if (item->owners[k] && item->owners[k]->depth >= item->depth) {
					item->depth++;
					more = true;
				}
		}
	}
}

/* A namespace, CRD or volume that was not asked for comes only for the sake of another object. */
static void drop_needless(const struct items *items)
{
	for (size_t i = 0; i < items->count; i++) {
		struct item *holder = items->list[i];
		bool needed = holder->requested || !item_is_written(holder);
		for (size_t k = 0; k < items->count && !needed; k++) {
			const struct item *item = items->list[k];
			needed = item_is_written(item) &&
				 (item->namespace_ == holder || item->crd == holder ||
				  item->volume == holder);
		}
		if (!needed)
			leave_out(holder, "nothing that needs it comes back");
	}
}

static void classify_webhooks(const struct items *items, const struct cluster_state *state)
{
	for (size_t i = 0; i < items->count; i++) {
		struct item *item = items->list[i];
		if (item_is_written(item) && !item->now &&
		    is_webhook_key(state, item->before.key) &&
		    webhook_blocked_service(item->object, items, state))
			leave_out(item, "the webhook would block its own pods: when they are "
					"ready, run this again");
	}
	for (size_t i = 0; i < state->keys->count; i++) {
		const char *key = state->keys->list[i].key;
		struct item *service =
			is_webhook_key(state, key)
				? webhook_blocked_service(state->objects[i], items, state)
				: NULL;
		if (service)
			service->blocked_by = arena_printf(
				state->arena,
				"the webhook %s will block its own pods behind this Service: set "
				"its failurePolicy to Ignore until they are ready",
				key + strlen(state->prefix) + 1);
	}
}

/* A PVC that is untouched so far may still go with its namespace or its owner. */
static bool is_data_at_risk(const struct cluster_state *state, const struct item *pvc)
{
	const struct tree *volume =
		state_object(state, item_volume_key(state->arena, state->prefix, pvc));
	bool threatened = item_is_written(pvc->namespace_);

	for (size_t i = 0; i < pvc->owner_count; i++)
		threatened |= item_is_written(pvc->owners[i]);
	return (item_is_written(pvc) || (pvc->verdict == VERDICT_THERE && threatened)) &&
	       has_policy(volume, "Delete");
}

void items_classify(const struct items *items, const struct cluster_state *state)
{
	for (size_t i = 0; i < items->count; i++) {
		struct item *item = items->list[i];
		item->now = record_now(state, item->before.key);
		if (!item->put_at)
			classify_item(state, item);
	}
	classify_addresses(items, state);
	classify_dependents(items, state);
	drop_needless(items);
	classify_webhooks(items, state);
	for (size_t i = 0; i < items->count; i++)
		items->list[i]->data_at_risk =
			items->list[i]->chosen && is_data_at_risk(state, items->list[i]);
}
