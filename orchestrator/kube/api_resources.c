#include "kube/api_resources.h"

#include "base/base64.h"
#include "base/digest.h"

/*
 * Whether an earlier version of the group had this resource.  The group that is being read is at
 * the end of the list.
 */
static bool has_resource(const struct api_resources *resources, const char *group, const char *name)
{
	for (size_t i = resources->count; i; i--) {
		const struct api_resource *one = &resources->list[i - 1];
		if (strcmp(one->group, group) != 0)
			return false;
		if (strcmp(one->name, name) == 0)
			return true;
	}
	return false;
}

/* path: "/api/v1" or "/apis/GROUP/VERSION". */
static int read_version(struct kube *client, struct arena *arena, const char *group,
			const char *path, uint64_t deadline, struct api_resources *out,
			struct err *err)
{
	const struct tree *top = kube_get(client, arena, path, deadline, err);

	if (!top)
		return -1;
	for (const struct tree *at = tree_first(top, "resources"); at; at = at->next) {
		const char *name = tree_string(at, "name");
		if (!name || strchr(name, '/') || !tree_find(tree_get(at, "verbs"), NULL, "list") ||
		    out->count == API_RESOURCES_MAX || has_resource(out, group, name))
			continue;
		out->list[out->count++] = (struct api_resource){
			.name = name,
			.group = group,
			.path = arena_printf(arena, "%s/%s", path, name),
			.singular = tree_string(at, "singularName"),
			.kind = tree_string(at, "kind"),
			.short_names = tree_get(at, "shortNames"),
			.storage_hash = tree_string(at, "storageVersionHash"),
			.namespaced = tree_is_true(at, "namespaced"),
		};
	}
	return 0;
}

/*
 * A NULL group matches any group that kube-apiserver serves itself, such as "apps" and
 * "storage.k8s.io", but not metrics.k8s.io.
 */
static bool did_group_not_answer(const struct api_resources *resources, const char *group)
{
	size_t len;

	for (const char *at = resources->unanswered_groups; at && *at;
	     at += len + strspn(at + len, ", ")) {
		len = strcspn(at, ",");
		if (group ? strncmp(at, group, len) == 0 && !group[len]
			  : !memchr(at, '.', len) || (memmem(at, len, ".k8s.io", 7) &&
						      !memmem(at, len, "metrics.k8s.io", 14)))
			return true;
	}
	return false;
}

bool api_resources_may_have(const struct api_resources *resources, const char *name)
{
	const char *dot = strchr(name, '.');

	return did_group_not_answer(resources, dot ? dot + 1 : NULL);
}

/* Skips a version that does not answer. */
static int try_version(struct kube *client, struct arena *arena, const char *group,
		       const char *version, uint64_t deadline, struct api_resources *out,
		       struct err *err)
{
	const char *path = arena_printf(arena, "/apis/%s", version);
	struct err why = ERR_INIT;

	if (!read_version(client, arena, group, path, deadline, out, &why))
		return 0;
	if (why.code != ERR_KUBE) {
		*err = why;
		return -1;
	}
	if (!did_group_not_answer(out, group))
		out->unanswered_groups =
			arena_join_list(arena, out->unanswered_groups, ", ", group);
	return 0;
}

/* Another version may have resources that the preferred one lacks. */
static int read_group(struct kube *client, struct arena *arena, const struct tree *group,
		      uint64_t deadline, struct api_resources *out, struct err *err)
{
	const char *name = tree_string(group, "name");
	const char *preferred = tree_text(tree_at(group, "preferredVersion", "groupVersion", NULL));

	if (!name || !preferred)
		return 0;
	if (try_version(client, arena, name, preferred, deadline, out, err))
		return -1;
	for (const struct tree *at = tree_first(group, "versions"); at; at = at->next) {
		const char *version = tree_string(at, "groupVersion");
		if (version && strcmp(version, preferred) != 0 &&
		    try_version(client, arena, name, version, deadline, out, err))
			return -1;
	}
	return 0;
}

int api_resources_read(struct kube *client, struct arena *arena, uint64_t deadline,
		       struct api_resources *out, struct err *err)
{
	*out = (struct api_resources){
		.list = arena_alloc(arena, API_RESOURCES_MAX * sizeof(struct api_resource))
	};
	const struct tree *top = NULL;
	if (!read_version(client, arena, "", "/api/v1", deadline, out, err))
		top = kube_get(client, arena, "/apis", deadline, err);
	for (const struct tree *at = tree_first(top, "groups"); at; at = at->next)
		if (read_group(client, arena, at, deadline, out, err))
			return -1;
	return top ? 0 : -1;
}

static bool is_same_word(const char *text, const char *word, size_t len)
{
	return text && strncasecmp(text, word, len) == 0 && !text[len];
}

static bool has_name(const struct api_resource *one, const char *word, size_t len)
{
	bool found = is_same_word(one->name, word, len) || is_same_word(one->singular, word, len) ||
		     is_same_word(one->kind, word, len);

	for (const struct tree *at = one->short_names ? one->short_names->first : NULL; at;
	     at = at->next)
		found |= is_same_word(tree_text(at), word, len);
	return found;
}

const struct api_resource *api_resources_find(const struct api_resources *resources,
					      const char *name)
{
	const char *dot = strchr(name, '.');
	size_t len = dot ? (size_t)(dot - name) : strlen(name);

	for (size_t i = 0; i < resources->count; i++) {
		const struct api_resource *one = &resources->list[i];
		if (has_name(one, name, len) && (!dot || strcmp(one->group, dot + 1) == 0))
			return one;
	}
	return NULL;
}

/* k8s.io/apiserver, pkg/endpoints/discovery/storageversionhash.go */
bool api_resource_is_stored_as(const struct api_resource *resource, const char *api_version)
{
	scoped(mem) char *type = mem_printf("%s%s/%s", strchr(api_version, '/') ? "" : "/",
					    api_version, resource->kind ? resource->kind : "");
	scoped(buf) struct buf text = BUF_INIT(64);
	uint8_t hash[SHA256_SIZE];

	digest_sha256(type, strlen(type), hash);
	base64_encode(hash, 8, true, &text);
	return text_same(resource->storage_hash, buf_str(&text));
}

char *api_resources_path(const struct api_resource *resource, const char *namespace_,
			 const char *name)
{
	int base = (int)(strlen(resource->path) - strlen(resource->name));

	if (!resource->namespaced)
		return mem_printf("%s/%s", resource->path, name);
	return mem_printf("%.*snamespaces/%s/%s/%s", base, resource->path, namespace_,
			  resource->name, name);
}

int api_resources_count(struct kube *client, const struct api_resource *resource, uint64_t revision,
			uint64_t deadline, uint64_t *count, struct err *err)
{
	static const struct kube_request only_metadata = {
		.accept = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
	};
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *path =
		mem_printf("%s?limit=1&resourceVersion=%llu&resourceVersionMatch=Exact",
			   resource->path, (unsigned long long)revision);
	const struct tree *top = kube_send(client, arena, path, &only_metadata, deadline, err);
	const struct tree *metadata = tree_get(top, "metadata"), *items = tree_get(top, "items");
	/* excludes the first item */
	const char *rest = tree_string(metadata, "remainingItemCount");
	const char *token = tree_string(metadata, "continue");
	uint64_t more = 0;

	if (!top)
		return -1;
	if (!metadata || (rest ? parse_uint(rest, UINT32_MAX, &more) : token && *token))
		return err_set(err, ERR_KUBE,
			       "%s: the API server did not report the number of objects",
			       resource->path);
	*count = tree_count(items) + more;
	return 0;
}
