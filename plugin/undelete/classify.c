/*
 * A put goes round the API server's validation, so what that would refuse must be found here.
 */
#include "plugin/undelete/undelete.h"

#include "service/probe.h"

enum {
	/* The namespace controller begins 5 s after the deletion, and then works without a pause. */
	REST_MS = 7000,
	DELETION_MS = 5 * 60 * 1000,
	LOOK_MS = 1000,
};

size_t undelete_count(const struct undelete *u, enum verdict verdict)
{
	size_t count = 0;

	for (size_t i = 0; i < u->items.count; i++)
		count += u->items.list[i]->chosen && u->items.list[i]->verdict == verdict;
	return count;
}

/* --- the cluster as it is */

static const char *volume_key(const struct undelete *u, const struct item *pvc)
{
	const char *name = tree_text(tree_at(pvc->object, "spec", "volumeName", NULL));

	return name && item_is(pvc, "persistentvolumeclaims")
		       ? arena_printf(u->now_arena, "%s/persistentvolumes/%s", u->prefix, name)
		       : NULL;
}

static bool is_service_key(const struct undelete *u, const char *key)
{
	static const char below[] = "/services/specs/";

	return strncmp(key + strlen(u->prefix), below, strlen(below)) == 0;
}

static void need(const struct undelete *u, bool needed[], const char *key)
{
	const struct etcd_record *record = key ? etcd_records_find(&u->now, key) : NULL;

	if (record)
		needed[record - u->now.list] = true;
}

/* Reads the values that the verdicts depend on. */
static int read_now(struct undelete *u, struct err *err)
{
	if (undelete_list_now(u, err))
		return -1;
	struct arena *arena = u->now_arena;
	bool *needed = arena_alloc(arena, u->now.count * sizeof(bool)), services = false;
	struct etcd_record **records =
		arena_alloc(arena, u->now.count * sizeof(struct etcd_record *));
	size_t count = 0;

	for (size_t i = 0; i < u->items.count; i++) {
		struct item *item = u->items.list[i];
		item->now = etcd_records_find(&u->now, item->before.key);
		if (!item->chosen || !item->before.value)
			continue;
		need(u, needed, item->before.key);
		need(u, needed, object_id_namespace_key(arena, u->prefix, &item->id));
		need(u, needed, object_id_crd_key(arena, u->prefix, &item->id));
		need(u, needed, volume_key(u, item));
		for (size_t k = 0; k < item->owner_count; k++)
			need(u, needed, item->owners[k] ? item->owners[k]->before.key : NULL);
		services |= item_is(item, "services");
	}
	for (size_t i = 0; i < u->now.count; i++)
		if (needed[i] || (services && is_service_key(u, u->now.list[i].key)))
			records[count++] = &u->now.list[i];
	if (etcd_records_fetch(u->etcd, records, count, u->now.revision, arena, err))
		return err_in(err, "%s", u->node->name);
	for (size_t i = 0; i < count; i++)
		u->now_objects[records[i] - u->now.list] =
			stored_object_read(arena, records[i]->value, records[i]->len);
	return 0;
}

/* NULL: the key is absent or NULL, or its value is encrypted. */
static const struct tree *object_now(const struct undelete *u, const char *key)
{
	const struct etcd_record *record = key ? etcd_records_find(&u->now, key) : NULL;

	return record ? u->now_objects[record - u->now.list] : NULL;
}

static bool is_same_now(const struct undelete *u, const struct item *item)
{
	const struct etcd_record *now = item->now;

	if (!now || item->uid)
		return now && text_same(item->uid,
					stored_object_meta(object_now(u, item->before.key), "uid"));
	return now->created == item->before.created ||
	       (now->value && item->before.value && now->len == item->before.len &&
		memcmp(now->value, item->before.value, now->len) == 0);
}

static bool is_deleting_now(const struct undelete *u, const struct item *item)
{
	return stored_object_is_deleting(object_now(u, item->before.key));
}

/* Its kubelet will remove it by its uid, whatever we have written meanwhile. */
static bool is_dying_pod(const struct undelete *u, const struct item *item)
{
	return item_is(item, "pods") && is_deleting_now(u, item) &&
	       !tree_at(object_now(u, item->before.key), "metadata", "finalizers", NULL);
}

/* --- reasons to leave an object out; NULL: none */

static const char *label(const struct item *item, const char *name)
{
	const char *value = tree_text(tree_at(item->object, "metadata", "labels", name, NULL));

	return value ? value : "";
}

