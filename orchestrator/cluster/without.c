#include "cluster/without.h"

#include "base/mem.h"
#include "base/text.h"

/* One name in without->names. */
struct cursor {
	const char *at; /* NULL: before the first */
	size_t len;
	size_t item; /* the index in without->names of the text that `at` points into */
};

static bool next_name(const struct without_settings *without, struct cursor *cursor)
{
	if (cursor->at && cursor->at[cursor->len] == ',') {
		cursor->at += cursor->len + 1;
	} else {
		cursor->item += cursor->at != NULL;
		if (cursor->item >= without->names.count)
			return false;
		cursor->at = without->names.items[cursor->item];
	}
	cursor->len = strcspn(cursor->at, ",");
	return true;
}

bool without_any(const struct without_settings *without)
{
	return without->names.count > 0;
}

bool without_has(const struct without_settings *without, const char *name)
{
	for (struct cursor cursor = { 0 }; name && next_name(without, &cursor);)
		if (strlen(name) == cursor.len && strncmp(cursor.at, name, cursor.len) == 0)
			return true;
	return false;
}

static bool has_text(const char *const names[], size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (text_same(names[i], name))
			return true;
	return false;
}

size_t without_list(const struct without_settings *without, struct arena *arena,
		    const char *names[WITHOUT_MAX])
{
	size_t count = 0;

	for (struct cursor cursor = { 0 }; count < WITHOUT_MAX && next_name(without, &cursor);) {
		const char *name = arena_strndup(arena, cursor.at, cursor.len);
		if (!has_text(names, count, name))
			names[count++] = name;
	}
	return count;
}

const char *without_text(const struct without_settings *without, struct arena *arena)
{
	const char *names[WITHOUT_MAX], *text = "";
	size_t count = without_list(without, arena, names);

	for (size_t i = 0; i < count; i++)
		text = arena_join_list(arena, text, ",", names[i]);
	return text;
}
