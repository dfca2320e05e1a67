#include "kube/encryption_edit.h"

#include "base/yaml.h"
#include "kube/key_names.h"
#include "kube/static_pod.h"

#define FLAG "--encryption-provider-config"

/* Errors are dropped here and in rewrite(), because they may quote a key. */
static const struct tree *parse(struct arena *arena, const char *text)
{
	return yaml_parse(arena, text, strlen(text), MANIFEST_MAX, NO_ERR);
}

static const char *rewrite(struct arena *arena, const char *text, const struct tree *changed)
{
	scoped(buf) struct buf out = BUF_SECRET(MANIFEST_MAX);

	return yaml_update(text, changed, &out, NO_ERR) ? NULL : arena_strdup(arena, buf_str(&out));
}

/* The list under that key, to be changed; NULL: there is none. */
static struct tree *list_at(const struct tree *map, const char *key)
{
	for (struct tree *at = map ? map->first : NULL; at; at = at->next)
		if (text_same(at->key, key) && at->kind == TREE_LIST)
			return at;
	return NULL;
}

/* The first map in the list under `list` whose `key` has that value; NULL: there is none. */
static const struct tree *find_item(const struct tree *map, const char *list, const char *key,
				    const char *value)
{
	return tree_find(tree_get(map, list), key, value);
}

static bool provider_has_key(const struct tree *provider, const char *name)
{
	struct key_names names = { .incomplete = false };

	key_names_add_provider(&names, provider);
	return key_names_has(names.list, name);
}

static bool share_a_resource(const struct tree *entry, const struct tree *other)
{
	for (const struct tree *a = tree_first(entry, "resources"); a; a = a->next)
		if (tree_find(tree_get(other, "resources"), NULL, tree_text(a)))
			return true;
	return false;
}

static void add_identity(struct arena *arena, struct tree *providers)
{
	for (const struct tree *at = providers->first; at; at = at->next)
		if (tree_get(at, "identity"))
			return;
	tree_set_shared(arena, providers, NULL, parse(arena, "identity: {}"));
}

/* A resource that `entries` no longer names was written in plain text meanwhile. */
static void add_provider(struct arena *arena, struct tree *entries, const struct tree *from,
			 const struct tree *provider)
{
	bool added = false;

	for (const struct tree *at = entries->first; at; at = at->next)
		if (share_a_resource(at, from) && list_at(at, "providers")) {
			tree_set_shared(arena, list_at(at, "providers"), NULL, provider);
			added = true;
		}
	if (added)
		return;
	struct tree *entry = tree_without(arena, from, " providers "),
		    *providers = tree_list(arena);
	tree_set_shared(arena, providers, NULL, provider);
	add_identity(arena, providers);
	tree_set(arena, entry, "providers", providers);
	tree_add(entries, entry);
}

/*
 * The API server tries each provider of one type in turn (apiserver, storage/value/transformer.go).
 */
const char *encryption_add_key(struct arena *arena, const char *own, const char *other,
			       const char *name)
{
	const struct tree *config = parse(arena, own);
	const struct tree *from = tree_first(parse(arena, other), "resources");
	struct tree *entries = list_at(config, "resources");

	if (!entries || !from)
		return NULL;
	for (; from; from = from->next)
		for (const struct tree *at = tree_first(from, "providers"); at; at = at->next)
			if (provider_has_key(at, name))
				add_provider(arena, entries, from, at);
	return rewrite(arena, own, config);
}

const char *encryption_add_identity(struct arena *arena, const char *own)
{
	const struct tree *config = parse(arena, own);

	for (const struct tree *at = tree_first(config, "resources"); at; at = at->next)
		if (list_at(at, "providers"))
			add_identity(arena, list_at(at, "providers"));
	return list_at(config, "resources") ? rewrite(arena, own, config) : NULL;
}

const char *encryption_add_flags(struct arena *arena, const char *own, const char *other)
{
	const struct tree *pod = parse(arena, own), *donor = parse(arena, other);
	const struct tree *spec = tree_get(pod, "spec"), *other_spec = tree_get(donor, "spec");
	const struct tree *to = find_item(spec, "containers", "name", "kube-apiserver"),
			  *from = find_item(other_spec, "containers", "name", "kube-apiserver");
	const struct settings flags = static_pod_settings(arena, donor, "kube-apiserver", NULL);
	struct tree *words = list_at(to, "command"), *mounts = list_at(to, "volumeMounts"),
		    *volumes = list_at(spec, "volumes");

	if (!from || !words || !mounts || !volumes)
		return NULL;
	for (const struct tree *at = flags.words->first; at; at = at->next)
		if (text_same(at->text, FLAG) && at->next)
			tree_addf(arena, words, FLAG "=%s", at->next->text);
		else if (at->text && strncmp(at->text, FLAG, strlen(FLAG)) == 0)
			tree_add(words, tree_new_string(arena, at->text));
	for (const struct tree *at = tree_first(from, "volumeMounts"); at; at = at->next) {
		const char *name = tree_string(at, "name");
		if (find_item(to, "volumeMounts", "mountPath", tree_string(at, "mountPath")))
			continue;
		tree_set_shared(arena, mounts, NULL, at);
		if (!find_item(spec, "volumes", "name", name))
			tree_set_shared(arena, volumes, NULL,
					find_item(other_spec, "volumes", "name", name));
	}
	return rewrite(arena, own, pod);
}