/* Old pods would be shown as running, and old endpoints have old addresses. */
static bool is_recreated(const struct item *item)
{
	return (item_is(item, "pods") && item->owner_count) || item_is(item, "leases") ||
	       item_is(item, "ipaddresses") || item_is(item, "volumeattachments") ||
	       (item->service && tree_at(item->service->object, "spec", "selector", NULL)) ||
	       *label(item, "endpoints.kubernetes.io/managed-by") ||
	       *label(item, "kube-aggregator.kubernetes.io/automanaged") ||
	       text_among(label(item, "endpointslice.kubernetes.io/managed-by"),
			  " endpointslice-controller.k8s.io "
			  "endpointslicemirroring-controller.k8s.io ");
}

static const char *why_never(const struct undelete *u, const struct item *item)
{
	for (size_t i = 0; i < u->excluded_count; i++)
		if (selector_matches(&u->excluded[i], &item->id))
			return "by --exclude";
	if (item_is(item, "events") || item->before.lease)
		return "they would never expire";
	if (is_recreated(item))
		return "controllers recreate these";
	return stored_object_is_deleting(item->object)
		       ? "already being deleted at that point in time"
		       : NULL;
}

/* With its volume gone a PVC is Lost; and a volume's old key may name storage that is gone. */
static const char *why_no_volume(const struct undelete *u, struct item *item)
{
	const char *key = volume_key(u, item);
	const struct tree *volume = object_now(u, key);
	const struct tree *claim = tree_at(volume, "spec", "claimRef", NULL);

	if (item_is(item, "persistentvolumes"))
		return "the storage may be gone; if it is not, recreate the volume";
	if (!key)
		return NULL;
	item->data_lost = !etcd_records_find(&u->now, key) || stored_object_is_deleting(volume);
	if (item->data_lost)
		return "the volume is gone";
	item->data_at_risk =
		!item->now &&
		text_same(tree_text(tree_at(volume, "spec", "persistentVolumeReclaimPolicy", NULL)),
			  "Delete");
	return claim && !text_same(tree_string(claim, "uid"), item->uid)
		       ? arena_printf(u->now_arena, "volume %s is another PVC's by now",
				      strrchr(key, '/') + 1)
		       : NULL;
}

/* What a Service holds for itself alone, as a list of texts: "nodePort 30080". */
static const struct tree *service_holds(struct arena *arena, const struct tree *service)
{
	const struct tree *spec = tree_get(service, "spec");
	struct tree *holds = tree_list(arena);

	for (const struct tree *at = tree_first(spec, "clusterIPs"); at; at = at->next)
		if (tree_text(at) && !text_same(tree_text(at), "None"))
			tree_add(holds, tree_new_string(arena, arena_printf(arena, "clusterIP %s",
									    tree_text(at))));
	for (const struct tree *at = tree_first(spec, "ports");; at = at->next) {
		const char *port =
			at ? tree_string(at, "nodePort") : tree_string(spec, "healthCheckNodePort");
		if (port)
			tree_add(holds,
				 tree_new_string(arena, arena_printf(arena, "nodePort %s", port)));
		if (!at)
			return holds;
	}
}

static void add_holds(const struct undelete *u, struct tree *taken, const char *key,
		      const struct tree *service)
{
	const char *name = key + strlen(u->prefix) + strlen("/services/specs/");

	for (const struct tree *at = service_holds(u->now_arena, service)->first; at; at = at->next)
		tree_set_string(u->now_arena, taken, at->text, name);
}

/* Two Services with one address are both served, and deleting one frees the address of the other. */
static void classify_services(const struct undelete *u)
{
	struct tree *taken = tree_map(u->now_arena);

	for (size_t i = 0; i < u->now.count; i++)
		if (is_service_key(u, u->now.list[i].key))
			add_holds(u, taken, u->now.list[i].key, u->now_objects[i]);
	for (size_t i = 0; i < u->items.count; i++) {
		struct item *item = u->items.list[i];
		if (!item->chosen || item->verdict != VERDICT_PUT || !item_is(item, "services"))
			continue;
		for (const struct tree *at = service_holds(u->now_arena, item->object)->first;
		     at && !item->reason; at = at->next)
			if (tree_string(taken, at->text))
				item->reason =
					arena_printf(u->now_arena, "%s is taken by Service %s",
						     at->text, tree_string(taken, at->text));
		if (item->reason)
			item->verdict = VERDICT_LEFT_OUT;
		else
			add_holds(u, taken, item->before.key, item->object);
	}
}

/* One object that it cannot decrypt keeps an API server from getting ready after a restart. */
static const char *why_no_key(const struct undelete *u, const struct item *item, const char *group)
{
	for (size_t i = 0; i < cluster_host_count(&u->found.cluster); i++)
		if (u->found.found[i].has_api &&
		    !stored_object_has_provider(u->encryption[i], item->id.resource, group,
						item->before.value, item->before.len))
			return arena_printf(
				u->now_arena, "the API server on %s %s", u->found.nodes[i].name,
				stored_object_is_encrypted(item->before.value, item->before.len)
					? "no longer has the encryption key"
					: "no longer reads what is not encrypted");
	return NULL;
}

