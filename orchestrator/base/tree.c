#include "base/tree.h"

#include <stdarg.h>

const struct tree *tree_get(const struct tree *map, const char *key)
{
	if (!map || map->kind != TREE_MAP)
		return NULL;
	for (const struct tree *at = map->first; at; at = at->next)
		if (strcmp(at->key, key) == 0)
			return at;
	return NULL;
}

const struct tree *tree_at(const struct tree *map, ...)
{
	va_list ap;
	const char *key;

	va_start(ap, map);
	while (map && (key = va_arg(ap, const char *)))
		map = tree_get(map, key);
	va_end(ap);
	return map;
}

const struct tree *tree_first(const struct tree *map, const char *key)
{
	const struct tree *list = tree_get(map, key);

	return list ? list->first : NULL;
}

const char *tree_text(const struct tree *scalar)
{
	if (!scalar || scalar->kind == TREE_NULL || scalar->kind == TREE_LIST ||
	    scalar->kind == TREE_MAP)
		return NULL;
	return scalar->text;
}

const char *tree_string(const struct tree *map, const char *key)
{
	return tree_text(tree_get(map, key));
}

uint64_t tree_number(const struct tree *map, const char *key)
{
	const char *text = tree_string(map, key);
	uint64_t value;

	return text && !parse_uint(text, UINT64_MAX, &value) ? value : 0;
}

bool tree_is_true(const struct tree *map, const char *key)
{
	return text_same(tree_string(map, key), "true");
}

size_t tree_count(const struct tree *list_or_map)
{
	size_t n = 0;

	for (const struct tree *at = list_or_map ? list_or_map->first : NULL; at; at = at->next)
		n++;
	return n;
}

bool tree_same(const struct tree *a, const struct tree *b)
{
	if (!a || !b)
		return a == b;
	if (a->kind != b->kind || tree_count(a) != tree_count(b) ||
	    !text_same(tree_text(a), tree_text(b)))
		return false;
	for (const struct tree *at = a->first, *other = b->first; at && other;
	     at = at->next, other = other->next)
		if (!tree_same(at, text_same(at->key, other->key) ? other : tree_get(b, at->key)))
			return false;
	return true;
}

static struct tree *new_tree(struct arena *arena, enum tree_kind kind)
{
	struct tree *tree = arena_alloc(arena, sizeof(*tree));

	tree->kind = kind;
	return tree;
}

struct tree *tree_map(struct arena *arena)
{
	return new_tree(arena, TREE_MAP);
}

struct tree *tree_list(struct arena *arena)
{
	return new_tree(arena, TREE_LIST);
}

void tree_add(struct tree *list, struct tree *value)
{
	struct tree **end = list->last ? &list->last->next : &list->first;

	while (*end) /* a parser does not set `last` */
		end = &(*end)->next;
	*end = list->last = value;
}

void tree_set(struct arena *arena, struct tree *map, const char *key, struct tree *value)
{
	value->key = arena_strdup(arena, key);
	tree_add(map, value);
}

void tree_set_shared(struct arena *arena, struct tree *map, const char *key,
		     const struct tree *value)
{
	if (!value)
		return;
	struct tree *copy = arena_alloc(arena, sizeof(*copy));
	*copy = *value;
	copy->next = NULL;
	tree_set(arena, map, key, copy);
}

struct tree *tree_without(struct arena *arena, const struct tree *map, const char *keys)
{
	struct tree *copy = tree_map(arena);

	for (const struct tree *at = map ? map->first : NULL; at; at = at->next)
		if (at->key && !text_among(at->key, keys))
			tree_set_shared(arena, copy, at->key, at);
	return copy;
}

static struct tree *new_scalar(struct arena *arena, enum tree_kind kind, const char *text)
{
	struct tree *tree = new_tree(arena, text ? kind : TREE_NULL);

	tree->text = arena_strdup(arena, text);
	tree->len = text ? strlen(text) : 0;
	return tree;
}

struct tree *tree_new_string(struct arena *arena, const char *text)
{
	return new_scalar(arena, TREE_STRING, text);
}

struct tree *tree_new_number(struct arena *arena, uint64_t value)
{
	return new_scalar(arena, TREE_NUMBER,
			  arena_printf(arena, "%llu", (unsigned long long)value));
}

void tree_set_string(struct arena *arena, struct tree *map, const char *key, const char *text)
{
	tree_set(arena, map, key, tree_new_string(arena, text));
}

void tree_set_number(struct arena *arena, struct tree *map, const char *key, uint64_t value)
{
	tree_set(arena, map, key, tree_new_number(arena, value));
}

void tree_set_known(struct arena *arena, struct tree *map, const char *key, uint64_t value)
{
	tree_set(arena, map, key,
		 value ? tree_new_number(arena, value) : tree_new_string(arena, NULL));
}

void tree_set_id(struct arena *arena, struct tree *map, const char *key, uint64_t id)
{
	tree_set_string(arena, map, key,
			id ? arena_printf(arena, "%016llx", (unsigned long long)id) : NULL);
}

void tree_set_time(struct arena *arena, struct tree *map, const char *key, uint64_t unix_seconds)
{
	tree_set_string(arena, map, key, unix_seconds ? TIME_TEXT(unix_seconds) : NULL);
}

void tree_set_kind(struct arena *arena, struct tree *map, const char *kind)
{
	tree_set_string(arena, map, "kind", kind);
	tree_set_string(arena, map, "apiVersion", API_VERSION);
}

void tree_set_signed(struct arena *arena, struct tree *map, const char *key, int64_t value)
{
	tree_set(arena, map, key,
		 new_scalar(arena, TREE_NUMBER, arena_printf(arena, "%lld", (long long)value)));
}

void tree_set_bool(struct arena *arena, struct tree *map, const char *key, bool value)
{
	tree_set(arena, map, key, new_scalar(arena, TREE_BOOL, value ? "true" : "false"));
}

const struct tree *tree_find(const struct tree *list, const char *key, const char *text)
{
	const struct tree *at = list ? list->first : NULL;

	while (at && !text_same(key ? tree_string(at, key) : tree_text(at), text))
		at = at->next;
	return at;
}
