#include "workloads/effects.h"

const struct effect_type effect_types[EFFECTS] = {
	{ "erasedVolumes", "ERASED",
	  "volumes that are erased, because the deletion of their claim resumes" },
	{ "twoWriters", "TWO WRITERS", "claims to which an old and a new pod can write at once" },
	{ "unreadable", "not checked", "objects that are encrypted, or in an unknown format" },
	{ "resumedDeletions", "deletions",
	  "objects that were being deleted then, and are deleted again" },
	{ "returningAccess", "access", "old rights and credentials that come back" },
	{ "repeatedJobs", "jobs", "work that can run a second time" },
	{ "endedPods", "pods", "pods that all end at once, whatever their disruption budget" },
	{ "changedWorkloads", "workloads", "workloads that change" },
	{ "returningNodes", "nodes",
	  "deleted Nodes that come back, so that requests can go to pods that are gone" },
	{ "changedNodes", "nodes", "Nodes that lose their present labels and taints" },
	{ "returningVolumes", "volumes",
	  "deleted volumes that come back, but without their data unless the storage has kept it" },
	{ "forgottenVolumes", "volumes",
	  "new volumes that stay in the storage without a PersistentVolume" },
	{ "retainedVolumes", "volumes", "volumes whose reclaim policy becomes Retain" },
	{ "undecided", "undecided", "records that you should look at afterwards" },
};

/* What the pods of the target mean for a claim, or for the Job that owns them. */
struct use {
	const struct object *old_pod; /* one that the present lacks */
	bool has_known_pod;           /* kubelet still knows how one of them has ended */
	bool is_listed;
};

struct search {
	const struct objects *all;
	struct arena *arena;
	struct key_table uses; /* by the key of the claim or Job */
	struct effects out;
};

static void add(struct search *s, enum effect effect, const struct object *o, const char *detail)
{
	const struct object_name name = object_name(o);
	struct tree *map = tree_map(s->arena), **list = &s->out.lists[effect];
	char resource[OBJECT_RESOURCE_TEXT];

	object_resource_text(&name, resource);
	tree_set_string(s->arena, map, "resource", resource);
	tree_set_string(s->arena, map, "namespace",
			name.namespace_.len ? bolt_strdup(s->arena, name.namespace_) : NULL);
	tree_set_string(s->arena, map, "name", bolt_strdup(s->arena, name.name));
	tree_set_string(s->arena, map, "detail", detail);
	*list = *list ? *list : tree_list(s->arena);
	tree_add(*list, map);
}

/* The next claim that a pod's spec mounts for writing, and that the result has; NULL: none. */
static const struct object *next_claim(const struct search *s, const struct object *pod,
				       struct stored_field *spec)
{
	for (struct stored_field volume; stored_field_next(spec, &volume);) {
		if (!bolt_is(volume.name, "volumes"))
			continue;
		/* JSON has the source inline. */
		const struct stored_field source = stored_field_get(
			volume.shape ? stored_field_get(volume, "volumeSource") : volume,
			"persistentVolumeClaim");
		const struct object *claim =
			objects_find(s->all, "persistentvolumeclaims", object_name(pod).namespace_,
				     stored_field_get(source, "claimName").bytes);
		if (claim->values[SIDE_RESULT].len &&
		    !stored_field_number(stored_field_get(source, "readOnly")))
			return claim;
	}
	return NULL;
}

static void note_old_pod(struct search *s, const struct object *pod)
{
	const bool is_gone = object_is_other(pod, SIDE_TARGET);
	const struct object *owner = objects_owner(s->all, pod, SIDE_TARGET), *claim;
	struct stored_field spec = stored_field_at(pod->values[SIDE_TARGET], "spec");

	if (etcd_key_below(owner->key, "/jobs/")) {
		struct use *use = key_table_add(&s->uses, owner->key);
		use->has_known_pod |= !is_gone;
		use->old_pod = is_gone ? pod : use->old_pod;
	}
	while (is_gone && !object_has_ended(pod, SIDE_TARGET) &&
	       (claim = next_claim(s, pod, &spec)))
		((struct use *)key_table_add(&s->uses, claim->key))->old_pod = pod;
}

static bool is_shared(const struct object *claim)
{
	for (struct stored_field in = stored_field_at(claim->values[SIDE_RESULT], "spec"), mode;
	     stored_field_next(&in, &mode);)
		if (bolt_is(mode.name, "accessModes") && bolt_is(mode.bytes, "ReadWriteMany"))
			return true;
	return false;
}