static const char *stored_version(const struct item *item)
{
	const char *version = tree_string(item->object, "apiVersion");

	return version && strchr(version, '/') ? strchr(version, '/') + 1 : version;
}

/* Sets item->api.  A version that is no longer served can be read as long as it is defined. */
static const char *why_not_defined(const struct undelete *u, struct item *item,
				   const struct tree *crd)
{
	const char *stored = stored_version(item), *served = NULL;
	bool defined = !stored;

	for (const struct tree *at = tree_first(tree_get(crd, "spec"), "versions"); at;
	     at = at->next) {
		const bool is_stored = stored && text_same(tree_string(at, "name"), stored);
		defined |= is_stored;
		if (tree_is_true(at, "served") && (is_stored || !served))
			served = tree_string(at, "name");
	}
	if (!defined || !served)
		return arena_printf(u->now_arena, "stored as version %s, which is not served",
				    stored ? stored : "?");
	item->api = arena_printf(u->now_arena, "/apis/%s/%s", item->id.group, served);
	return why_no_key(u, item, item->id.group);
}

/* `asked` has the answers so far, by path: most objects are stored in the preferred version. */
static bool is_served(const struct undelete *u, const char *path, struct tree *asked)
{
	struct err ignored = ERR_INIT;

	if (!tree_get(asked, path))
		tree_set_bool(u->now_arena, asked, path,
			      kube_get(u->api, u->now_arena, path, deadline_in(UNDELETE_ASK_MS),
				       &ignored));
	return tree_is_true(asked, path);
}

/* Sets item->api. */
static const char *why_not_served(const struct undelete *u, struct item *item, struct tree *asked)
{
	struct arena *arena = u->now_arena;
	const char *key = object_id_crd_key(arena, u->prefix, &item->id);
	const char *stored = tree_string(item->object, "apiVersion");
	const struct tree *crd = object_now(u, key);

	if (!crd && item->crd && item->crd->chosen)
		crd = item->crd->object;
	if (crd)
		return why_not_defined(u, item, crd);
	for (size_t i = 0; i < u->resources.count; i++) {
		const struct api_resource *r = &u->resources.list[i];
		if (!object_id_is_of(&item->id, r))
			continue;
		item->api = arena_strndup(arena, r->path, strlen(r->path) - strlen(r->name) - 1);
		if (stored && !text_ends(item->api, stored) &&
		    !api_resource_is_stored_as(r, stored) &&
		    !is_served(u, arena_printf(arena, "/apis/%s/%s?limit=1", stored, r->name),
			       asked))
			return arena_printf(arena, "stored as %s, which is not served", stored);
		return why_no_key(u, item, r->group);
	}
	return "the API server does not serve this resource";
}

/* --- verdicts */

static void leave_out(struct item *item, const char *reason)
{
	item->reason = reason;
	item->verdict = reason ? VERDICT_LEFT_OUT : item->verdict;
}

static bool may_replace(const struct undelete *u, const struct item *item)
{
	const struct item *namespace_ = item_is(item, "namespaces") ? item : item->namespace_;

	return namespace_ && namespace_->chosen && !why_never(u, namespace_) &&
	       is_same_now(u, namespace_) && is_deleting_now(u, namespace_) &&
	       !is_dying_pod(u, item);
}

static void classify_item(const struct undelete *u, struct item *item, struct tree *asked)
{
	item->verdict = !item->now                 ? VERDICT_PUT
			: !is_same_now(u, item)    ? VERDICT_RECREATED
			: is_deleting_now(u, item) ? VERDICT_REPLACE
						   : VERDICT_THERE;
	item->data_lost = item->data_at_risk = false;
	item->api = NULL;
	leave_out(item, item->chosen ? why_never(u, item) : NULL);
	if (item->reason || !item->chosen || item->verdict == VERDICT_RECREATED)
		return;
	const char *unserved = why_not_served(u, item, asked);
	if (item->verdict == VERDICT_THERE)
		return;
	if (item->verdict == VERDICT_REPLACE && !may_replace(u, item))
		leave_out(item, "still being deleted: remove what holds it, and run this again");
	else
		leave_out(item, unserved        ? unserved
				: item->refusal ? item->refusal
						: why_no_volume(u, item));
}

/* Whether the namespace or CRD with that key (NULL: none is needed) will be there. */
static bool will_hold(const struct undelete *u, const struct item *holder, const char *key)
{
	return !key || (holder && item_is_written(holder)) ||
	       (etcd_records_find(&u->now, key) && !stored_object_is_deleting(object_now(u, key)));
}

