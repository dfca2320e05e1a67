#include "plugin/undelete/revert.h"

#include "kube/object_diff.h"
#include "kube/stored_object.h"

static void take_fields(struct arena *arena, struct tree *into, const struct tree *from,
			const char *keys)
{
	for (const struct tree *at = from ? from->first : NULL; at; at = at->next)
		if (at->key && text_among(at->key, keys))
			tree_set_shared(arena, into, at->key, at);
}

/*
 * An owner that was taken off may be gone by now, and the garbage collector would delete the
 * object.
 */
static const struct tree *owners_in_both(struct arena *arena, const struct tree *before,
					 const struct tree *now)
{
	struct tree *both = tree_list(arena);

	for (const struct tree *at = tree_first(before, "ownerReferences"); at; at = at->next)
		if (tree_find(tree_get(now, "ownerReferences"), "uid", tree_string(at, "uid")))
			tree_set_shared(arena, both, NULL, at);
	return both->first ? both : NULL;
}

static struct tree *merge_metadata(struct arena *arena, const struct reversion *r,
				   const struct tree *now)
{
	const struct tree *before = tree_get(r->before.object, "metadata");
	struct tree *metadata = tree_map(arena);

	take_fields(arena, metadata, now, " name generateName namespace uid resourceVersion ");
	take_fields(arena, metadata, before, " labels annotations ");
	take_fields(arena, metadata, r->recreated ? now : before, " finalizers ");
	tree_set_shared(arena, metadata, "ownerReferences",
			owners_in_both(arena, r->recreated ? now : before, now));
	return metadata;
}

/* A Service's address cannot be changed, and its clients know the new one by now. */
static struct tree *merge_service(struct arena *arena, const struct tree *before,
				  const struct tree *now)
{
	static const char assigned[] = " clusterIP clusterIPs healthCheckNodePort ";
	struct tree *spec = tree_without(arena, before, assigned);

	take_fields(arena, spec, now, assigned);
	return spec;
}

struct tree *revert_merge(struct arena *arena, const struct reversion *r, const struct tree *now)
{
	const bool new_service = r->recreated && text_same(r->resource, "services");
	struct tree *update = tree_without(arena, r->before.object,
					   new_service ? " apiVersion kind metadata status spec "
						       : " apiVersion kind metadata status ");

	take_fields(arena, update, now, " apiVersion kind status ");
	tree_set(arena, update, "metadata", merge_metadata(arena, r, tree_get(now, "metadata")));
	if (new_service)
		tree_set(arena, update, "spec",
			 merge_service(arena, tree_get(r->before.object, "spec"),
				       tree_get(now, "spec")));
	return update;
}

static int refuse(const char *why, const char *hint, struct err *err)
{
	err_set(err, ERR_UNSAFE, "%s", why);
	return err_hint(err, "%s", hint);
}

static const char *volume_of(const struct tree *pvc)
{
	return tree_text(tree_at(pvc, "spec", "volumeName", NULL));
}

bool revert_changes_volume(const struct reversion *r, const struct tree *before)
{
	return r->now.object && before && text_same(r->resource, "persistentvolumeclaims") &&
	       !text_same(volume_of(r->now.object), volume_of(before));
}

/* A volume with the policy Delete is erased as soon as it names a PVC that does not exist. */
static bool may_erase_volume(const struct reversion *r, const struct tree *before)
{
	const struct tree *spec = tree_get(before, "spec"), *now = r->now.object;
	const char *claim = tree_text(tree_at(spec, "claimRef", "uid", NULL));

	return now && claim && text_same(r->resource, "persistentvolumes") &&
	       text_same(tree_string(spec, "persistentVolumeReclaimPolicy"), "Delete") &&
	       !(text_same(tree_text(tree_at(now, "status", "phase", NULL)), "Bound") &&
		 text_same(tree_text(tree_at(now, "spec", "claimRef", "uid", NULL)), claim));
}

int revert_decide(struct arena *arena, struct reversion *r, struct err *err)
{
	const struct tree *now = r->now.object, *before = r->before.object;
	const struct tree *stored =
		before ? before
		       : stored_object_read(arena, r->before.record.value, r->before.record.len);

	/* without its finalizers it would be gone at once */
	if (stored_object_is_deleting(now))
		return refuse("it is being deleted",
			      arena_printf(arena, "to cancel that: kubectl etcd-backup undelete %s",
					   r->arguments),
			      err);
	if (stored_object_is_deleting(stored))
		return refuse("it was being deleted at that point", "give an earlier --at", err);
	if (!before && r->key_retired)
		return refuse(
			"that version is encrypted with a key that an API server does not have",
			"add the old key to the --encryption-provider-config of every API server",
			err);
	if (revert_changes_volume(r, stored))
		return refuse(
			"it was not bound to this volume then, and a PVC cannot change its volume",
			"see \"A recreated PVC\" in docs/revert.md", err);
	if (may_erase_volume(r, stored))
		return refuse("that version has the reclaim policy Delete, and a PVC that the "
			      "volume is not bound to now: its data would be erased",
			      "to bring that PVC back: kubectl etcd-backup undelete pvc/NAME -n "
			      "NAMESPACE",
			      err);
	/* a controller would act on the old bytes, and write its status into them */
	if (now && !before && !text_among(r->resource, " secrets configmaps "))
		return refuse("etcd has forgotten that version, and the API server cannot be given "
			      "its bytes",
			      "print it with kubectl etcd-backup extract and the same --at and "
			      "--from, and apply that",
			      err);
	r->method = !now ? REVERT_OVERWRITE : !before ? REVERT_DECRYPT : REVERT_UPDATE;
	if (r->method != REVERT_UPDATE ||
	    !object_same_content(arena, now, revert_merge(arena, r, now)))
		return 0;
	r->method = REVERT_NOTHING;
	if (r->recreated || object_same_content(arena, now, before))
		return 0;
	return refuse("it has only lost an owner, which may be gone: with that reference it would "
		      "be deleted",
		      "if the owner exists, add the reference with kubectl edit", err);
}