/* A StatefulSet makes a pod as soon as the record of the one before is gone. */
static bool is_made_again(const struct search *s, const struct object *pod)
{
	const struct object *set = objects_owner(s->all, pod, SIDE_PRESENT);
	const char *dash = strrchr(bolt_strdup(s->all->arena, pod->key), '-');
	uint64_t ordinal;

	return etcd_key_below(set->key, "/statefulsets/") && dash &&
	       !parse_uint(dash + 1, UINT32_MAX, &ordinal) &&
	       ordinal < object_number(set, SIDE_RESULT, "spec.replicas");
}

/* The garbage collector deletes such a pod, and no controller waits for its end. */
static bool loses_controller(const struct search *s, const struct object *pod)
{
	return objects_owners_are_gone(s->all, pod->values[SIDE_PRESENT], SIDE_RESULT);
}

static bool meets_other_writer(const struct search *s, const struct object *pod,
			       const struct object *claim, const struct object *old_pod)
{
	const bool vanishes = object_is_other(pod, SIDE_RESULT);

	if (object_differs(claim, SIDE_RESULT, "spec.volumeName") &&
	    object_differs(claim, SIDE_RESULT, PATH_UID))
		return false;
	if (vanishes && (old_pod == pod || is_made_again(s, pod)))
		return true;
	return old_pod && old_pod != pod && !is_shared(claim) &&
	       (vanishes || loses_controller(s, pod) || object_is_other(old_pod, SIDE_RESULT));
}

static void look_at_pod(struct search *s, const struct object *pod)
{
	struct stored_field spec = stored_field_at(pod->values[SIDE_PRESENT], "spec");

	/* A mirror pod belongs to its Node, and its process does not depend on it. */
	if (!object_text(pod, SIDE_PRESENT, "spec.nodeName").len ||
	    object_has_ended(pod, SIDE_PRESENT) || !object_is_other(pod, SIDE_TARGET) ||
	    bolt_is(object_text(pod, SIDE_PRESENT, PATH_OWNER_KIND), "Node"))
		return;
	if (object_life(pod, SIDE_PRESENT) == OBJECT_ALIVE &&
	    (object_is_other(pod, SIDE_RESULT) || loses_controller(s, pod)))
		add(s, EFFECT_ENDED_PODS, pod, NULL);
	for (const struct object *claim; (claim = next_claim(s, pod, &spec));) {
		struct use *use = key_table_add(&s->uses, claim->key);
		if (use->is_listed || !meets_other_writer(s, pod, claim, use->old_pod))
			continue;
		use->is_listed = true;
		add(s, EFFECT_TWO_WRITERS, claim, NULL);
	}
}

static bool is_retained(const struct object *volume, enum object_side side)
{
	return bolt_is(object_text(volume, side, PATH_RECLAIM_POLICY), "Retain");
}

static bool is_erased(const struct search *s, const struct object *volume, enum object_side side)
{
	return !is_retained(volume, side) &&
	       objects_claim_is_gone(s->all, volume->values[side], side);
}

static struct bolt_slice volume_handle(const struct object *volume, enum object_side side)
{
	const struct bolt_slice in_json = object_text(volume, side, "spec.csi.volumeHandle");

	return in_json.len
		       ? in_json
		       : object_text(volume, side, "spec.persistentVolumeSource.csi.volumeHandle");
}

/* Whether somebody has rescued the disk of a deleted volume, under another name. */
static bool is_imported(const struct search *s, const struct object *volume)
{
	const struct bolt_slice handle = volume_handle(volume, SIDE_RESULT);

	for (size_t i = 0; handle.len && i < s->all->count; i++)
		if (text_same(s->all->list[i]->resource, volume->resource) &&
		    !bolt_compare(handle, volume_handle(s->all->list[i], SIDE_PRESENT)))
			return true;
	return false;
}

