#include "kube/object_diff.h"

#include "base/json.h"
#include "kube/stored_object.h"

/* Controllers and the API server count rollouts in these, just after the change itself. */
#define COUNTERS " deployment.kubernetes.io/revision deprecated.daemonset.template.generation "

struct tree *object_content(struct arena *arena, const struct tree *object)
{
	const struct tree *all = tree_get(object, "metadata");
	struct tree *content = tree_without(arena, object, " apiVersion kind metadata status ");
	struct tree *annotations = tree_without(arena, tree_get(all, "annotations"), COUNTERS);
	struct tree *metadata = tree_map(arena);

	tree_set_shared(arena, metadata, "labels", tree_get(all, "labels"));
	tree_set_shared(arena, metadata, "annotations", annotations->first ? annotations : NULL);
	tree_set_shared(arena, metadata, "finalizers", tree_get(all, "finalizers"));
	tree_set_shared(arena, metadata, "ownerReferences", tree_get(all, "ownerReferences"));
	tree_set(arena, content, "metadata", metadata);
	return content;
}

/* --- differences */

struct diff {
	struct arena *arena;
	struct tree *list;
	bool secret;
};

/* Annotations are hidden, too: kubectl apply and others keep a copy of the whole object in one. */
static bool is_hidden(const struct diff *d, const char *field)
{
	static const char *const shown[] = { "metadata.labels.", "metadata.finalizers",
					     "metadata.ownerReferences", "type", "immutable" };

	for (size_t i = 0; i < LENGTH(shown); i++)
		if (strncmp(field, shown[i], strlen(shown[i])) == 0)
			return false;
	return d->secret || strstr(field, "last-applied-configuration");
}

static char *value_text(struct arena *arena, const struct tree *value)
{
	scoped(buf) struct buf json = BUF_INIT(4 * KUBE_STORED_MAX);

	if (!value || tree_text(value))
		return arena_strdup(arena, tree_text(value));
	json_write(value, true, &json, NO_ERR);
	buf_trim(&json);
	return arena_strdup(arena, buf_str(&json));
}

/* Cuts off the lines that both texts begin with, and those that both end with. */
static void cut_common_lines(char **from, char **to)
{
	char *a = *from, *b = *to;

	for (size_t len; len = strcspn(a, "\n") + 1, a[len - 1] && !strncmp(a, b, len); b += len)
		a += len;
	size_t a_len = strlen(a), b_len = strlen(b), a_end = a_len, b_end = b_len;
	while (a_len && b_len && a[a_len - 1] == b[b_len - 1]) {
		a_len--;
		b_len--;
		if ((!a_len || a[a_len - 1] == '\n') && (!b_len || b[b_len - 1] == '\n')) {
			a_end = a_len;
			b_end = b_len;
		}
	}
	a[a_end] = b[b_end] = '\0';
	*from = a;
	*to = b;
}

static void add_difference(const struct diff *d, const char *field, const struct tree *from,
			   const struct tree *to)
{
	struct tree *one = tree_map(d->arena);

	tree_add(d->list, one);
	tree_set_string(d->arena, one, "field", field);
	tree_set_string(d->arena, one, "change", !from ? "added" : !to ? "removed" : "changed");
	if (is_hidden(d, field))
		return;
	char *before = value_text(d->arena, from), *after = value_text(d->arena, to);
	if (before && after && strcmp(before, after) != 0)
		cut_common_lines(&before, &after);
	tree_set_string(d->arena, one, "from", before);
	tree_set_string(d->arena, one, "to", after);
}

static bool list_has(const struct tree *list, const struct tree *element)
{
	for (const struct tree *at = list ? list->first : NULL; at; at = at->next)
		if (tree_same(at, element))
			return true;
	return false;
}

static void compare(const struct diff *d, const char *field, const struct tree *from,
		    const struct tree *to);

/* Lists of one length are compared place by place; of others the elements that came and went. */
static void compare_lists(const struct diff *d, const char *field, const struct tree *from,
			  const struct tree *to)
{
	const struct tree *a = from ? from->first : NULL, *b = to ? to->first : NULL;

	if (tree_count(from) == tree_count(to)) {
		for (size_t i = 0; a && b; a = a->next, b = b->next, i++) {
			const char *name = tree_string(a, "name");
			if (!name || !text_same(name, tree_string(b, "name")))
				name = arena_printf(d->arena, "%zu", i);
			compare(d, arena_printf(d->arena, "%s[%s]", field, name), a, b);
		}
		return;
	}
	for (; a; a = a->next)
		if (!list_has(to, a))
			add_difference(d, field, a, NULL);
	for (; b; b = b->next)
		if (!list_has(from, b))
			add_difference(d, field, NULL, b);
}

static void compare_maps(const struct diff *d, const char *field, const struct tree *from,
			 const struct tree *to)
{
	const char *path = *field ? arena_printf(d->arena, "%s.", field) : "";

	for (const struct tree *at = from ? from->first : NULL; at; at = at->next)
		compare(d, arena_printf(d->arena, "%s%s", path, at->key), at,
			tree_get(to, at->key));
	for (const struct tree *at = to ? to->first : NULL; at; at = at->next)
		if (!tree_get(from, at->key))
			compare(d, arena_printf(d->arena, "%s%s", path, at->key), NULL, at);
}

/* One of the two may be NULL. */
static void compare(const struct diff *d, const char *field, const struct tree *from,
		    const struct tree *to)
{
	const struct tree *last = d->list->last, *either = from ? from : to;

	if (!either || tree_same(from, to))
		return;
	const bool same_kind = !from || !to || from->kind == to->kind;
	if (same_kind && either->kind == TREE_MAP)
		compare_maps(d, field, from, to);
	else if (same_kind && either->kind == TREE_LIST)
		compare_lists(d, field, from, to);
	if (d->list->last == last) /* a scalar, or no part differs: `emptyDir: {}` is new */
		add_difference(d, field, from, to);
}

struct tree *object_diff(struct arena *arena, const struct tree *from, const struct tree *to,
			 bool secret)
{
	const struct diff d = { arena, tree_list(arena), secret };

	compare_maps(&d, "", object_content(arena, from), object_content(arena, to));
	return d.list;
}

bool object_same_content(struct arena *arena, const struct tree *a, const struct tree *b)
{
	return tree_same(object_content(arena, a), object_content(arena, b));
}

/* --- who */

/* A manager that only loses fields to the writer keeps its time, so the fields are not compared. */
static bool has_entry(const struct tree *object, const struct tree *entry)
{
	for (const struct tree *at = tree_first(tree_get(object, "metadata"), "managedFields"); at;
	     at = at->next)
		if (text_same(tree_string(at, "manager"), tree_string(entry, "manager")) &&
		    text_same(tree_string(at, "time"), tree_string(entry, "time")))
			return true;
	return false;
}

const char *object_changed_by(const struct tree *from, const struct tree *to)
{
	const char *manager = NULL, *newest = "";

	for (const struct tree *at = tree_first(tree_get(to, "metadata"), "managedFields"); at;
	     at = at->next) {
		const char *time = tree_string(at, "time");
		if (time && strcmp(time, newest) >= 0 && !has_entry(from, at)) {
			manager = tree_string(at, "manager");
			newest = time;
		}
	}
	return manager;
}
