#include "plugin/browse/browse.h"

#include <ctype.h>

static void remove_keys(struct tree *map, const char *keys)
{
	for (struct tree **at = &map->first; *at;) {
		if (text_among((*at)->key, keys))
			*at = (*at)->next;
		else
			at = &(*at)->next;
	}
}

void extract_strip(struct tree *object)
{
	remove_keys(object, " status ");
	for (struct tree *at = object->first; at; at = at->next)
		if (text_same(at->key, "metadata") && at->kind == TREE_MAP)
			remove_keys(at, " uid resourceVersion generation managedFields "
					"creationTimestamp selfLink deletionTimestamp "
					"deletionGracePeriodSeconds ownerReferences ");
}

static bool is_path_part(const char *text, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if (!isalnum((unsigned char)text[i]) && !strchr("-._:", text[i]))
			return false;
	return len != 0 && text[0] != '.';
}

bool extract_parse(const char *text, char *resource, char *name, size_t size)
{
	const char *slash = strchr(text, '/');
	size_t len = slash ? (size_t)(slash - text) : 0;

	if (!slash || !is_path_part(text, len) || !is_path_part(slash + 1, strlen(slash + 1)) ||
	    len >= size || strlen(slash + 1) >= size)
		return false;
	snprintf(resource, size, "%.*s", (int)len, text);
	snprintf(name, size, "%s", slash + 1);
	return true;
}

bool extract_may_be(const char *prefix, struct bolt_slice key, const char *namespace_,
		    const char *name)
{
	const size_t len = strlen(name);
	struct object_name object;

	if (key.len <= len || key.data[key.len - len - 1] != '/' ||
	    memcmp(key.data + key.len - len, name, len) != 0)
		return false;
	object_name_of(prefix, key, &object);
	/* of a key that is not understood, the namespace is not known */
	return !object.resource.len || !object.namespace_.len ||
	       bolt_is(object.namespace_, namespace_);
}
