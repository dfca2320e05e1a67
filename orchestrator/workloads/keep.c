#include "workloads/keep.h"

static const char *const resources[] = {
	[KEEP_RECORD] = " leases volumeattachments csinodes csistoragecapacities resourceslices ",
	[KEEP_DERIVED] = " endpoints endpointslices resourceclaims ciliumendpoints.cilium.io ",
	[KEEP_HISTORY] = " replicasets controllerrevisions ",
	[KEEP_NODE] = " nodes ",
	[KEEP_ADDRESS] = (" ipamblocks.crd.projectcalico.org ipamhandles.crd.projectcalico.org "
			  "blockaffinities.crd.projectcalico.org ciliumnodes.cilium.io "
			  "ciliumidentities.cilium.io "),
	[KEEP_POD] = " pods ",
	[KEEP_JOB] = " jobs ",
	[KEEP_CLAIM] = " persistentvolumeclaims ",
	[KEEP_VOLUME] = " persistentvolumes ",
};

static struct keep_choice take(enum keep_action action, const char *doubt)
{
	return (struct keep_choice){ action, doubt };
}

/* Only the target has the record.  The thing may be gone, or an accident has taken its record. */
static struct keep_choice choose_deleted(const struct keep_facts *f)
{
	if (f->target != OBJECT_ALIVE)
		return take(TAKE_PRESENT, NULL);
	if (f->is_missed || f->class == KEEP_CLAIM || f->class == KEEP_VOLUME)
		return take(TAKE_TARGET, NULL);
	if (f->class == KEEP_NODE)
		return take(TAKE_PRESENT, "stays deleted; if it still runs, restart its kubelet");
	if (f->is_unreadable)
		return take(TAKE_PRESENT, "stays deleted, because it cannot be read");
	if (f->class == KEEP_JOB)
		return f->has_ended
			       ? take(TAKE_TARGET, NULL)
			       : take(TAKE_PRESENT, "stays deleted, because it may have finished");
	if (f->class == KEEP_POD && !f->is_managed)
		return take(TAKE_TARGET,
			    f->has_ended ? NULL : "has no controller, and starts again");
	return take(f->class == KEEP_HISTORY && f->owner_returns ? TAKE_TARGET : TAKE_PRESENT,
		    NULL);
}

static struct keep_choice choose_storage(const struct keep_facts *f)
{
	if (f->is_replaced)
		return take(TAKE_PRESENT, f->owner_goes ? "was made anew, and goes with its new "
							  "owner; bind its retained volume again"
							: "was made anew, and keeps its new data");
	if (f->target != OBJECT_ALIVE)
		return take(TAKE_PRESENT, NULL);
	if (f->class == KEEP_CLAIM && f->owner_goes)
		return take(TAKE_TARGET, NULL);
	return take(f->present == OBJECT_DELETING ? TAKE_PRESENT_UNDELETED : TAKE_PRESENT, NULL);
}

struct keep_choice keep_choose(const struct keep_facts *f)
{
	const bool is_manual = !f->is_managed && !f->is_unreadable;
	const bool was_rescued = f->target == OBJECT_DELETING && f->present == OBJECT_ALIVE;

	if (f->lacks_namespace)
		return take(TAKE_TARGET, NULL);
	if (f->class == KEEP_WANTED ||
	    (is_manual && (f->class == KEEP_DERIVED || f->class == KEEP_HISTORY)))
		return take(was_rescued ? TAKE_PRESENT : TAKE_TARGET, NULL);
	if (f->present == OBJECT_ABSENT)
		return choose_deleted(f);
	if (f->class == KEEP_CLAIM || f->class == KEEP_VOLUME)
		return choose_storage(f);
	/*
	 * A pod whose owner goes is kept, too: its record holds a successor back until it has
	 * ended.
	 */
	if (!is_manual || f->has_ended || (f->class != KEEP_POD && f->class != KEEP_JOB))
		return take(TAKE_PRESENT, NULL);
	if (f->present == OBJECT_DELETING)
		return take(TAKE_PRESENT,
			    f->target == OBJECT_ALIVE ? "is ending, and has no controller" : NULL);
	return take(TAKE_PRESENT, f->target == OBJECT_ABSENT || f->is_replaced
					  ? "was started since by no controller, and runs on"
					  : NULL);
}

/* Endpoints name no owner.  They are managed if their Service has a selector. */
static bool is_managed(const struct objects *all, const struct object *o, enum object_side side)
{
	const struct object_name name = object_name(o);

	if (!text_same(o->resource, "endpoints"))
		return object_text(o, side, PATH_OWNER_KIND).len;
	return object_text(objects_find(all, "services/specs", name.namespace_, name.name),
			   SIDE_TARGET, "spec.selector")
		.len;
}

