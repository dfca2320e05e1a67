#include "workloads/objects.h"

#include <stdlib.h>

enum { OWNERS_MAX = 64 };

static const struct object no_object;

struct objects objects_new(const char *prefix)
{
	return (struct objects){ .arena = arena_new(),
				 .prefix = prefix,
				 .by_key.value_size = sizeof(struct object),
				 .by_uid.value_size = sizeof(uint64_t) };
}

void objects_scoped(struct objects *all)
{
	key_table_release(&all->by_key);
	key_table_release(&all->by_uid);
	arena_wipe(all->arena);
	*all = (struct objects){ .arena = NULL };
}

void objects_set(struct objects *all, enum object_side side, struct bolt_slice key,
		 struct bolt_slice value)
{
	const size_t skip = strlen(all->prefix);

	if (!etcd_key_below(key, all->prefix) || key.data[skip] != '/')
		return;
	key = (struct bolt_slice){ key.data + skip, key.len - skip };
	if (!etcd_key_below(key, "/events/"))
		((struct object *)key_table_add(&all->by_key, key))->values[side] = value;
}

struct reading {
	struct objects *all;
	enum object_side side;
};

static int read_key(void *arg, const struct etcd_kv *kv, struct err *err)
{
	const struct reading *reading = arg;
	struct bolt_slice value;

	if (!etcd_kv_value(kv, &value))
		return err_set(err, ERR_CORRUPT, "a database changed while being read");
	objects_set(reading->all, reading->side, kv->key, value);
	return 0;
}

int objects_read(struct objects *all, struct etcd_db *target, struct etcd_db *present,
		 struct err *err)
{
	for (enum object_side side = SIDE_TARGET; side <= SIDE_PRESENT; side++) {
		struct etcd_db *db = side == SIDE_TARGET ? target : present;
		if (etcd_db_keys_at(db, db->revision, err) ||
		    etcd_keys_each(db->keys, read_key, &(struct reading){ all, side }, err))
			return -1;
	}
	return 0;
}

static int compare_keys(const void *left, const void *right)
{
	const struct object *const *a = left, *const *b = right;

	return bolt_compare((*a)->key, (*b)->key);
}

static void index_uid(struct objects *all, const struct object *object, enum object_side side)
{
	const struct bolt_slice uid = object_text(object, side, PATH_UID);

	if (uid.len)
		*(const struct object **)key_table_add(&all->by_uid, uid) = object;
}

void objects_compare(struct objects *all)
{
	char resource[OBJECT_RESOURCE_TEXT];
	struct bolt_slice key;

	all->list = arena_alloc(all->arena, (all->by_key.count + 1) * sizeof(struct object *));
	for (size_t i = 0; i < all->by_key.size; i++) {
		struct object *object = key_table_at(&all->by_key, i, &key);
		if (!object)
			continue;
		object->key = key;
		object->values[SIDE_RESULT] = object->values[SIDE_TARGET];
		index_uid(all, object, SIDE_TARGET);
		if (!bolt_compare(object->values[SIDE_TARGET], object->values[SIDE_PRESENT]) &&
		    !etcd_key_below(key, "/persistentvolumes/"))
			continue;
		index_uid(all, object, SIDE_PRESENT);
		const struct object_name name = object_name(object);
		object_resource_text(&name, resource);
		object->resource = arena_strdup(all->arena, resource);
		if (*resource)
			all->list[all->count++] = object;
	}
	qsort(all->list, all->count, sizeof(struct object *), compare_keys);
}

const struct object *objects_find(const struct objects *all, const char *resource,
				  struct bolt_slice namespace_, struct bolt_slice name)
{
	if (!name.len)
		return &no_object;
	scoped(mem) char *key =
		mem_printf("/%s/%.*s%s%.*s", resource, (int)namespace_.len,
			   namespace_.len ? (const char *)namespace_.data : "",
			   namespace_.len ? "/" : "", (int)name.len, (const char *)name.data);
	const struct object *found = key_table_find(&all->by_key, bolt_text(key));
	return found ? found : &no_object;
}

