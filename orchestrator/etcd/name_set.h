/*
 * name_set: a sorted set of names from outside, such as those of Nodes.  They may only have
 * letters, digits and .:_- and are copied to an arena.
 */
#pragma once

#include "base/mem.h"

#include <stdbool.h>
#include <stddef.h>

enum { NAME_SET_MAX = 20000, NAME_MAX_LEN = 253 };

struct name_set {
	const char **list; /* sorted; in the arena */
	size_t count, room;
	bool incomplete; /* some are missing: too many, or invalid */
};

/* Adds a copy of the name.  Sets `incomplete` instead if the name is invalid or the set is full. */
void name_set_add(struct name_set *set, struct arena *arena, const char *name, size_t len);
void name_set_remove(struct name_set *set, const char *name, size_t len);
bool name_set_has(const struct name_set *set, const char *name);

/* The names of `a` that are not in `b`. */
struct name_set name_set_minus(const struct name_set *a, const struct name_set *b,
			       struct arena *arena);

/* "a, b, c and 4 more", with at most `max` names.  In the arena. */
const char *name_set_text(const struct name_set *set, size_t max, struct arena *arena);
