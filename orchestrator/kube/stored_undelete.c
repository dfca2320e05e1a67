/* Field numbers are those of runtime.Unknown, meta.v1.ObjectMeta and core.v1.Namespace. */
#include "kube/stored_object.h"

#include "base/json.h"
#include "etcd/proto.h"

enum { MAGIC = 4, RAW = 2, METADATA = 1, STATUS = 3, PHASE = 1 };
enum { DELETION_TIMESTAMP = 9, GRACE_PERIOD = 10, FINALIZERS = 14 };

/* The API server adds these for the sake of the deletion. */
static bool is_deletion_finalizer(const char *name)
{
	return name && text_among(name, " foregroundDeletion orphan "
					"customresourcecleanup.apiextensions.k8s.io ");
}

enum level { ENVELOPE, OBJECT, OBJECT_META };

/* Copies a message without the marks of its deletion.  False: it is malformed. */
static bool copy_message(const void *data, size_t len, enum level level, bool is_namespace,
			 struct buf *out)
{
	struct proto p = proto_of(data, len);
	struct proto_field f;
	char text[64];

	for (const uint8_t *from = p.at; proto_next(&p, &f); from = p.at) {
		scoped(buf) struct buf inner = BUF_SECRET(out->max);
		proto_text(&f, text, sizeof(text));
		if (level == OBJECT_META &&
		    (f.number == DELETION_TIMESTAMP || f.number == GRACE_PERIOD ||
		     (f.number == FINALIZERS && is_deletion_finalizer(text))))
			continue;
		if (level == OBJECT && is_namespace && f.number == STATUS) {
			proto_add_bytes(&inner, PHASE, "Active", strlen("Active"));
		} else if (level != OBJECT_META && f.number == (level == OBJECT ? METADATA : RAW)) {
			if (!copy_message(f.data, f.len, level + 1, is_namespace, &inner))
				return false;
		} else {
			buf_add(out, from, (size_t)(p.at - from));
			continue;
		}
		proto_add_bytes(out, f.number, buf_str(&inner), inner.len);
	}
	return !p.bad;
}

/* Copies a part of a JSON object likewise.  The copy shares its leaves with the original. */
static struct tree *copy_tree(struct arena *arena, const struct tree *tree, bool is_crd)
{
	struct tree *copy = tree->kind == TREE_MAP ? tree_map(arena) : tree_list(arena);

	for (const struct tree *at = tree->first; at; at = at->next) {
		const bool inner = !tree->key ? text_same(at->key, "metadata") ||
							(is_crd && text_same(at->key, "status"))
					      : text_same(at->key, "finalizers") ||
							text_same(at->key, "conditions");
		if (text_same(tree->key, "metadata")
			    ? text_among(at->key, " deletionTimestamp deletionGracePeriodSeconds ")
			    : tree->kind == TREE_LIST &&
				      (is_deletion_finalizer(tree_text(at)) ||
				       text_same(tree_string(at, "type"), "Terminating")))
			continue;
		tree_set_shared(arena, copy, at->key,
				inner && at->first ? copy_tree(arena, at, is_crd) : at);
	}
	return copy;
}

const char *stored_object_undeleted(struct arena *arena, const char *value, size_t *len)
{
	scoped(buf) struct buf out = BUF_SECRET(2 * KUBE_STORED_MAX);
	const struct tree *object = stored_object_read(arena, value, *len);
	const char *kind = tree_string(object, "kind");

	if (!stored_object_is_deleting(object))
		return value;
	if (value[0] == '{') {
		if (json_write(
			    copy_tree(arena, object, text_same(kind, "CustomResourceDefinition")),
			    true, &out, NO_ERR))
			return value;
	} else if (buf_add(&out, value, MAGIC) ||
		   !copy_message(value + MAGIC, *len - MAGIC, ENVELOPE,
				 text_same(kind, "Namespace"), &out)) {
		return value;
	}
	*len = out.len;
	return memcpy(arena_alloc(arena, out.len + 1), out.data, out.len);
}
