/*
 * All objects of one deletion are read at one revision.  Their last values would be wrong: pods go
 * first, and controllers write that down, so an unfinished Job is stored as failed before it goes.
 */
#include "plugin/undelete/undelete.h"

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

/* Of two versions of an object the chosen one comes first, and else the newer. */
static int compare_items(const void *left, const void *right, item_word *word)
{
	const struct item *a = *(struct item *const *)left, *b = *(struct item *const *)right;
	const int order = strcmp(word(a), word(b));

	if (order || a->complete != b->complete || a->chosen != b->chosen)
		return order ? order : (b->complete + b->chosen) - (a->complete + a->chosen);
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

static void link_owners(struct item *item, const struct items *by_uid, struct arena *arena)
{
	const struct tree *owners = tree_at(item->object, "metadata", "ownerReferences", NULL);

	item->owner_count = 0;
	item->owners =
		arena_alloc(arena, (owners ? tree_count(owners) : 0) * sizeof(struct item *));
	for (const struct tree *at = owners ? owners->first : NULL; at; at = at->next)
		item->owners[item->owner_count++] =
			find_item(by_uid, uid_of, tree_string(at, "uid"));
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
			item->chosen = item->complete = false;
		if (item->uid)
			items_add(&by_uid, item);
	}
	if (by_uid.count)
		qsort(by_uid.list, by_uid.count, sizeof(struct item *), compare_uids);
	for (size_t i = 0; i < items->count; i++) {
		struct item *item = items->list[i];
		item->namespace_ =
			find_item(items, key_of, object_id_namespace_key(keys, prefix, &item->id));
		item->crd = find_item(items, key_of, object_id_crd_key(keys, prefix, &item->id));
		if (item_is(item, "endpoints"))
			item->service =
				find_item(items, key_of,
					  arena_printf(keys, "%s/services/specs/%s/%s", prefix,
						       item->id.namespace_, item->id.name));
		link_owners(item, &by_uid, arena);
	}
}

static bool is_complete(const struct item *item)
{
	return item && item->complete;
}

static bool is_taken_along(const struct item *item)
{
	for (size_t i = 0; i < item->owner_count; i++)
		if (is_complete(item->owners[i]))
			return true;
	return is_complete(item->namespace_) || is_complete(item->crd) ||
	       is_complete(item->service);
}

/* Adds what went with the chosen items; and, without their other content, where they must live. */
static void choose_dependents(const struct items *items)
{
	for (bool more = true; more;) {
		more = false;
		for (size_t i = 0; i < items->count; i++)
			if (!items->list[i]->complete && is_taken_along(items->list[i]))
				more = items->list[i]->complete = true;
	}
	for (size_t i = 0; i < items->count; i++) {
		struct item *item = items->list[i];
		item->chosen |= item->complete;
		if (item->complete && item->namespace_)
			item->namespace_->chosen = true;
		if (item->complete && item->crd)
			item->crd->chosen = true;
	}
}

/* --- the two kinds of source */

struct listing {
	struct arena *arena;
	struct etcd_records *out;
};

static int add_stored_key(void *arg, const struct etcd_kv *kv, struct err *err)
{
	const struct listing *listing = arg;
	struct etcd_record record;

	(void)err;
	if (etcd_record_decode(listing->arena, kv->stored.data, kv->stored.len, false, &record))
		etcd_records_add(listing->out, record);
	return 0;
}

static int list_keys(struct undelete *u, const struct source *source, struct arena *arena,
		     struct etcd_records *out, struct err *err)
{
	return source->db
		       ? etcd_keys_each(source->db->keys, add_stored_key,
					&(struct listing){ arena, out }, err)
		       : etcd_records_list(u->etcd, u->prefix, source->revision, arena, out, err);
}

static int fetch_values(struct undelete *u, const struct source *source,
			struct etcd_record *const records[], size_t count, struct err *err)
{
	if (!source->db)
		return etcd_records_fetch(u->etcd, records, count, source->revision, u->arena, err);
	for (size_t i = 0; i < count; i++) {
		const struct bolt_slice key = { (const uint8_t *)records[i]->key,
						strlen(records[i]->key) };
		struct etcd_kv kv;
		if (!etcd_keys_find(source->db->keys, key, &kv) ||
		    !etcd_record_decode(u->arena, kv.stored.data, kv.stored.len, true, records[i]))
			return err_set(err, ERR_CORRUPT, "%.200s cannot be read", records[i]->key);
	}
	return 0;
}

/* --- taking */

struct candidate {
	const struct etcd_record *record;
	struct object_id id;
};

static bool is_target(const struct target *target, const char *key, const struct object_id *id)
{
	return !target->item && (target->key ? strcmp(target->key, key) == 0
					     : selector_matches(target->selector, id));
}