static void look_at_volume(struct search *s, const struct object *o)
{
	const bool is_now = o->values[SIDE_PRESENT].len, will_be = o->values[SIDE_RESULT].len;

	if (is_now != will_be)
		add(s, is_now ? EFFECT_FORGOTTEN_VOLUMES : EFFECT_RETURNING_VOLUMES, o, NULL);
	if (is_erased(s, o, SIDE_RESULT) &&
	    (is_now ? !is_erased(s, o, SIDE_PRESENT) : is_imported(s, o)))
		add(s, EFFECT_ERASED_VOLUMES, o,
		    bolt_strdup(s->arena, object_text(o, SIDE_RESULT, "spec.claimRef.name")));
	if (is_retained(o, SIDE_RESULT) && !is_retained(o, is_now ? SIDE_PRESENT : SIDE_TARGET))
		add(s, EFFECT_RETAINED_VOLUMES, o, NULL);
}

/* All that follows the metadata; the whole value if it cannot be read. */
static struct bolt_slice body_of(const struct object *o, enum object_side side)
{
	const struct bolt_slice value = o->values[side], meta = object_text(o, side, "metadata");
	const size_t skip = meta.len ? (size_t)(meta.data - value.data) + meta.len : 0;

	return (struct bolt_slice){ value.data + skip, value.len - skip };
}

static void look_at_access(struct search *s, const struct object *o)
{
	if (!o->values[SIDE_RESULT].len)
		return;
	/* A token is valid for one uid of its ServiceAccount. */
	if (!o->values[SIDE_PRESENT].len ||
	    (text_same(o->resource, "serviceaccounts") && object_differs(o, SIDE_RESULT, PATH_UID)))
		add(s, EFFECT_RETURNING_ACCESS, o, "deleted since");
	else if (bolt_compare(body_of(o, SIDE_RESULT), body_of(o, SIDE_PRESENT)))
		add(s, EFFECT_RETURNING_ACCESS, o,
		    object_is_unreadable(o) ? "encrypted, and written since" : "changed since");
}

static void look_at_workload(struct search *s, const struct object *o)
{
	const unsigned long long now = object_number(o, SIDE_PRESENT, "spec.replicas"),
				 then = object_number(o, SIDE_RESULT, "spec.replicas");
	const char *detail =
		object_differs(o, SIDE_RESULT, "spec.template") ? "old pod template" : NULL;

	if (now != then)
		detail = arena_join_list(
			s->arena, detail, ", ",
			arena_printf(s->arena, "from %llu to %llu replicas", now, then));
	if (!o->values[SIDE_RESULT].len)
		detail = "is removed";
	else if (!o->values[SIDE_PRESENT].len)
		detail = "comes back";
	else if (object_is_unreadable(o))
		return;
	else if (object_differs(o, SIDE_RESULT, PATH_UID))
		detail = arena_join_list(s->arena, detail, ", ", "made anew since");
	if (detail)
		add(s, EFFECT_CHANGED_WORKLOADS, o, detail);
}

static bool can_start(const struct object *job)
{
	return object_life(job, SIDE_RESULT) == OBJECT_ALIVE && !object_is_unreadable(job) &&
	       !object_number(job, SIDE_RESULT, "spec.suspend") &&
	       !object_has_ended(job, SIDE_RESULT);
}

static uint64_t last_schedule_ms(const struct object *o, enum object_side side)
{
	return stored_field_time_ms(stored_field_at(o->values[side], "status.lastScheduleTime"));
}

static void look_at_cronjob(struct search *s, const struct object *o)
{
	if (can_start(o) && !o->values[SIDE_PRESENT].len)
		add(s, EFFECT_REPEATED_JOBS, o, "deleted since, so its last run is not known");
	else if (can_start(o) &&
		 last_schedule_ms(o, SIDE_RESULT) < last_schedule_ms(o, SIDE_PRESENT))
		add(s, EFFECT_REPEATED_JOBS, o, "has run since");
}

/* kubelet reports a pod that it has forgotten as failed, and the Job then retries if it may. */
static void look_at_job(struct search *s, const struct object *o)
{
	const struct use *use = key_table_add(&s->uses, o->key);

	if (!can_start(o) || use->has_known_pod ||
	    (use->old_pod && !object_number(o, SIDE_RESULT, "spec.backoffLimit") &&
	     bolt_is(object_text(use->old_pod, SIDE_TARGET, "status.phase"), "Running")))
		return;
	if (object_differs(o, SIDE_RESULT, PATH_UID))
		add(s, EFFECT_REPEATED_JOBS, o, "unfinished then, and deleted since");
	else if (object_has_ended(o, SIDE_PRESENT))
		add(s, EFFECT_REPEATED_JOBS, o, "has finished since");
}

