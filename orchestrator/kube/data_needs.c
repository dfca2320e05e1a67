#include "kube/data_needs.h"

#include "kube/stored_object.h"

#include <stdio.h>
#include <stdlib.h>

/* 34 for "v1.34.3"; 0: it is no version of Kubernetes. */
static unsigned long minor_of(const char *version)
{
	return version && strncmp(version, "v1.", 3) == 0 ? strtoul(version + 3, NULL, 10) : 0;
}

static struct data_need *find_need(struct data_needs *needs, const void *name, size_t len)
{
	for (struct data_need *need = needs->list; need < needs->list + needs->count; need++)
		if (strlen(need->name) == len && memcmp(need->name, name, len) == 0)
			return need;
	return NULL;
}

static void add_need(struct data_needs *needs, const char *name, size_t len, uint64_t revision)
{
	struct data_need *need = find_need(needs, name, len);

	if (!need && needs->count < DATA_NEEDS_MAX) {
		need = &needs->list[needs->count++];
		snprintf(need->name, sizeof(need->name), "%.*s", (int)len, name);
		need->since = revision;
	} else if (need && revision < need->since) {
		need->since = revision;
	}
}

void data_needs_add(struct data_needs *needs, const char *prefix, struct bolt_slice key,
		    struct bolt_slice value, uint64_t revision)
{
	const size_t skip = strlen(prefix), len = stored_object_key_name(value);

	if (!etcd_key_below(key, prefix))
		return;
	if (len)
		add_need(needs, (const char *)value.data, len, revision);
	if (!bolt_is((struct bolt_slice){ key.data + skip, key.len - skip }, KUBEADM_CONFIG_KEY))
		return;
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *config = stored_config_yaml(
		arena, stored_object_read(arena, value.data, value.len), "ClusterConfiguration");
	const unsigned long minor = minor_of(tree_string(config, "kubernetesVersion"));
	const char *version = arena_printf(arena, "v1.%lu", minor);
	if (minor)
		add_need(needs, version, strlen(version), revision);
}

void data_needs_backdate(struct data_needs *needs, const struct data_needs *history)
{
	for (const struct data_need *old = history->list; old < history->list + history->count;
	     old++)
		if (find_need(needs, old->name, strlen(old->name)))
			add_need(needs, old->name, strlen(old->name), old->since);
}

struct data_misfit data_needs_check_version(const struct data_needs *needs,
					    const struct data_server servers[], size_t count)
{
	const struct data_server *newest = NULL;

	for (size_t i = 0; i < count; i++) {
		if (!minor_of(servers[i].version)) /* it may be new enough */
			return (struct data_misfit){ NULL, NULL };
		if (!newest || minor_of(servers[i].version) > minor_of(newest->version))
			newest = &servers[i];
	}
	for (size_t i = 0; newest && i < needs->count; i++)
		if (minor_of(needs->list[i].name) > minor_of(newest->version))
			return (struct data_misfit){ &needs->list[i], newest };
	return (struct data_misfit){ NULL, NULL };
}

struct data_misfit data_needs_check_keys(const struct data_needs *needs,
					 const struct data_server servers[], size_t count)
{
	struct data_misfit first = { NULL, NULL };

	for (const struct data_need *need = needs->list; need < needs->list + needs->count; need++)
		for (size_t i = 0; i < count && !minor_of(need->name); i++)
			if ((!first.need || need->since < first.need->since) &&
			    !stored_object_has_key(servers[i].encryption, need->name))
				first = (struct data_misfit){ need, &servers[i] };
	return first;
}