/* A deletion may still be at work, so what has not changed yet may go with the root, too. */
static bool is_near(const struct candidate *root, const struct candidate *other)
{
	const struct object_id *id = &other->id;
	const size_t len = strlen(id->resource);

	if (!id->namespace_[0] && !id->group[0])
		return false;
	if (text_same(root->id.resource, "customresourcedefinitions"))
		return strncmp(root->id.name, id->resource, len) == 0 &&
		       root->id.name[len] == '.' && strcmp(root->id.name + len + 1, id->group) == 0;
	return id->namespace_[0] &&
	       text_same(id->namespace_, text_same(root->id.resource, "namespaces")
						 ? root->id.name
						 : root->id.namespace_);
}

static bool has_changed(const struct undelete *u, const struct etcd_record *before)
{
	const struct etcd_record *now = etcd_records_find(&u->now, before->key);

	return !now || now->modified != before->modified;
}

/* Makes an item, without its value, of each key that may matter.  None if no target is there. */
static void find_candidates(struct undelete *u, const struct etcd_records *keys,
			    const struct target targets[], size_t count, struct items *out)
{
	scoped(arena) struct arena *arena = arena_new();
	struct candidate *all = arena_alloc(arena, keys->count * sizeof(*all));
	const struct candidate **roots = arena_alloc(arena, count * sizeof(struct candidate *));
	size_t known = 0, found = 0;

	for (size_t i = 0; i < keys->count; i++) {
		struct candidate *one = &all[known];
		one->record = &keys->list[i];
		if (!object_id_of(arena, u->prefix, one->record->key, &one->id))
			continue;
		known++;
		for (size_t k = 0; k < count && found < count; k++)
			if (is_target(&targets[k], one->record->key, &one->id))
				roots[found++] = one;
	}
	for (size_t i = 0; found && i < known; i++) {
		bool matters = has_changed(u, all[i].record);
		for (size_t k = 0; k < found && !matters; k++)
			matters = roots[k] == &all[i] || is_near(roots[k], &all[i]);
		if (!matters)
			continue;
		struct item *item = arena_alloc(u->arena, sizeof(*item));
		item->before = *all[i].record;
		item->before.key = arena_strdup(u->arena, item->before.key);
		object_id_of(u->arena, u->prefix, item->before.key, &item->id);
		items_add(out, item);
	}
}

static int read_items(struct undelete *u, const struct source *source, const struct items *items,
		      struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct etcd_record **records =
		arena_alloc(arena, items->count * sizeof(struct etcd_record *));
	size_t count = 0;

	for (size_t i = 0; i < items->count; i++) {
		struct item *item = items->list[i];
		if (!item->before.lease && !item_is(item, "events") && !item_is(item, "leases"))
			records[count++] = &item->before;
	}
	if (fetch_values(u, source, records, count, err))
		return -1;
	for (size_t i = 0; i < items->count; i++) {
		struct item *item = items->list[i];
		item->object = stored_object_read(u->arena, item->before.value, item->before.len);
		item->uid = stored_object_meta(item->object, "uid");
	}
	return 0;
}

/*
 * Else the deletion began earlier than this source knows.  An encrypted namespace does not show its
 * deletionTimestamp: by the time that its key goes, it is empty.
 */
static bool is_intact(const struct source *source, const struct item *item)
{
	return !item ||
	       (!stored_object_is_deleting(item->object) &&
		(item->object || !holds_others(item->id.resource) || !source->by_deletion));
}

int source_take(struct undelete *u, const struct source *source, struct target targets[],
		size_t count, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(etcd_records) struct etcd_records keys = { .list = NULL };
	scoped(items) struct items items = { .list = NULL };
	bool taken = false;

	if (list_keys(u, source, arena, &keys, err))
		return -1;
	find_candidates(u, &keys, targets, count, &items);
	if (read_items(u, source, &items, err))
		return -1;
	items_link(&items, u->prefix, u->arena);
	for (size_t i = 0; i < items.count; i++) {
		struct item *item = items.list[i];
		for (size_t k = 0; k < count; k++)
			if (is_target(&targets[k], item->before.key, &item->id) &&
			    (!targets[k].tried || source->revision < targets[k].tried) &&
			    is_intact(source, item) && is_intact(source, item->namespace_) &&
			    is_intact(source, item->crd)) {
				targets[k].item = item;
				taken = item->complete = true;
			}
	}
	if (!taken)
		return 0;
	choose_dependents(&items);
	for (size_t i = 0; i < items.count; i++)
		items_add(&u->items, items.list[i]);
	tree_add(u->sources, tree_new_string(u->arena, source->description));
	return 0;
}
