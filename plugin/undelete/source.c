/*
 * All objects of one deletion are read at one revision.  Their last values would be wrong: pods go
 * first, and controllers write that down, so an unfinished Job is stored as failed before it goes.
 */
#include "plugin/undelete/undelete.h"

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

static int fetch_values(struct undelete *u, const struct source *source,
			struct etcd_record *const records[], size_t count, struct err *err)
{
	if (!source->db)
		return etcd_records_fetch(u->etcd, records, count, source->revision, u->arena, err);
	for (size_t i = 0; i < count; i++) {
		struct etcd_kv kv;
		if (!etcd_keys_find(source->db->keys, bolt_text(records[i]->key), &kv) ||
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

/*
 * The candidate that the target stands for.  Of a release's Secrets that is the one written last.
 */
static const struct candidate *find_root(const struct target *target, const struct candidate all[],
					 size_t count)
{
	const struct candidate *root = NULL;

	for (size_t i = 0; i < count && !target->item; i++)
		if ((target->key ? strcmp(target->key, all[i].record->key) == 0
				 : selector_matches(target->selector, &all[i].id)) &&
		    (!root || all[i].record->modified > root->record->modified))
			root = &all[i];
	return root;
}

/*
 * Makes an item, without its value, of each key that may matter, and sets the key of each target's
 * item in root_keys.  It makes none if no target is there.
 */
static void find_candidates(struct undelete *u, const struct etcd_records *keys,
			    const struct target targets[], size_t count, const char *root_keys[],
			    struct items *out)
{
	scoped(arena) struct arena *arena = arena_new();
	struct candidate *all = arena_alloc(arena, keys->count * sizeof(*all));
	const struct candidate **roots = arena_alloc(arena, count * sizeof(struct candidate *));
	size_t known = 0, found = 0;

	for (size_t i = 0; i < keys->count; i++) {
		all[known].record = &keys->list[i];
		known += object_id_of(arena, u->prefix, keys->list[i].key, &all[known].id);
	}
	for (size_t k = 0; k < count; k++)
		if ((roots[found] = find_root(&targets[k], all, known)))
			root_keys[k] = roots[found++]->record->key;
	for (size_t i = 0; found && i < known; i++) {
		const struct etcd_record *now = etcd_records_find(&u->now, all[i].record->key);
		bool matters = !now || now->modified != all[i].record->modified;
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
	scoped(items) struct items read = { .list = NULL };
	struct etcd_record **records =
		arena_alloc(arena, items->count * sizeof(struct etcd_record *));
	const struct tree **objects = arena_alloc(arena, items->count * sizeof(struct tree *));

	for (size_t i = 0; i < items->count; i++) {
		struct item *item = items->list[i];
		item->revision = source->revision;
		if (item->before.lease || item_is(item, "events") || item_is(item, "leases"))
			continue;
		records[read.count] = &item->before;
		items_add(&read, item);
	}
	if (fetch_values(u, source, records, read.count, err))
		return -1;
	for (size_t i = 0; source->live && i < read.count; i++)
		records[i]->value =
			stored_object_undeleted(u->arena, records[i]->value, &records[i]->len);
	if (undelete_decode(u, records, read.count, source->db ? 0 : source->revision, u->arena,
			    objects, err))
		return -1;
	for (size_t i = 0; i < read.count; i++) {
		read.list[i]->object = objects[i];
		read.list[i]->uid = stored_object_meta(objects[i], "uid");
	}
	return 0;
}

/*
 * The item, its namespace or its CRD, if the deletion of that had begun in this source; else NULL.
 */
static const struct item *find_leaving(const struct item *item)
{
	const struct item *all[] = { item->namespace_, item->crd, item };

	for (size_t i = 0; i < 3; i++)
		if (all[i] && object_is_leaving(&all[i]->id, all[i]->object))
			return all[i];
	return NULL;
}

/*
 * An opaque namespace does not show its deletionTimestamp: by the time its key goes, it is empty.
 */
static bool may_be_emptied(const struct source *source, const struct item *item)
{
	const struct item *all[] = { item->namespace_, item->crd, item };

	for (size_t i = 0; i < 3 && source->by_deletion; i++)
		if (all[i] && item_is_opaque(all[i]) && object_id_holds_others(&all[i]->id))
			return true;
	return false;
}

/* Gives the target its item, or else tells it which earlier revision may do. */
static void take_target(struct undelete *u, const struct source *source, struct target *target,
			struct item *item)
{
	const bool release = target->selector && target->selector->release;
	const struct item *leaving = find_leaving(item);

	/* the last write of `helm uninstall` is the mark, even if we cannot read it */
	if (!leaving && release && item_is_opaque(item) && source->by_deletion && !target->along &&
	    target->deleted && !target->tried)
		leaving = item;
	if (leaving)
		target->earlier = leaving->before.modified;
	if (leaving || may_be_emptied(source, item) ||
	    (target->tried && !source->live && source->revision >= target->tried))
		return;
	target->item = item;
	/* the history could not see its owner: it comes only with that, as any other dependent */
	if (!target->selector && !target->along && item_is_encrypted(item) && item->owner_count)
		return;
	item->requested = true;
	item->before_incident = u->settings->incident;
	item->whole_release =
		release || (item->object && object_id_release(u->arena, &item->id) &&
			    !text_same(object_label(item->object, "status"), "superseded"));
}

static void note_same_incident(const struct undelete *u, const struct items *items,
			       const struct target *target)
{
	const uint64_t incident = incident_at(&u->deletions, target->deleted);

	for (size_t i = 0; incident && i < u->deletions.count; i++) {
		const struct deletion *one = &u->deletions.list[i];
		struct item *item = one->incident == incident && one->revision > target->deleted
					    ? items_find(items, one->key)
					    : NULL;
		if (item)
			item->same_incident = true;
	}
}

/* The first deletion of the item after its source; NULL: none is known. */
static const struct deletion *find_deletion(const struct deletion_list *all,
					    const struct item *item)
{
	for (const struct deletion *one = all->list; one < all->list + all->count; one++)
		if (one->revision > item->revision && strcmp(one->key, item->before.key) == 0)
			return one;
	return NULL;
}

/*
 * Helm's annotations cannot be read in an encrypted object from a backup.  Only the time of its
 * deletion ties it to the release: the same incident, or between Helm's mark and its last deletion,
 * which hooks can delay.  If that time is not known either, the user has to decide.
 */
static void request_encrypted(const struct undelete *u, const struct source *source,
			      const struct items *items, const struct target *release)
{
	const uint64_t incident = incident_at(&u->deletions, release->deleted);

	for (size_t i = 0; i < items->count; i++) {
		struct item *item = items->list[i];
		if (item->requested || !item_is_opaque(item) ||
		    !text_same(item->id.namespace_, release->item->id.namespace_) ||
		    object_id_release(u->arena, &item->id))
			continue;
		const struct deletion *one = incident ? find_deletion(&u->deletions, item) : NULL;
		const bool is_later = one && one->revision > release->deleted;
		if (one && (one->incident == incident || (source->by_deletion && !is_later)))
			item->requested = item->chosen = true;
		else if (!is_later && !etcd_records_find(&u->now, item->before.key))
			item->requested = item->chosen = item->in_doubt = true;
	}
}

int source_take(struct undelete *u, const struct source *source, struct target targets[],
		size_t count, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(etcd_records) struct etcd_records keys = { .list = NULL };
	scoped(items) struct items items = { .list = NULL };
	const char **root_keys = arena_alloc(arena, count * sizeof(char *));
	struct listing listing = { arena, &keys };
	bool taken = false;

	if (source->db ? etcd_keys_each(source->db->keys, add_stored_key, &listing, err)
		       : etcd_records_list(u->etcd, u->prefix, source->revision, arena, &keys, err))
		return -1;
	find_candidates(u, &keys, targets, count, root_keys, &items);
	if (read_items(u, source, &items, err))
		return -1;
	items_link(&items, u->prefix, u->arena);
	for (size_t k = 0; k < count; k++) {
		if (root_keys[k])
			take_target(u, source, &targets[k], items_find(&items, root_keys[k]));
		if (!root_keys[k] || !targets[k].item)
			continue;
		if (!taken && source->by_deletion)
			note_same_incident(u, &items, &targets[k]);
		taken = true;
	}
	if (!taken)
		return 0;
	items_choose(&items);
	for (size_t k = 0; k < count; k++)
		if (root_keys[k] && targets[k].item && targets[k].item->whole_release)
			request_encrypted(u, source, &items, &targets[k]);
	for (size_t i = 0; i < items.count; i++)
		items_add(&u->items, items.list[i]);
	tree_add(u->sources, tree_new_string(u->arena, source->description));
	return 0;
}