const struct object *objects_namespace(const struct objects *all, const struct object *object)
{
	return objects_find(all, "namespaces", bolt_text(""), object_name(object).namespace_);
}

static const struct object *find_uid(const struct objects *all, struct bolt_slice uid)
{
	const struct object *const *found = uid.len ? key_table_find(&all->by_uid, uid) : NULL;

	return found ? *found : &no_object;
}

const struct object *objects_owner(const struct objects *all, const struct object *object,
				   enum object_side side)
{
	return find_uid(all, object_text(object, side, "metadata.ownerReferences.uid"));
}

static bool is_alive_as(const struct object *object, enum object_side side, struct bolt_slice uid)
{
	const struct bolt_slice own = object_text(object, side, PATH_UID);

	return object_life(object, side) == OBJECT_ALIVE && (!own.len || !bolt_compare(own, uid));
}

/* `budget` is how many owners may still be followed, because owners can form a cycle. */
static bool are_owners_gone(const struct objects *all, struct bolt_slice value,
			    enum object_side side, int *budget)
{
	bool has_owner = false;

	for (struct stored_field in = stored_field_at(value, "metadata"), field;
	     stored_field_next(&in, &field);) {
		if (!bolt_is(field.name, "ownerReferences"))
			continue;
		const struct bolt_slice uid = stored_field_get(field, "uid").bytes;
		const struct object *owner = find_uid(all, uid);
		if (owner == &no_object || --*budget < 0 ||
		    (is_alive_as(owner, side, uid) &&
		     !are_owners_gone(all, owner->values[side], side, budget)))
			return false;
		has_owner = true;
	}
	return has_owner;
}

bool objects_owners_are_gone(const struct objects *all, struct bolt_slice value,
			     enum object_side side)
{
	return are_owners_gone(all, value, side, &(int){ OWNERS_MAX });
}

bool objects_claim_is_gone(const struct objects *all, struct bolt_slice volume,
			   enum object_side side)
{
	const struct stored_field reference = stored_field_at(volume, "spec.claimRef");
	const struct bolt_slice uid = stored_field_get(reference, "uid").bytes;
	const struct object *claim = objects_find(all, "persistentvolumeclaims",
						  stored_field_get(reference, "namespace").bytes,
						  stored_field_get(reference, "name").bytes);

	return uid.len && (!is_alive_as(claim, side, uid) ||
			   object_life(objects_namespace(all, claim), side) == OBJECT_DELETING ||
			   objects_owners_are_gone(all, claim->values[side], side));
}

enum object_life object_life(const struct object *object, enum object_side side)
{
	if (!object->values[side].len)
		return OBJECT_ABSENT;
	return object_text(object, side, "metadata.deletionTimestamp").len ? OBJECT_DELETING
									   : OBJECT_ALIVE;
}

struct object_name object_name(const struct object *object)
{
	struct object_name name;

	object_name_of("", object->key, &name);
	return name;
}

bool object_is_unreadable(const struct object *object)
{
	for (enum object_side side = SIDE_TARGET; side <= SIDE_PRESENT; side++)
		if (object->values[side].len && !object_text(object, side, "metadata").len)
			return true;
	return false;
}

bool object_has_ended(const struct object *object, enum object_side side)
{
	for (struct stored_field in = stored_field_at(object->values[side], "status"), field;
	     stored_field_next(&in, &field);) {
		if (bolt_is(field.name, "phase"))
			return bolt_is(field.bytes, "Succeeded") || bolt_is(field.bytes, "Failed");
		if (!bolt_is(field.name, "conditions"))
			continue;
		const struct bolt_slice type = stored_field_get(field, "type").bytes;
		if ((bolt_is(type, "Complete") || bolt_is(type, "Failed")) &&
		    bolt_is(stored_field_get(field, "status").bytes, "True"))
			return true;
	}
	return false;
}

bool object_is_workload(const struct object *object)
{
	return etcd_key_below(object->key, "/deployments/") ||
	       etcd_key_below(object->key, "/statefulsets/") ||
	       etcd_key_below(object->key, "/daemonsets/");
}
