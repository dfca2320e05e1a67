#include "plugin/undelete/undelete.h"

#include "service/probe.h"
#include "steps/step.h"

#include <stdlib.h>

enum { AGAIN_MS = 250 };

/* --- before: would etcd take the writes? */

/* The pages of a transaction are new ones, and are not all full. */
static int check_quota(const struct undelete *u, uint64_t bytes, struct err *err)
{
	for (size_t i = 0; i < u->found.cluster.count; i++) {
		const struct etcd_status *status = &u->found.found[i].status;
		const uint64_t quota =
			status->quota ? status->quota : etcd_quota(&u->found.cluster.members[i]);
		char size[16], limit[16];
		if (!(status->error_flags & ETCD_NO_SPACE) && status->db_size + 2 * bytes < quota)
			continue;
		size_text(status->db_size, size);
		size_text(quota, limit);
		err_set(err, ERR_UNSAFE,
			"%s: the database has no room: it has %s, of a quota of %s%s",
			u->found.nodes[i].name, size, limit,
			status->error_flags & ETCD_NO_SPACE ? ", and the alarm NOSPACE" : "");
		return err_hint(err, "make room first: kubectl etcd-backup defrag --always");
	}
	return 0;
}

int undelete_check_etcd(struct undelete *u, struct err *err)
{
	uint64_t bytes = 0;
	bool tried = false, refused = false;

	for (size_t i = 0; i < u->items.count; i++)
		bytes += item_is_written(u->items.list[i]) ? u->items.list[i]->before.len + 256 : 0;
	if (bytes && check_quota(u, bytes, err))
		return -1;
	for (size_t i = 0; i < u->items.count; i++) {
		struct item *item = u->items.list[i];
		const bool large = item->before.len > ETCD_WRITE_BYTES;
		struct etcd_write write = { item->before.key, item->before.value,
					    .len = large ? item->before.len : 0 };
		if (!item_is_written(item) || (tried && !large))
			continue;
		tried = true;
		if (!etcd_write(u->etcd, &write, 1, true, err))
			continue;
		if (!large || err->code != ERR_ETCD || err->cause)
			return err_in(err, "%s: etcd would refuse the writes", u->node->name);
		item->refusal = arena_printf(u->arena, "too large: %s", err->text);
		refused = true;
		*err = ERR_INIT;
	}
	return refused ? undelete_classify(u, err) : 0;
}

/* --- after: one list for each resource; a request for each object would take longer than all else */

static int compare_ids(const void *left, const void *right)
{
	const struct object_id *a = &(*(struct item *const *)left)->id,
			       *b = &(*(struct item *const *)right)->id;
	const int order = strcmp(a->namespace_, b->namespace_);

	return order ? order : strcmp(a->name, b->name);
}

static const char *error_with(const struct item *item, const struct tree *object)
{
	if (item->uid ? !text_same(item->uid, stored_object_meta(object, "uid"))
		      : item_is_written(item) && !item->put_at)
		return "another object has taken its name";
	return stored_object_is_deleting(object) ? "it is being deleted again" : NULL;
}

static void note_listed(struct item *group[], size_t count, const struct tree *object)
{
	const char *namespace_ = stored_object_meta(object, "namespace");
	const struct item like = { .id = { .namespace_ = namespace_ ? namespace_ : "",
					   .name = stored_object_meta(object, "name") } };
	const struct item *key = &like;
	struct item **found =
		like.id.name ? bsearch(&key, group, count, sizeof(struct item *), compare_ids)
			     : NULL;

	if (found)
		(*found)->error = error_with(*found, object);
}

static const char *path_of(struct arena *arena, const struct item *item, const char *namespace_)
{
	return arena_printf(arena, "%s%s%s/%s", item->api, *namespace_ ? "/namespaces/" : "",
			    namespace_, item->id.resource);
}

static const struct kube_request only_metadata = {
	.accept =
		"application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"
};

