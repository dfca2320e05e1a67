/* Reads the cluster as it is, for the verdicts of classify.c. */
#include "plugin/undelete/undelete.h"

#include "service/probe.h"

enum { DELETION_MS = 5 * 60 * 1000, LOOK_MS = 1000, PAGE = 500 };

int undelete_list_objects(struct undelete *u, const struct object_list *list, struct err *err)
{
	static const struct kube_request only_metadata = {
		.accept = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,"
			  "application/json"
	};
	const char *page =
		!list->revision
			? ""
			: arena_printf(u->arena, "&resourceVersionMatch=Exact&resourceVersion=%llu",
				       (unsigned long long)list->revision);

	while (page) {
		const char *path = arena_printf(u->arena, "%s%s%s/%s?limit=%d%s", list->api,
						*list->namespace_ ? "/namespaces/" : "",
						list->namespace_, list->resource, PAGE, page);
		const struct tree *answer =
			kube_send(u->api, list->arena, path, list->whole ? NULL : &only_metadata,
				  deadline_in(UNDELETE_ASK_MS), err);
		if (!answer)
			return -1;
		for (const struct tree *at = tree_first(answer, "items"); at; at = at->next)
			list->each(list->arg, at);
		const char *next = stored_object_meta(answer, "continue");
		page = next && *next ? arena_printf(u->arena, "&continue=%s", next) : NULL;
	}
	return 0;
}

/* --- values that are encrypted at rest */

struct directory {
	struct etcd_record *const *records; /* sorted */
	const struct tree **objects;
	size_t count, name_at; /* where the name begins in each key */
};

static void note_decrypted(void *arg, const struct tree *object)
{
	const struct directory *directory = arg;
	const char *name = stored_object_meta(object, "name");

	for (size_t i = 0; name && i < directory->count; i++)
		if (!directory->objects[i] &&
		    strcmp(directory->records[i]->key + directory->name_at, name) == 0)
			directory->objects[i] = object;
}

/*
 * The API server lists any revision that etcd still has, and it has the keys, also those of a KMS.
 */
static int decrypt_directory(struct undelete *u, struct directory *directory, uint64_t revision,
			     struct arena *arena, struct err *err)
{
	struct err why = ERR_INIT;
	struct object_id id;

	object_id_of(arena, u->prefix, directory->records[0]->key, &id);
	const struct api_resource *resource = object_id_find_resource(&id, &u->resources);
	if (!resource)
		return 0;
	const struct object_list list = {
		.api = arena_strndup(arena, resource->path,
				     strlen(resource->path) - strlen(resource->name) - 1),
		.namespace_ = id.namespace_,
		.resource = id.resource,
		.revision = revision,
		.whole = !object_id_is(&id, "secrets") && !object_id_is(&id, "configmaps"),
		.arena = arena,
		.each = note_decrypted,
		.arg = directory,
	};
	/* after a failure the objects stay opaque, and the plan says so */
	if (!undelete_list_objects(u, &list, &why) || !err_is_final(&why))
		return 0;
	*err = why;
	return -1;
}

int undelete_decode(struct undelete *u, struct etcd_record *const records[], size_t count,
		    uint64_t revision, struct arena *arena, const struct tree *objects[],
		    struct err *err)
{
	for (size_t first = 0, end; first < count; first = end) {
		const char *key = records[first]->key;
		const size_t name_at = (size_t)(strrchr(key, '/') + 1 - key);
		bool encrypted = false;
		for (end = first; end < count && strncmp(records[end]->key, key, name_at) == 0 &&
				  !strchr(records[end]->key + name_at, '/');
		     end++) {
			const struct etcd_record *record = records[end];
			objects[end] = stored_object_read(arena, record->value, record->len);
			encrypted |= stored_object_is_encrypted(record->value, record->len);
		}
		struct directory directory = { records + first, objects + first, end - first,
					       name_at };
		if (encrypted && revision && decrypt_directory(u, &directory, revision, arena, err))
			return -1;
	}
	return 0;
}

/* --- the verdicts */

int undelete_read_now(struct undelete *u, struct etcd_record *const records[], size_t count,
		      struct err *err)
{
	const struct tree **objects = arena_alloc(u->now_arena, count * sizeof(struct tree *));

