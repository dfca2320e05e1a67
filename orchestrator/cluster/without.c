#include "cluster/without.h"

#include "base/mem.h"

/* The name after the one at `at` in "a,b"; NULL: that was the last. */
static const char *next_name(const char *at)
{
	const char *comma = strchr(at, ',');

	return comma ? comma + 1 : NULL;
}

bool without_any(const struct without_settings *without)
{
	return without->names.count > 0;
}

bool without_has(const struct without_settings *without, const char *name)
{
	for (size_t i = 0; name && i < without->names.count; i++)
		for (const char *at = without->names.items[i]; at; at = next_name(at))
			if (strcspn(at, ",") == strlen(name) &&
			    strncmp(at, name, strlen(name)) == 0)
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

	for (size_t i = 0; i < without->names.count; i++)
		for (const char *at = without->names.items[i]; at && count < WITHOUT_MAX;
		     at = next_name(at)) {
			const char *name = arena_strndup(arena, at, strcspn(at, ","));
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
