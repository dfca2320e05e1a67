#include "plugin/undelete/undelete.h"

#include "kube/object_api.h"
#include "service/probe.h"
#include "steps/step.h"

#include <stdlib.h>

enum { AGAIN_MS = 250 };

/* --- before: would etcd take the writes? */

/* The pages of a transaction are new ones, and are not all full. */
static int check_quota(const struct undelete *u, uint64_t bytes, struct err *err)
{
	for (size_t i = 0; i < u->found.cluster.count; i++) {
		const struct etcd_status *status = &u->found.hosts[i].status;
		const uint64_t quota =
			status->quota ? status->quota : etcd_quota(&u->found.cluster.members[i]);

		if (!(status->error_flags & ETCD_NO_SPACE) && status->db_size + 2 * bytes < quota)
			continue;
		err_set(err, ERR_UNSAFE,
			"%s: the database has no room: it has %s, of a quota of %s%s",
			u->found.hosts[i].node.name, SIZE_TEXT(status->db_size), SIZE_TEXT(quota),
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

/*
 * --- after: one list for each resource; a request for each object would take longer than all else
 */

static int compare_ids(const void *left, const void *right)
{
	const struct object_id *a = &(*(struct item *const *)left)->id,
			       *b = &(*(struct item *const *)right)->id;
	const int order = strcmp(a->namespace_, b->namespace_);

	return order ? order : strcmp(a->name, b->name);
}

/* The revision at which we or an earlier run have put these very bytes; 0: nobody has. */
static uint64_t written_at(const struct item *item)
{
	if (!item_is_back(item))
		return item->verdict == VERDICT_PUT ? item->put_at : 0;
	if (!item->now->value || bolt_compare(record_value(item->now), record_value(&item->before)))
		return 0;
	return item->now->modified;
}

static const char *error_with(struct item *item, const struct tree *object)
{
	if (item->uid ? !text_same(item->uid, stored_object_meta(object, "uid"))
		      : item_is_written(item) && !item->put_at)
		return "another object has taken its name";
	const char *version = stored_object_meta(object, "resourceVersion");
	uint64_t revision;
	item->was_leaving = item_is_opaque(item) && object_is_leaving(&item->id, object) &&
			    version && !parse_uint(version, UINT64_MAX, &revision) &&
			    revision == written_at(item);
	return item->was_leaving || stored_object_is_deleting(object) ? "it is being deleted again"
								      : NULL;
}

/* Items of one resource, sorted by compare_ids(). */
struct group {
	struct item **list;
	size_t count;
};

static void note_listed(void *arg, const struct tree *object)
{
	const struct group *group = arg;
	const char *namespace_ = stored_object_meta(object, "namespace");
	const struct item like = { .id = { .namespace_ = namespace_ ? namespace_ : "",
					   .name = stored_object_meta(object, "name") } };
	const struct item *key = &like;
	struct item **found = like.id.name ? bsearch(&key, group->list, group->count,
						     sizeof(struct item *), compare_ids)
					   : NULL;

	if (!found)
		return;
	(*found)->was_read = true;
	(*found)->error = error_with(*found, object);
}

/* The messages are those of k8s.io/apiserver, pkg/storage/value/encrypt, and of Go's AES-GCM. */
bool api_cannot_decrypt(long status, const char *body)
{
	static const char *const proofs[] = {
		"invalid padding on input",      "invalid PKCS7 data",
		"message authentication failed", "output array was not large enough for encryption",
		"no matching key was found",     "no matching prefix found"
	};

	for (size_t i = 0; status == 500 && i < LENGTH(proofs); i++)
		if (strstr(body, proofs[i]))
			return true;
	return false;
}

bool unread_value_must_go(bool is_ours, long status, const char *body, bool is_last_try)
{
	if (status == 200)
		return false;
	if (!is_ours)
		return api_cannot_decrypt(status, body);
	return status == 500 || is_last_try;
}

/* A value that the API server cannot read breaks every list and watch of its resource. */
static bool is_unreadable(struct undelete *u, struct item *item, bool is_last_try)
{
	const char *path = arena_printf(u->arena, "%s%s%s/%s/%s", item->api,
					*item->id.namespace_ ? "/namespaces/" : "",
					item->id.namespace_, item->id.resource, item->id.name);
	scoped(http_answer) struct http_answer answer = { 0 };
	const bool answered =
		!kube_do(u->api, path, NULL, deadline_in(UNDELETE_ASK_MS), &answer, NO_ERR);
	const long status = answered ? answer.status : 0;

	item->was_read |= status == 200;
	return unread_value_must_go(item->put_at && !item->was_read, status, buf_str(&answer.body),
				    is_last_try);
}

/* Only an object that nobody could read beforehand can turn out to be harmful. */
static int remove_if_harmful(struct undelete *u, struct item *item, bool is_last_try,
			     struct err *err)
{
	struct etcd_write removal = { item->before.key, .expected = written_at(item) };

	if (!u->run || !removal.expected || !item_is_opaque(item))
		return 0;
	if (!item->was_leaving && !is_unreadable(u, item, is_last_try))
		return 0;
	if (etcd_write(u->etcd, &removal, 1, false, err))
		return err_in(err, "removing %s again", item->before.key);
	item->removed = removal.revision;
	if (item->removed && !item->was_leaving)
		item->error = "the API server did not read it back, so it was removed again";
	else if (item->removed)
		item->error = arena_printf(
			u->arena,
			"its deletion had begun in that version, so it was removed again.  For the "
			"version before: kubectl etcd-backup undelete %s",
			undelete_arguments(u, item, item->before.modified - 1));
	return 0;
}

static int check_group(struct undelete *u, struct group *group, bool is_last_try, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct item **items = group->list;
	struct err why = ERR_INIT;

	qsort(items, group->count, sizeof(struct item *), compare_ids);
	const char *namespace_ = items[0]->id.namespace_;
	const struct object_list list = {
		.api = items[0]->api,
		.namespace_ = text_same(namespace_, items[group->count - 1]->id.namespace_)
				      ? namespace_
				      : "",
		.resource = items[0]->id.resource,
		.arena = arena,
		.each = note_listed,
		.arg = group,
	};
	for (size_t i = 0; i < group->count; i++)
		items[i]->error = "it is not there";
	const bool listed = !undelete_list_objects(u, &list, &why);
	if (err_is_final(&why)) {
		*err = why;
		return -1;
	}
	for (size_t i = 0; i < group->count; i++) {
		if (!listed)
			items[i]->error = arena_strdup(u->arena, why.text);
		if (items[i]->error && remove_if_harmful(u, items[i], is_last_try, err))
			return -1;
	}
	return 0;
}

/*
 * The deletion of a namespace or CRD may have taken one more object just before it was cancelled.
 */
static bool is_checked(const struct undelete *u, const struct item *item)
{
	const bool spared = item->chosen && item->verdict == VERDICT_THERE &&
			    (item_is_written(item->namespace_) || item_is_written(item->crd));

	return item->api && !item->removed &&
	       (item_is_back(item) || (u->run && (item_is_written(item) || spared)));
}

/* *hopeful: one is missing that may still come, as the objects of a CRD that is new. */
static int check_all(struct undelete *u, bool is_last_try, bool *hopeful, struct err *err)
{
	scoped(items) struct items all = { .list = NULL };

	*hopeful = false;
	for (size_t i = 0; i < u->items.count; i++)
		if (is_checked(u, u->items.list[i]))
			items_add(&all, u->items.list[i]);
	for (size_t first = 0, end = 0; first < all.count; first = end) {
		const struct item *one = all.list[first];
		while (end < all.count && text_same(all.list[end]->api, one->api) &&
		       text_same(all.list[end]->id.resource, one->id.resource))
			end++;
		if (check_group(u, &(struct group){ all.list + first, end - first }, is_last_try,
				err))
			return -1;
	}
	for (size_t i = 0; i < all.count; i++)
		*hopeful |= all.list[i]->error && !all.list[i]->removed;
	return 0;
}

int undelete_check(struct undelete *u, uint64_t patience_ms, struct err *err)
{
	const uint64_t deadline = deadline_in(patience_ms);

	for (bool hopeful;;) {
		const bool is_last_try = now_ms() >= deadline;
		if (check_all(u, is_last_try, &hopeful, err))
			return -1;
		if (!hopeful || is_last_try)
			return 0;
		if (probe_pause(u->node, AGAIN_MS, err))
			return -1;
	}
}

void undelete_take_back_unread(struct undelete *u)
{
	for (size_t i = 0; i < u->items.count; i++) {
		struct item *item = u->items.list[i];
		struct err why = ERR_INIT;
		if (!item->put_at || !item->api || item->was_read || item->removed)
			continue;
		if (remove_if_harmful(u, item, true, &why)) {
			print_warning("what was put is not read back, and may break the lists of "
				      "its resource: %s",
				      why.text);
			return;
		}
		if (item->removed)
			print_warning("%s: %s", object_id_place(u->arena, &item->id), item->error);
	}
}