	if (etcd_records_fetch(u->etcd, records, count, u->now.revision, u->now_arena, err) ||
	    undelete_decode(u, records, count, u->now.revision, u->now_arena, objects, err))
		return err_in(err, "%s", u->node->name);
	for (size_t i = 0; i < count; i++)
		u->now_objects[records[i] - u->now.list] = objects[i];
	return 0;
}

/* Most objects are stored in the preferred version, and need no question. */
static const struct tree *ask_served(struct undelete *u, const struct cluster_state *state)
{
	struct tree *served = tree_map(u->arena);

	for (size_t i = 0; i < u->items.count; i++) {
		const struct item *item = u->items.list[i];
		const char *path = item->chosen ? item_version_path(item, state) : NULL;
		if (path && !tree_get(served, path))
			tree_set_bool(u->arena, served, path,
				      kube_get(u->api, u->now_arena,
					       arena_printf(u->arena, "%s?limit=1", path),
					       deadline_in(UNDELETE_ASK_MS), NO_ERR));
	}
	return served;
}

int undelete_classify(struct undelete *u, struct err *err)
{
	if (undelete_list_now(u, err))
		return -1;
	struct cluster_state state = { .prefix = u->prefix,
				       .keys = &u->now,
				       .objects = u->now_objects,
				       .resources = &u->resources,
				       .excluded = u->excluded,
				       .excluded_count = u->excluded_count,
				       .arena = u->arena };
	bool *needed = arena_alloc(u->now_arena, u->now.count * sizeof(bool));
	struct etcd_record **records =
		arena_alloc(u->now_arena, u->now.count * sizeof(struct etcd_record *));
	size_t count = 0;

	for (size_t i = 0; i < cluster_host_count(&u->found.cluster); i++)
		if (u->found.hosts[i].has_api) {
			state.apiservers[state.apiserver_count].node = u->found.hosts[i].node.name;
			state.apiservers[state.apiserver_count++].encryption = u->encryption[i];
		}
	items_mark_needed(&u->items, &state, needed);
	for (size_t i = 0; i < u->now.count; i++)
		if (needed[i])
			records[count++] = &u->now.list[i];
	if (undelete_read_now(u, records, count, err))
		return -1;
	state.served = ask_served(u, &state);
	items_classify(&u->items, &state);
	return 0;
}

/* --- deletions that nothing can stop.  These waits list only one directory of etcd. */

/* Waits until `key` is gone, or with NULL until no more keys of the directory go. */
static int wait_in_directory(struct undelete *u, const char *directory, const char *key,
			     uint64_t deadline, struct err *err)
{
	for (size_t before = SIZE_MAX;;) {
		scoped(arena) struct arena *arena = arena_new();
		scoped(etcd_records) struct etcd_records keys = { .list = NULL };
		if (etcd_records_list(u->etcd, directory, 0, arena, &keys, err))
			return err_in(err, "%s", u->node->name);
		if (now_ms() >= deadline ||
		    (key ? !etcd_records_find(&keys, key) : keys.count == before))
			return 0;
		before = keys.count;
		if (probe_pause(u->node, LOOK_MS, err))
			return -1;
	}
}

int undelete_wait_for_crds(struct undelete *u, struct err *err)
{
	const uint64_t deadline = deadline_sooner(u->deadline, DELETION_MS);

	for (size_t i = 0; i < u->items.count; i++) {
		const struct item *crd = u->items.list[i];
		const char *name = crd->id.name, *dot = strchr(name, '.');
		if (item_is_written(crd) && crd->now && item_stage(crd) == STAGE_CRDS && dot &&
		    wait_in_directory(u,
				      arena_printf(u->arena, "%s/%s/%.*s", u->prefix, dot + 1,
						   (int)(dot - name), name),
				      NULL, deadline, err))
			return -1;
	}
	return 0;
}

int undelete_wait_for_pods(struct undelete *u, struct err *err)
{
	const uint64_t deadline = deadline_sooner(u->deadline, DELETION_MS);

	for (size_t i = 0; i < u->items.count; i++) {
		const struct item *pod = u->items.list[i];
		if (pod->ending &&
		    wait_in_directory(
			    u, arena_printf(u->arena, "%s/pods/%s", u->prefix, pod->id.namespace_),
			    pod->before.key, deadline, err))
			return -1;
	}
	return 0;
}
