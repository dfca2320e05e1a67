#include "etcd/name_set.h"

#include <ctype.h>

/* The index of a name, or the index where it belongs. */
static size_t find_index(const struct name_set *set, const char *name, size_t len, bool *found)
{
	size_t low = 0, high = set->count;

	*found = false;
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		int order = strncmp(set->list[middle], name, len);

		if (!order && !set->list[middle][len]) {
			*found = true;
			return middle;
		}
		if (order < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static void grow_set(struct name_set *set, struct arena *arena)
{
	size_t room = set->room ? set->room * 2 : 16;
	const char **list = arena_alloc(arena, room * sizeof(*list));

	if (set->count)
		memcpy(list, set->list, set->count * sizeof(*list));
	set->list = list;
	set->room = room;
}

/* Other characters could do harm where we print a name as part of a command. */
static bool is_valid_name(const char *name, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if (!isalnum((unsigned char)name[i]) && !memchr(".:_-", name[i], 4))
			return false;
	return len && len <= NAME_MAX_LEN && name[0] != '-';
}

void name_set_add(struct name_set *set, struct arena *arena, const char *name, size_t len)
{
	bool found;

	if (!is_valid_name(name, len)) {
		set->incomplete = true;
		return;
	}
	size_t at = find_index(set, name, len, &found);
	if (found)
		return;
	if (set->count == NAME_SET_MAX) {
		set->incomplete = true;
		return;
	}
	if (set->count == set->room)
		grow_set(set, arena);
	memmove(set->list + at + 1, set->list + at, (set->count - at) * sizeof(*set->list));
	set->list[at] = arena_strndup(arena, name, len);
	set->count++;
}

void name_set_remove(struct name_set *set, const char *name, size_t len)
{
	bool found;
	size_t at = find_index(set, name, len, &found);

	if (!found)
		return;
	set->count--;
	memmove(set->list + at, set->list + at + 1, (set->count - at) * sizeof(*set->list));
}

bool name_set_has(const struct name_set *set, const char *name)
{
	bool found;

	find_index(set, name, strlen(name), &found);
	return found;
}

struct name_set name_set_minus(const struct name_set *a, const struct name_set *b,
			       struct arena *arena)
{
	struct name_set rest = { .incomplete = a->incomplete };

	for (size_t i = 0; i < a->count; i++)
		if (!name_set_has(b, a->list[i]))
			name_set_add(&rest, arena, a->list[i], strlen(a->list[i]));
	return rest;
}

const char *name_set_text(const struct name_set *set, size_t max, struct arena *arena)
{
	const char *words = "";

	for (size_t i = 0; i < set->count && i < max; i++)
		words = arena_join_list(arena, words, ", ", set->list[i]);
	if (set->count > max || set->incomplete)
		words = arena_printf(arena, "%s and %s%zu more", words,
				     set->incomplete ? "at least " : "",
				     set->count > max ? set->count - max : (size_t)1);
	return words;
}
