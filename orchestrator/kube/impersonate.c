#include "kube/impersonate.h"

#include "base/buf.h"

#include <ctype.h>

struct headers {
	struct arena *arena;
	const char **list;
	size_t count;
};

static void add_header(struct headers *headers, const char *name, const char *value)
{
	if (value && *value)
		headers->list[headers->count++] =
			arena_printf(headers->arena, "Impersonate-%s: %s", name, value);
}

/* The key becomes part of a header name, so invalid characters are percent-encoded. */
static void add_extra(struct headers *headers, const struct tree *key)
{
	scoped(buf) struct buf name = BUF_INIT(SIZE_MAX);

	buf_adds(&name, "Extra-");
	for (const char *at = key->key; *at; at++) {
		unsigned char c = (unsigned char)*at;
		bool plain = c < 128 && (isalnum(c) || strchr("!#$&'*+-.^_`|~", c));
		buf_addf(&name, plain ? "%c" : "%%%02X", c);
	}
	for (const struct tree *at = key->first; at; at = at->next)
		add_header(headers, buf_str(&name), tree_text(at));
}

static bool is_kind(const struct tree *value, enum tree_kind kind)
{
	return !value || value->kind == TREE_NULL || value->kind == kind;
}

/* Ignoring a malformed setting would leave us with the user's own, possibly wider, rights. */
static int check_kinds(const struct tree *user, const struct tree *groups, const struct tree *extra,
		       struct err *err)
{
	bool good = is_kind(groups, TREE_LIST) && is_kind(extra, TREE_MAP) &&
		    is_kind(tree_get(user, "as"), TREE_STRING) &&
		    is_kind(tree_get(user, "as-uid"), TREE_STRING);

	for (const struct tree *at = extra ? extra->first : NULL; at; at = at->next)
		good &= is_kind(at, TREE_LIST);
	return good ? 0
		    : err_set(err, ERR_CONFIG,
			      "as and as-uid must be strings, as-groups a list, as-user-extra a "
			      "map of lists");
}

int impersonate_headers(struct arena *arena, const struct tree *user,
			const struct kube_settings *settings, const char *const **out,
			struct err *err)
{
	const struct tree *groups = tree_get(user, "as-groups");
	const struct tree *extra = tree_get(user, "as-user-extra");
	size_t max = tree_count(groups) + settings->as_groups.count + 3;

	if (check_kinds(user, groups, extra, err))
		return -1;
	for (const struct tree *at = extra ? extra->first : NULL; at; at = at->next)
		max += tree_count(at);
	struct headers headers = { arena, arena_alloc(arena, max * sizeof(char *)), 0 };
	for (const struct tree *at = extra ? extra->first : NULL; at; at = at->next)
		add_extra(&headers, at);
	for (size_t i = 0; i < settings->as_groups.count; i++)
		add_header(&headers, "Group", settings->as_groups.items[i]);
	for (const struct tree *at = groups && !settings->as_groups.count ? groups->first : NULL;
	     at; at = at->next)
		add_header(&headers, "Group", tree_text(at));
	add_header(&headers, "Uid",
		   settings->as_uid ? settings->as_uid : tree_string(user, "as-uid"));
	size_t others = headers.count;
	add_header(&headers, "User",
		   settings->as && *settings->as ? settings->as : tree_string(user, "as"));
	if (others && headers.count == others) {
		err_set(err, ERR_CONFIG, "cannot impersonate a group or UID without a user");
		return err_hint(err, "add --as NAME");
	}
	headers.list[headers.count] = NULL;
	*out = headers.list;
	return 0;
}