static struct keep_facts describe(const struct objects *all, const struct object *o)
{
	const struct object *namespace_ = objects_namespace(all, o);
	const enum object_side last = o->values[SIDE_PRESENT].len ? SIDE_PRESENT : SIDE_TARGET;
	struct keep_facts f = {
		.class = KEEP_VOLUME,
		.target = object_life(o, SIDE_TARGET),
		.present = object_life(o, SIDE_PRESENT),
		.is_managed = is_managed(all, o, SIDE_TARGET) || is_managed(all, o, SIDE_PRESENT),
		.lacks_namespace = namespace_->values[SIDE_PRESENT].len &&
				   !namespace_->values[SIDE_TARGET].len,
		.owner_returns = objects_owners_are_gone(all, o->values[SIDE_TARGET], SIDE_PRESENT),
		.owner_goes = objects_owners_are_gone(all, o->values[SIDE_PRESENT], SIDE_TARGET),
		.has_ended = object_has_ended(o, last),
		.is_unreadable = object_is_unreadable(o),
	};

	f.is_replaced = f.target && f.present && object_differs(o, SIDE_TARGET, PATH_UID);
	while (f.class != KEEP_WANTED && !text_among(o->resource, resources[f.class]))
		f.class --;
	return f;
}

/* Whether the present has no object of the same resource.  It must have no namespace. */
static bool is_resource_gone(const struct objects *all, const struct object *o)
{
	scoped(mem) char *below = mem_printf("%.*s", (int)(o->key.len - object_name(o).name.len),
					     (const char *)o->key.data);
	struct bolt_slice key;

	for (size_t i = 0; i < all->by_key.size; i++) {
		const struct object *other = key_table_at(&all->by_key, i, &key);
		if (other && other->values[SIDE_PRESENT].len && etcd_key_below(key, below))
			return false;
	}
	return true;
}

/*
 * A status is a record, too.  A CronJob's keeps it from making up for a run that it has made.  A
 * workload's would say that its rollout is complete, until its controller has looked at it.
 */
static struct bolt_slice with_true_status(struct arena *arena, const struct object *o)
{
	const struct bolt_slice target = o->values[SIDE_TARGET];

	if (object_is_workload(o))
		return stored_object_with(arena, target, "status.observedGeneration",
					  (struct bolt_slice){ NULL, 0 });
	if (text_same(o->resource, "cronjobs") && target.len &&
	    object_text(o, SIDE_PRESENT, "status.lastScheduleTime").len &&
	    target.data[0] == o->values[SIDE_PRESENT].data[0]) /* they have the same format */
		return stored_object_with(arena, target, "status",
					  object_text(o, SIDE_PRESENT, "status"));
	return target;
}

static void set_result(struct arena *arena, struct object *o, struct keep_choice choice)
{
	struct bolt_slice *result = &o->values[SIDE_RESULT];

	o->doubt = choice.doubt;
	*result =
		choice.action == TAKE_TARGET ? with_true_status(arena, o) : o->values[SIDE_PRESENT];
	if (choice.action == TAKE_PRESENT_UNDELETED)
		result->data = (const uint8_t *)stored_object_undeleted(
			arena, (const char *)result->data, &result->len);
}

/* A claim that is newer than the target is not safe either: a scale-down may delete it. */
static void retain_volume(const struct objects *all, struct object *volume)
{
	struct bolt_slice *result = &volume->values[SIDE_RESULT];

	for (enum object_side side = SIDE_TARGET; side < SIDES; side++)
		if (objects_claim_is_gone(all, *result, side))
			*result = stored_object_with(all->arena, *result, PATH_RECLAIM_POLICY,
						     bolt_text("Retain"));
}

void keep_running(struct objects *all, const struct name_set *hosts)
{
	bool are_all_gone = false;

	for (size_t i = 0; i < all->count; i++) {
		struct object *o = all->list[i];
		struct keep_facts facts = describe(all, o);
		if (!i || !text_same(o->resource, all->list[i - 1]->resource))
			are_all_gone = (facts.class == KEEP_NODE || facts.class == KEEP_ADDRESS) &&
				       is_resource_gone(all, o);
		facts.is_missed =
			are_all_gone ||
			(facts.class == KEEP_NODE &&
			 name_set_has(hosts, bolt_strdup(all->arena, object_name(o).name)));
		set_result(all->arena, o, keep_choose(&facts));
	}
	for (size_t i = 0; i < all->count; i++)
		if (text_same(all->list[i]->resource, "persistentvolumes"))
			retain_volume(all, all->list[i]);
}
