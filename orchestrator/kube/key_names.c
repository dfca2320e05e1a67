#include "kube/key_names.h"

#include "base/yaml.h"
#include "kube/static_pod.h"
#include "kube/stored_object.h"

#include <stdio.h>

#define ENCRYPTED "k8s:enc:"

void key_names_add(struct key_names *names, struct bolt_slice value)
{
	const size_t len = stored_object_key_name(value);
	char name[KEY_NAME_SIZE] = "";

	for (size_t i = 0; i < len; i++)
		name[i] = (char)(value.data[i] == ' ' ? '_' : value.data[i]);
	if (!len || key_names_has(names->list, name))
		return;
	const size_t used = strlen(names->list);
	if (used + 1 + len < sizeof(names->list))
		snprintf(names->list + used, sizeof(names->list) - used, "%s%s", used ? " " : "",
			 name);
	else
		names->incomplete = true;
}

/* `key` has the name: it is a provider for KMS, or one of the `keys` of another provider. */
static void add_configured(struct key_names *names, const char *provider, const struct tree *key)
{
	const char *version = tree_string(key, "apiVersion"), *name = tree_string(key, "name");
	scoped(mem) char *start = mem_printf(ENCRYPTED "%s:%s:%s:", provider,
					     version ? version : "v1", name ? name : "");

	key_names_add(names, bolt_text(start));
}

void key_names_add_provider(struct key_names *names, const struct tree *provider)
{
	const char *type = provider->first ? provider->first->key : NULL;

	if (text_same(type, "kms"))
		add_configured(names, type, provider->first);
	for (const struct tree *key = tree_first(provider->first, "keys"); key && type;
	     key = key->next)
		add_configured(names, type, key);
}

static bool add_config(struct key_names *names, const char *text,
		       void (*add_entry)(struct key_names *, const struct tree *providers))
{
	struct arena *secret = arena_new();
	struct err unquoted = ERR_INIT; /* it may quote a key */
	const struct tree *entry = tree_first(
		yaml_parse(secret, text, strlen(text), MANIFEST_MAX, &unquoted), "resources");
	const bool is_config = entry != NULL;

	for (; entry; entry = entry->next)
		add_entry(names, tree_first(entry, "providers"));
	arena_wipe(secret);
	return is_config;
}

static void add_all_keys(struct key_names *names, const struct tree *providers)
{
	for (const struct tree *at = providers; at; at = at->next)
		key_names_add_provider(names, at);
}

static void add_first_key(struct key_names *names, const struct tree *providers)
{
	const struct tree *first = providers ? providers->first : NULL;
	const char *type = first ? first->key : NULL;
	const struct tree *key = text_same(type, "kms") ? first : tree_first(first, "keys");

	if (key && type)
		add_configured(names, type, key);
}

bool key_names_add_config(struct key_names *names, const char *text)
{
	return add_config(names, text, add_all_keys);
}

bool key_names_add_writing(struct key_names *names, const char *text)
{
	return add_config(names, text, add_first_key);
}

static void add_all_within(struct key_names *names, const uint8_t *at, size_t len)
{
	const uint8_t *end = at + len;

	for (; (at = memmem(at, (size_t)(end - at), ENCRYPTED, strlen(ENCRYPTED))); at++)
		key_names_add(names, (struct bolt_slice){ at, (size_t)(end - at) });
}

/* A name may be cut in two, so the bytes around each cut are searched again. */
void key_scan_add(struct key_scan *scan, const void *data, size_t len)
{
	const size_t part = len < KEY_NAME_SIZE ? len : KEY_NAME_SIZE;

	if (!len)
		return;
	memcpy(scan->seam + scan->held, data, part);
	scan->held += part;
	add_all_within(&scan->names, scan->seam, scan->held);
	add_all_within(&scan->names, data, len);
	if (scan->held < KEY_NAME_SIZE)
		return;
	const uint8_t *end = len > part ? (const uint8_t *)data + len : scan->seam + scan->held;
	memmove(scan->seam, end - KEY_NAME_SIZE, KEY_NAME_SIZE);
	scan->held = KEY_NAME_SIZE;
}

bool key_names_next(const char **list, char name[KEY_NAME_SIZE])
{
	const char *at = *list ? *list + strspn(*list, " ") : "";
	const size_t len = strcspn(at, " ");

	snprintf(name, KEY_NAME_SIZE, "%.*s", (int)len, at);
	*list = at + len;
	return len > 0;
}

bool key_names_has(const char *list, const char *name)
{
	for (char one[KEY_NAME_SIZE]; key_names_next(&list, one);)
		if (strcmp(one, name) == 0)
			return true;
	return false;
}

bool key_names_lack(const char *available, const char *needed, char name[KEY_NAME_SIZE])
{
	while (key_names_next(&needed, name))
		if (!key_names_has(available, name))
			return true;
	return false;
}