static void look_at_node(struct search *s, const struct object *o)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct bolt_slice present = o->values[SIDE_PRESENT], result = o->values[SIDE_RESULT];
	const struct tree *now = stored_object_read(arena, present.data, present.len),
			  *then = stored_object_read(arena, result.data, result.len);

	if (!present.len && result.len)
		add(s, EFFECT_RETURNING_NODES, o, NULL);
	/* A restore registers a control plane again, with its labels and taints. */
	else if (present.len && !result.len &&
		 !tree_at(now, "metadata", "labels", "node-role.kubernetes.io/control-plane", NULL))
		add(s, EFFECT_CHANGED_NODES, o, "joined since");
	else if (now && then &&
		 (!tree_same(tree_at(now, "metadata", "labels", NULL),
			     tree_at(then, "metadata", "labels", NULL)) ||
		  !tree_same(tree_at(now, "spec", "taints", NULL),
			     tree_at(then, "spec", "taints", NULL))))
		add(s, EFFECT_CHANGED_NODES, o, NULL);
}

static void look_at_any(struct search *s, const struct object *o)
{
	const bool is_storage =
		text_among(o->resource, " persistentvolumes persistentvolumeclaims namespaces ");

	if (o->doubt)
		add(s, EFFECT_UNDECIDED, o, o->doubt);
	if (object_life(o, SIDE_RESULT) == OBJECT_DELETING &&
	    object_life(o, SIDE_PRESENT) == OBJECT_ALIVE && !text_same(o->resource, "pods"))
		add(s, EFFECT_RESUMED_DELETIONS, o, NULL);
	if (!object_is_unreadable(o) || !(is_storage || object_is_workload(o) ||
					  text_among(o->resource, " pods jobs cronjobs nodes ")))
		return;
	add(s, EFFECT_UNREADABLE, o, NULL);
	s->out.volumes_unknown |= is_storage;
	s->out.writers_unknown |= text_same(o->resource, "pods");
}

struct effects effects_find(const struct objects *all, struct arena *arena)
{
	static const struct {
		const char *resources;
		void (*look)(struct search *s, const struct object *o);
	} passes[] = {
		{ " pods ", note_old_pod },
		{ " pods ", look_at_pod },
		{ " persistentvolumes ", look_at_volume },
		{ " clusterrolebindings clusterroles rolebindings roles serviceaccounts secrets ",
		  look_at_access },
		{ " deployments statefulsets daemonsets ", look_at_workload },
		{ " cronjobs ", look_at_cronjob },
		{ " jobs ", look_at_job },
		{ " nodes ", look_at_node },
		{ NULL, look_at_any },
	};
	struct search s = { all, arena, .uses.value_size = sizeof(struct use) };

	for (size_t p = 0; p < LENGTH(passes); p++)
		for (size_t i = 0; i < all->count; i++)
			if (!passes[p].resources ||
			    text_among(all->list[i]->resource, passes[p].resources))
				passes[p].look(&s, all->list[i]);
	key_table_release(&s.uses);
	return s.out;
}

const char *effects_names(const struct tree *list, size_t max, struct arena *arena)
{
	scoped(buf) struct buf text = BUF_INIT(1024 * 1024);
	size_t shown = 0;

	for (const struct tree *at = list->first; at && shown < max; at = at->next) {
		buf_addf(&text, "%s%s/", shown++ ? ", " : "", tree_string(at, "resource"));
		if (tree_string(at, "namespace"))
			buf_addf(&text, "%s/", tree_string(at, "namespace"));
		buf_adds(&text, tree_string(at, "name"));
		if (tree_string(at, "detail"))
			buf_addf(&text, " (%s)", tree_string(at, "detail"));
	}
	if (tree_count(list) > shown)
		buf_addf(&text, " and %zu more", tree_count(list) - shown);
	return arena_strdup(arena, buf_str(&text));
}

struct tree *effects_document(const struct effects *effects, struct arena *arena)
{
	struct tree *list = tree_list(arena);

	for (size_t i = 0; i < EFFECTS; i++) {
		if (!effects->lists[i])
			continue;
		struct tree *map = tree_map(arena);
		tree_set_string(arena, map, "effect", effect_types[i].name);
		tree_set_string(arena, map, "message", effect_types[i].message);
		tree_set_shared(arena, map, "objects", effects->lists[i]);
		tree_add(list, map);
	}
	return list;
}