/* `group`: items of one resource, sorted by compare_ids(). */
static int list_group(struct undelete *u, struct item *group[], size_t count, struct err *err)
{
	const char *namespace_ = text_same(group[0]->id.namespace_, group[count - 1]->id.namespace_)
					 ? group[0]->id.namespace_
					 : "";

	for (const char *next = ""; next;) {
		scoped(arena) struct arena *arena = arena_new();
		const char *path = arena_printf(arena, "%s?limit=500&continue=%s",
						path_of(arena, group[0], namespace_), next);
		const struct tree *list = kube_send(u->api, arena, path, &only_metadata,
						    deadline_in(UNDELETE_ASK_MS), err);
		if (!list)
			return -1;
		for (const struct tree *at = tree_first(list, "items"); at; at = at->next)
			note_listed(group, count, at);
		next = stored_object_meta(list, "continue");
		next = next && *next ? arena_strdup(u->arena, next) : NULL;
	}
	return 0;
}

/* A key may have the name of a retired one.  Then the object breaks every list of its resource. */
static int remove_unreadable(struct undelete *u, struct item *item, struct err *err)
{
	const char *path = arena_printf(
		u->arena, "%s/%s", path_of(u->arena, item, item->id.namespace_), item->id.name);
	/* an encrypted object counts as back only if it has the very bytes that it had before */
	struct etcd_write removal = { item->before.key, .expected = item_is_back(item)
									    ? item->now->modified
									    : item->put_at };
	scoped(http_answer) struct http_answer answer = { 0 };
	struct err ignored = ERR_INIT;

	if (!u->run || !removal.expected ||
	    !stored_object_is_encrypted(item->before.value, item->before.len) ||
	    kube_do(u->api, path, NULL, deadline_in(UNDELETE_ASK_MS), &answer, &ignored))
		return 0;
	/* by the status, not the cause: a wrong key may also give bytes that fail to be decoded */
	if (answer.status == 500) {
		if (etcd_write(u->etcd, &removal, 1, false, err))
			return err_in(err, "removing %s, which cannot be decrypted",
				      item->before.key);
		if (!removal.revision)
			return 0;
		item->undecryptable = true;
		item->error = "the API server cannot decrypt it, so it was removed again";
	}
	return 0;
}

static int check_group(struct undelete *u, struct item *group[], size_t count, struct err *err)
{
	struct err why = ERR_INIT;

	qsort(group, count, sizeof(struct item *), compare_ids);
	for (size_t i = 0; i < count; i++)
		group[i]->error = "it is not there";
	const bool listed = !list_group(u, group, count, &why);
	if (err_is_final(&why)) {
		*err = why;
		return -1;
	}
	for (size_t i = 0; i < count; i++) {
		if (!listed)
			group[i]->error = arena_strdup(u->arena, why.text);
		if (group[i]->error && remove_unreadable(u, group[i], err))
			return -1;
	}
	return 0;
}

/* *hopeful: one is missing that may still come, as the objects of a CRD that is new. */
static int check_all(struct undelete *u, bool *hopeful, struct err *err)
{
	scoped(items) struct items all = { .list = NULL };

	*hopeful = false;
	for (size_t i = 0; i < u->items.count; i++) {
		struct item *item = u->items.list[i];
		if (((u->run && item_is_written(item)) || item_is_back(item)) && item->api &&
		    !item->undecryptable)
			items_add(&all, item);
	}
	for (size_t first = 0, end = 0; first < all.count; first = end) {
		const struct item *one = all.list[first];
		while (end < all.count && text_same(all.list[end]->api, one->api) &&
		       text_same(all.list[end]->id.resource, one->id.resource))
			end++;
		if (check_group(u, all.list + first, end - first, err))
			return -1;
	}
	for (size_t i = 0; i < all.count; i++)
		*hopeful |= all.list[i]->error && !all.list[i]->undecryptable;
	return 0;
}

int undelete_check(struct undelete *u, uint64_t patience_ms, struct err *err)
{
	const uint64_t deadline = deadline_in(patience_ms);

	for (bool hopeful;;) {
		if (check_all(u, &hopeful, err))
			return -1;
		if (!hopeful || now_ms() >= deadline)
			return 0;
		if (probe_pause(u->node, AGAIN_MS, err))
			return -1;
	}
}
