/*
 * objects: Kubernetes' objects side by side: as in the data that is restored, as they are now, and
 * as they will be.  Values are borrowed from the databases.  Memory: about 200 bytes for each key.
 */
#pragma once

#include "kube/stored_object.h"
#include "wal/key_table.h"

/* The result equals the target, unless keep_running() changes it. */
enum object_side { SIDE_TARGET, SIDE_PRESENT, SIDE_RESULT, SIDES };

struct object {
	struct bolt_slice values[SIDES]; /* empty: that side lacks it */
	struct bolt_slice key;           /* without the prefix: "/pods/shop/web-1" */
	/* The rest is set only for the objects in objects.list. */
	const char *resource; /* "pods", "widgets.example.com" */
	const char *doubt;    /* what keep_running() could not decide; NULL: nothing */
};

struct objects {
	struct arena *arena;
	const char *prefix; /* "/registry"; borrowed */
	struct key_table by_key, by_uid;
	/* Those whose target and present differ, and all PersistentVolumes, sorted by key. */
	struct object **list;
	size_t count;
};

struct objects objects_new(const char *prefix);
void objects_scoped(struct objects *all);

/* Sets one side of a whole key.  Events, and keys outside the prefix, are left out. */
void objects_set(struct objects *all, enum object_side side, struct bolt_slice key,
		 struct bolt_slice value);

/* Sets the target and the present from two databases.  -1: CORRUPT, FILE. */
int objects_read(struct objects *all, struct etcd_db *target, struct etcd_db *present,
		 struct err *err);

/* Makes the list.  Call it once, after the functions above and before those below. */
void objects_compare(struct objects *all);

/*
 * Finds an object by the parts of its key; `namespace_` may be empty.  These three never return
 * NULL, but an object that all sides lack.
 */
const struct object *objects_find(const struct objects *all, const char *resource,
				  struct bolt_slice namespace_, struct bolt_slice name);
const struct object *objects_namespace(const struct objects *all, const struct object *object);
/* The first owner that the object names on that side. */
const struct object *objects_owner(const struct objects *all, const struct object *object,
				   enum object_side side);

/*
 * Whether all owners that the value names are gone on that side, being deleted, or about to go with
 * their own owners.  False if it names none, or one that no side has in a readable form.
 */
bool objects_owners_are_gone(const struct objects *all, struct bolt_slice value,
			     enum object_side side);

/*
 * Whether the claim to which that value of a PersistentVolume is bound is gone on that side, or
 * about to go.  False if it is not bound, or the claim cannot be read.
 */
bool objects_claim_is_gone(const struct objects *all, struct bolt_slice volume,
			   enum object_side side);

enum object_life { OBJECT_ABSENT, OBJECT_DELETING, OBJECT_ALIVE };
/* A value that cannot be read counts as alive. */
enum object_life object_life(const struct object *object, enum object_side side);

struct object_name object_name(const struct object *object);
bool object_is_unreadable(const struct object *object);
/* Whether a Pod or a Job has succeeded or failed. */
bool object_has_ended(const struct object *object, enum object_side side);
bool object_is_workload(const struct object *object); /* Deployment, StatefulSet or DaemonSet */

static inline struct bolt_slice object_text(const struct object *object, enum object_side side,
					    const char *path)
{
	return stored_field_at(object->values[side], path).bytes;
}

static inline uint64_t object_number(const struct object *object, enum object_side side,
				     const char *path)
{
	return stored_field_number(stored_field_at(object->values[side], path));
}

/* Whether the text or message at that path is not as in the present. */
static inline bool object_differs(const struct object *object, enum object_side side,
				  const char *path)
{
	return bolt_compare(object_text(object, side, path),
			    object_text(object, SIDE_PRESENT, path));
}

/* Whether that side has another Pod under the key than the present, or the same on no Node yet. */
static inline bool object_is_other(const struct object *object, enum object_side side)
{
	return object_differs(object, side, "metadata.uid") ||
	       object_differs(object, side, "spec.nodeName");
}

#define PATH_UID "metadata.uid"
#define PATH_OWNER_KIND "metadata.ownerReferences.kind"
#define PATH_RECLAIM_POLICY "spec.persistentVolumeReclaimPolicy"
