#include "plugin/undelete/plan.h"

#include <stdlib.h>

void items_add(struct items *items, struct item *item)
{
	if (items->count == items->room) {
		items->room = items->room ? 2 * items->room : 256;
		items->list = mem_grow(items->list, items->room * sizeof(struct item *));
	}
	items->list[items->count++] = item;
}

void items_release(struct items *items)
{
	free(items->list);
	*items = (struct items){ .list = NULL };
}

/* --- who belongs to whom */

typedef const char *item_word(const struct item *item);

static const char *key_of(const struct item *item)
{
	return item->before.key;
}

static const char *uid_of(const struct item *item)
{
	return item->uid;
}

/* A namespace that was deleted second has what went first as Terminating, or as recreated. */
static int preference(const struct item *item)
{
	return 4 * (item->requested + item->chosen - item->in_doubt) +
	       2 * !object_is_leaving(&item->id, item->object) + item->before_incident;
}

/* Of two versions of an object the preferred one comes first, and else the newer. */
static int compare_items(const void *left, const void *right, item_word *word)
{
	const struct item *a = *(struct item *const *)left, *b = *(struct item *const *)right;
	const int order = strcmp(word(a), word(b));

	if (order || preference(a) != preference(b))
		return order ? order : preference(b) - preference(a);
	return (a->before.modified < b->before.modified) -
	       (a->before.modified > b->before.modified);
}

static int compare_keys(const void *a, const void *b)
{
	return compare_items(a, b, key_of);
}

static int compare_uids(const void *a, const void *b)
{
	return compare_items(a, b, uid_of);
}

/* The first item with that word, in a list that is sorted by it. */
static struct item *find_item(const struct items *items, item_word *word, const char *text)
{
	size_t low = 0, high = text ? items->count : 0;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;
		if (strcmp(word(items->list[middle]), text) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return text && low < items->count && strcmp(word(items->list[low]), text) == 0
		       ? items->list[low]
		       : NULL;
}

struct item *items_find(const struct items *items, const char *key)
{
	return find_item(items, key_of, key);
}

const char *item_volume_name(const struct item *item)
{
	return item_is(item, "persistentvolumeclaims")
		       ? tree_text(tree_at(item->object, "spec", "volumeName", NULL))
		       : NULL;
}

const char *item_volume_key(struct arena *arena, const char *prefix, const struct item *pvc)
{
	const char *name = item_volume_name(pvc);

	return name ? arena_printf(arena, "%s/persistentvolumes/%s", prefix, name) : NULL;
}

static void link_owners(struct item *item, const struct items *by_uid, struct arena *arena)
{
	const struct tree *owners = tree_at(item->object, "metadata", "ownerReferences", NULL);

	item->owner_count = 0;
	item->owners = arena_alloc(arena, tree_count(owners) * sizeof(struct item *));
	for (const struct tree *at = owners ? owners->first : NULL; at; at = at->next) {
		struct item *owner = find_item(by_uid, uid_of, tree_string(at, "uid"));
		item->owners[item->owner_count++] = owner;
		if (owner)
			owner->has_dependents = true;
	}
}

void items_link(struct items *items, const char *prefix, struct arena *arena)
{
	scoped(arena) struct arena *keys = arena_new();
	scoped(items) struct items by_uid = { .list = NULL };

	if (items->count)
		qsort(items->list, items->count, sizeof(struct item *), compare_keys);
	for (size_t i = 0; i < items->count; i++) {
		struct item *item = items->list[i];
		if (i && strcmp(item->before.key, items->list[i - 1]->before.key) == 0)
			item->chosen = item->requested = false;
		if (item->uid)
			items_add(&by_uid, item);
	}
	if (by_uid.count)
		qsort(by_uid.list, by_uid.count, sizeof(struct item *), compare_uids);
	for (size_t i = 0; i < items->count; i++) {
		struct item *item = items->list[i];
		item->namespace_ =
			items_find(items, object_id_namespace_key(keys, prefix, &item->id));
		item->crd = items_find(items, object_id_crd_key(keys, prefix, &item->id));
		if (item_is(item, "endpoints"))
			item->service = items_find(
				items, arena_printf(keys, "%s/services/specs/%s/%s", prefix,
						    item->id.namespace_, item->id.name));
		item->volume = items_find(items, item_volume_key(keys, prefix, item));
		link_owners(item, &by_uid, arena);
	}
}

static bool is_requested(const struct item *item)
{
	return item && item->requested;
}

static const char *annotation(const struct item *item, const char *name)
{
	return tree_text(tree_at(item->object, "metadata", "annotations", name, NULL));
}

/* Helm's objects have no owner, but two annotations.  Its own Secrets are known by their names. */
static void request_release(const struct items *items, const struct item *secret)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct selector release = { .release = true,
					  .name = object_id_release(arena, &secret->id),
					  .namespace_ = secret->id.namespace_ };

	for (size_t i = 0; i < items->count; i++) {
		struct item *item = items->list[i];
		item->requested |=
			selector_matches(&release, &item->id) ||
			(text_same(annotation(item, HELM_RELEASE), release.name) &&
			 text_same(annotation(item, HELM_NAMESPACE), release.namespace_));
	}
}

/* The item's owners cannot be read, but it was deleted together with an object that may own it. */
static bool may_be_dependent(const struct items *items, const struct item *item)
{
	for (size_t i = 0; item_is_opaque(item) && item->same_incident && i < items->count; i++) {
		const struct item *owner = items->list[i];
		const enum stage stage = item_stage(owner);
		if (owner->requested && stage >= STAGE_WORKLOADS && stage != STAGE_NAMESPACES &&
		    (!owner->id.namespace_[0] ||
		     text_same(owner->id.namespace_, item->id.namespace_)))
			return true;
	}
	return false;
}

static bool is_taken_along(const struct items *items, const struct item *item)
{
	for (size_t i = 0; i < item->owner_count; i++)
		if (is_requested(item->owners[i]))
			return true;
	return is_requested(item->namespace_) || is_requested(item->crd) ||
	       is_requested(item->service) || may_be_dependent(items, item);
}

void items_choose(const struct items *items)
{
	for (size_t i = 0; i < items->count; i++)
		if (items->list[i]->whole_release)
			request_release(items, items->list[i]);
	for (bool more = true; more;) {
		more = false;
		for (size_t i = 0; i < items->count; i++)
			if (!items->list[i]->requested && is_taken_along(items, items->list[i]))
				more = items->list[i]->requested = true;
	}
	for (size_t i = 0; i < items->count; i++) {
		struct item *item = items->list[i];
		struct item *needed[] = { item, item->namespace_, item->crd, item->volume };
		for (size_t k = 0; item->requested && k < 4; k++)
			if (needed[k])
				needed[k]->chosen = true;
	}
}
