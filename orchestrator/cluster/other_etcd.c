#include "cluster/other_etcd.h"

/* Keeps the list within what a metadata file accepts. */
enum { LIST_MAX = 1500, NAME_MAX_LEN = 320 };

/* A second etcd often runs on the same nodes, so the port decides. */
static bool is_this_etcd(const char *url, const char *servers, const struct cluster *cluster)
{
	bool same_port = servers && url_port(url) == url_port(servers);

	for (size_t i = 0; i < cluster->count; i++) {
		const char *own = cluster->members[i].client_url;
		same_port |= own && url_port(url) == url_port(own);
	}
	return same_port && static_pod_etcd_is_local(url, cluster);
}

/* `urls` is "URL;URL", and is cut up. */
static bool goes_elsewhere(char *urls, const char *servers, const struct cluster *cluster)
{
	for (const char *url; (url = strsep(&urls, ";"));)
		if (*url && !is_this_etcd(url, servers, cluster))
			return true;
	return false;
}

/* `resource` is "group/name", where the group may be empty, and is cut up. */
static const char *add_resource(struct arena *arena, const char *list, char *resource)
{
	const char *group = strchr(resource, '/') ? strsep(&resource, "/") : "";
	const char *name = arena_printf(arena, "%s%s%s", resource, *group ? "." : "", group);
	scoped(mem) char *all = mem_printf(", %s,", list ? list : "");
	scoped(mem) char *one = mem_printf(", %s,", name);

	if (strstr(all, one) || strlen(name) > NAME_MAX_LEN || !text_is_printable(name))
		return list;
	if (strlen(all) > LIST_MAX)
		return text_ends(list, "...") ? list : arena_join_list(arena, list, ", ", "...");
	return arena_join_list(arena, list, ", ", name);
}

const char *other_etcd_resources(const struct discovery *d, const char *list)
{
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		const struct apiserver *api = &d->hosts[i].api;
		/* "group/resource#URL;URL,..." */
		char *rest = arena_strdup(d->arena, api->etcd_overrides);
		for (char *urls; (urls = strsep(&rest, ","));) {
			char *resource = strsep(&urls, "#");
			if (goes_elsewhere(urls, api->etcd_servers, &d->cluster))
				list = add_resource(d->arena, list, resource);
		}
	}
	return list;
}

bool other_etcd_matters(const char *list)
{
	scoped(mem) char *copy = mem_strdup(list ? list : "");
	char *rest = copy;

	for (const char *name; (name = strsep(&rest, ", "));)
		if (*name && !text_same(name, "events") && !text_same(name, "events.events.k8s.io"))
			return true;
	return false;
}