/* Else the garbage collector deletes it again.  An owner that is no item has not changed. */
static const char *why_no_owner(const struct undelete *u, const struct item *item)
{
	const struct item *owner = NULL;

	for (size_t i = 0; i < item->owner_count; i++) {
		owner = item->owners[i];
		if (!owner || item_is_written(owner) ||
		    (is_same_now(u, owner) && !is_deleting_now(u, owner)))
			return NULL;
	}
	return !owner ? NULL
		      : arena_printf(u->now_arena, "the owner %s %s",
				     object_id_text(u->now_arena, &owner->id),
				     owner->verdict == VERDICT_RECREATED
					     ? "is another object by now"
				     : owner->chosen ? "is left out"
						     : "is gone: undelete that");
}

static const char *why_no_place(const struct undelete *u, const struct item *item)
{
	const char *namespace_ = object_id_namespace_key(u->now_arena, u->prefix, &item->id);
	const char *key = object_id_crd_key(u->now_arena, u->prefix, &item->id);

	if (!will_hold(u, item->namespace_, namespace_))
		return "the namespace is gone, or being deleted";
	if ((item->crd || object_now(u, key)) && !will_hold(u, item->crd, key))
		return "the CRD is gone, or being deleted";
	return why_no_owner(u, item);
}

/* A namespace or CRD that was not asked for comes only for the sake of another object. */
static void drop_needless(const struct undelete *u)
{
	for (size_t i = 0; i < u->items.count; i++) {
		struct item *holder = u->items.list[i];
		bool needed = holder->complete || !item_is_written(holder);
		for (size_t k = 0; k < u->items.count && !needed; k++) {
			const struct item *item = u->items.list[k];
			needed = item_is_written(item) &&
				 (item->namespace_ == holder || item->crd == holder);
		}
		if (!needed)
			leave_out(holder, "nothing that needs it comes back");
	}
}

/* Leaves out what depends on something that is left out, and sets each depth. */
static void classify_dependents(const struct undelete *u)
{
	enum { DEPTH_MAX = 64 }; /* owners may form a circle */

	for (bool more = true; more;) {
		more = false;
		for (size_t i = 0; i < u->items.count; i++) {
			struct item *item = u->items.list[i];
			if (!item_is_written(item))
				continue;
			leave_out(item, why_no_place(u, item));
			more |= item->reason != NULL;
			for (size_t k = 0; k < item->owner_count && item->depth < DEPTH_MAX; k++)
				if (item->owners[k] && item->owners[k]->depth >= item->depth) {
					item->depth++;
					more = true;
				}
		}
	}
	drop_needless(u);
}

int undelete_classify(struct undelete *u, struct err *err)
{
	if (read_now(u, err))
		return -1;
	struct tree *asked = tree_map(u->now_arena);
	for (size_t i = 0; i < u->items.count; i++)
		classify_item(u, u->items.list[i], asked);
	classify_services(u);
	classify_dependents(u);
	return 0;
}

struct deletion {
	const struct item *terminating; /* one of those that should come back; NULL: none */
	bool pod_dies;
	uint64_t progress; /* changes with any of the objects */
};

static struct deletion look_at_deletion(const struct undelete *u)
{
	struct deletion seen = { .terminating = NULL };

	for (size_t i = 0; i < u->items.count; i++) {
		const struct item *item = u->items.list[i];
		if (!item->chosen || !item->now || why_never(u, item) || !is_same_now(u, item))
			continue;
		seen.progress += is_deleting_now(u, item) ? 2 : 1;
		seen.pod_dies |= is_dying_pod(u, item);
		if (is_deleting_now(u, item) &&
		    (!seen.terminating || holds_others(item->id.resource)))
			seen.terminating = item;
	}
	return seen;
}

int undelete_classify_at_rest(struct undelete *u, struct err *err)
{
	const uint64_t deadline = deadline_sooner(u->deadline, DELETION_MS);
	uint64_t progress = 0, at_rest = 0;

	for (;;) {
		if (undelete_classify(u, err))
			return -1;
		const struct deletion seen = look_at_deletion(u);
		if (!seen.terminating)
			return 0;
		const char *name = object_id_text(u->now_arena, &seen.terminating->id);
		if (!at_rest && !u->settings->print->quiet)
			print_notice("%s is still terminating.  All is read; waiting until nothing "
				     "is being deleted any more.",
				     name);
		if (seen.progress != progress)
			at_rest = deadline_in(REST_MS);
		progress = seen.progress;
		/* a pod may never end; by then we may have the last copy of all the rest */
		if (now_ms() >= at_rest && (!seen.pod_dies || now_ms() >= deadline))
			return 0;
		if (now_ms() >= deadline)
			return err_set(err, ERR_TIMEOUT, "the deletion of %s is still at work",
				       name);
		if (probe_pause(u->node, LOOK_MS, err))
			return -1;
	}
}
