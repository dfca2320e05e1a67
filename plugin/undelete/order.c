/*
 * Operators react within milliseconds, and create what they miss: cert-manager makes a new key for
 * a Certificate whose Secret is not there yet.  So what others depend on comes first.
 */
#include "plugin/undelete/plan.h"

#include <stdlib.h>

enum { RANKS_PER_STAGE = 128 }; /* more than the greatest depth */

enum stage item_stage(const struct item *item)
{
	const struct object_id *id = &item->id;

	/* until its namespace is there, nobody can create anything in it */
	if (object_id_holds_others(id))
		return item_is(item, "namespaces") ? STAGE_NAMESPACES : STAGE_CRDS;
	if (text_ends(id->group, ".toolkit.fluxcd.io") ||
	    (text_same(id->group, "argoproj.io") &&
	     text_among(id->resource, " applications applicationsets ")))
		return STAGE_DEPLOYERS;
	if (id->group[0])
		return text_same(id->group, "apiregistration.k8s.io") ? STAGE_ADMISSION
								      : STAGE_CUSTOM;
	/* an overwritten volume gets its old reclaim policy, so its PVC must be there by then */
	if (item_is(item, "persistentvolumes"))
		return item->verdict == VERDICT_CANCEL ? STAGE_CANCELLED_VOLUMES : STAGE_VOLUMES;
	if (text_among(id->resource,
		       " mutatingwebhookconfigurations validatingwebhookconfigurations "
		       "mutatingadmissionpolicybindings validatingadmissionpolicybindings "))
		return STAGE_ADMISSION;
	if (text_among(id->resource, " pods replicationcontrollers replicasets deployments "
				     "statefulsets daemonsets controllerrevisions jobs cronjobs "
				     "horizontalpodautoscalers ingresses "))
		return STAGE_WORKLOADS;
	return STAGE_FOUNDATION;
}

/*
 * The built-in controllers are paused, and owners come first so that the garbage collector finds no
 * orphans if we are stopped.  Operators go on working, so their objects come after what these own.
 */
unsigned item_rank(const struct item *item)
{
	const enum stage stage = item_stage(item);
	const bool owners_last = stage == STAGE_CUSTOM || stage == STAGE_DEPLOYERS;

	return stage * RANKS_PER_STAGE +
	       (owners_last ? RANKS_PER_STAGE - 1 - item->depth : item->depth);
}

static int compare_ranks(const void *left, const void *right)
{
	const struct item *a = *(struct item *const *)left, *b = *(struct item *const *)right;
	const int order = (int)item_rank(a) - (int)item_rank(b);

	return order ? order : strcmp(a->before.key, b->before.key);
}

void items_order(const struct items *items, struct items *out)
{
	for (size_t i = 0; i < items->count; i++)
		if (item_is_written(items->list[i]) && !items->list[i]->put_at)
			items_add(out, items->list[i]);
	if (out->count)
		qsort(out->list, out->count, sizeof(struct item *), compare_ranks);
}

/*
 * The garbage collector remembers an owner as absent only if that had dependents.  The namespace
 * controller looks at a namespace once, and then empties it.
 */
const struct item *items_need_restart(const struct items *items)
{
	const struct item *possible_owner = NULL;
	bool owners_unknown = false;

	for (size_t i = 0; i < items->count; i++) {
		const struct item *item = items->list[i];
		if (!item_is_written(item))
			continue;
		if (item->has_dependents || item_is(item, "nodes") /* it owns a Lease */ ||
		    (item->verdict == VERDICT_CANCEL && item_is(item, "namespaces")))
			return item;
		owners_unknown |= item_is_opaque(item);
		if (!item_is(item, "secrets") && !item_is(item, "namespaces"))
			possible_owner = item;
	}
	return owners_unknown ? possible_owner : NULL;
}
