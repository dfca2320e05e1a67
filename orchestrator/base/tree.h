/*
 * tree: a parsed document, the same for YAML and JSON, in an arena.  Read by path; built by hand
 * for output.  Numbers keep the text they were written with, so that 64-bit values stay exact.
 */
#pragma once

#include "base/mem.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define API_VERSION "etcd-backup/v1"

enum tree_kind { TREE_NULL, TREE_BOOL, TREE_NUMBER, TREE_STRING, TREE_LIST, TREE_MAP };

struct tree {
	enum tree_kind kind;
	const char *key;    /* inside a map; else NULL */
	const char *text;   /* of a scalar, as written ("true", "17"); NULL for list, map */
	size_t len;         /* of text */
	struct tree *first; /* first child of a list or map */
	struct tree *last;  /* what tree_add or tree_set added last */
	struct tree *next;  /* next sibling */
	size_t line;        /* YAML: of the key (in a map) or of the value, from 0 */
	size_t column;      /* YAML: of the key or of the value, from 0 */
	size_t value_line;  /* YAML: of the value */
};

/* The value of one key of a map; NULL when `map` is NULL, no map, or lacks the key. */
const struct tree *tree_get(const struct tree *map, const char *key);

/* As tree_get, several maps deep: tree_at(pod, "metadata", "name", NULL). */
const struct tree *tree_at(const struct tree *map, ...) __attribute__((sentinel));

/* The first child of the list or map under that key; NULL: there is none. */
const struct tree *tree_first(const struct tree *map, const char *key);

/* The text of a string, number or bool; NULL for everything else, NULL included. */
const char *tree_text(const struct tree *scalar);

/* tree_text(tree_get(map, key)). */
const char *tree_string(const struct tree *map, const char *key);

/* The value of the key as a number; 0 if it is missing, or no decimal number. */
uint64_t tree_number(const struct tree *map, const char *key);

/* Whether the key exists and its value is true. */
bool tree_is_true(const struct tree *map, const char *key);

/* The first map in a list (may be NULL) whose `key` has that text; with key NULL, such a text. */
const struct tree *tree_find(const struct tree *list, const char *key, const char *text);

size_t tree_count(const struct tree *list_or_map);

/* Whether both have the same value, or are both NULL.  The order of a map's keys does not count. */
bool tree_same(const struct tree *a, const struct tree *b);

/* Building.  Keys and texts are copied into the arena.  A NULL text is JSON's null. */
struct tree *tree_map(struct arena *arena);
struct tree *tree_list(struct arena *arena);
void tree_set(struct arena *arena, struct tree *map, const char *key, struct tree *value);
void tree_set_string(struct arena *arena, struct tree *map, const char *key, const char *text);
void tree_set_number(struct arena *arena, struct tree *map, const char *key, uint64_t value);
void tree_set_signed(struct arena *arena, struct tree *map, const char *key, int64_t value);
void tree_set_bool(struct arena *arena, struct tree *map, const char *key, bool value);
/*
 * These three write null for 0 (unknown). Otherwise they write a number, an id as 16 hex digits,
 * and a time in the format of time_text().
 */
void tree_set_known(struct arena *arena, struct tree *map, const char *key, uint64_t value);
void tree_set_id(struct arena *arena, struct tree *map, const char *key, uint64_t id);
void tree_set_time(struct arena *arena, struct tree *map, const char *key, uint64_t unix_seconds);
/* Sets "kind" and "apiVersion", the first keys of every document that we write. */
void tree_set_kind(struct arena *arena, struct tree *map, const char *kind);
/*
 * Adds `value` of another tree, whose children both then share.  A NULL adds nothing; a list has no
 * key.
 */
void tree_set_shared(struct arena *arena, struct tree *map, const char *key,
		     const struct tree *value);
/* A new map that shares all entries of `map` (may be NULL) but those among `keys`: " uid name ". */
struct tree *tree_without(struct arena *arena, const struct tree *map, const char *keys);
void tree_add(struct tree *list, struct tree *value);
#define tree_addf(arena, list, ...) \
	tree_add(list, tree_new_string(arena, arena_printf(arena, __VA_ARGS__)))
struct tree *tree_new_string(struct arena *arena, const char *text);
struct tree *tree_new_number(struct arena *arena, uint64_t value);
