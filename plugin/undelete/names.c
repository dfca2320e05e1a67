#include "plugin/undelete/plan.h"

bool object_id_of(struct arena *arena, const char *prefix, const char *key, struct object_id *out)
{
	struct object_name name;

	object_name_of(prefix, bolt_text(key), &name);
	*out = (struct object_id){ bolt_strdup(arena, name.resource),
				   bolt_strdup(arena, name.group),
				   bolt_strdup(arena, name.namespace_),
				   bolt_strdup(arena, name.name) };
	return name.resource.len;
}

const char *object_id_resource(struct arena *arena, const struct object_id *id)
{
	return id->group[0] ? arena_printf(arena, "%s.%s", id->resource, id->group) : id->resource;
}

const char *object_id_text(struct arena *arena, const struct object_id *id)
{
	return arena_printf(arena, "%s/%s", object_id_resource(arena, id), id->name);
}

const char *object_id_place(struct arena *arena, const struct object_id *id)
{
	return arena_printf(arena, "%s%s%s", object_id_text(arena, id),
			    id->namespace_[0] ? " in " : "", id->namespace_);
}

const char *object_id_arguments(struct arena *arena, const struct object_id *id)
{
	return arena_printf(arena, "%s%s%s", object_id_text(arena, id),
			    id->namespace_[0] ? " -n " : "", id->namespace_);
}

bool object_id_holds_others(const struct object_id *id)
{
	return object_id_is(id, "namespaces") ||
	       (text_same(id->resource, "customresourcedefinitions") &&
		text_same(id->group, "apiextensions.k8s.io"));
}

const char *object_id_namespace_key(struct arena *arena, const char *prefix,
				    const struct object_id *id)
{
	return id->namespace_[0] ? arena_printf(arena, "%s/namespaces/%s", prefix, id->namespace_)
				 : NULL;
}

const char *object_id_crd_key(struct arena *arena, const char *prefix, const struct object_id *id)
{
	return id->group[0]
		       ? arena_printf(arena,
				      "%s/apiextensions.k8s.io/customresourcedefinitions/%s.%s",
				      prefix, id->resource, id->group)
		       : NULL;
}

bool object_id_is_of(const struct object_id *id, const struct api_resource *resource)
{
	const bool built_in =
		!strchr(resource->group, '.') || text_ends(resource->group, ".k8s.io");

	return strcmp(id->resource, resource->name) == 0 &&
	       (id->group[0] ? strcmp(id->group, resource->group) == 0 : built_in);
}

const struct api_resource *object_id_find_resource(const struct object_id *id,
						   const struct api_resources *resources)
{
	for (size_t i = 0; i < resources->count; i++)
		if (object_id_is_of(id, &resources->list[i]))
			return &resources->list[i];
	return NULL;
}

const char *object_id_release(struct arena *arena, const struct object_id *id)
{
	static const char start[] = "sh.helm.release.v1.";

	if (!object_id_is(id, "secrets") || strncmp(id->name, start, strlen(start)) != 0)
		return NULL;
	const char *name = id->name + strlen(start), *version = strrchr(name, '.');
	return version ? arena_strndup(arena, name, (size_t)(version - name)) : NULL;
}

static bool is_of_release(const struct object_id *id, const char *release)
{
	scoped(arena) struct arena *arena = arena_new();

	return text_same(object_id_release(arena, id), release);
}

bool selector_matches(const struct selector *s, const struct object_id *id)
{
	if (s->release)
		return object_id_is(id, "secrets") && text_same(s->namespace_, id->namespace_) &&
		       is_of_release(id, s->name);
	return (!s->name || strcmp(s->name, id->name) == 0) &&
	       (!s->namespace_ || !id->namespace_[0] ||
		strcmp(s->namespace_, id->namespace_) == 0) &&
	       (s->resource ? object_id_is_of(id, s->resource)
			    : object_resource_is_called(s->word, bolt_text(id->resource),
							bolt_text(id->group)));
}

const char *object_label(const struct tree *object, const char *name)
{
	const char *value = tree_text(tree_at(object, "metadata", "labels", name, NULL));

	return value ? value : "";
}

bool object_is_leaving(const struct object_id *id, const struct tree *object)
{
	return stored_object_is_deleting(object) ||
	       (object_id_is(id, "secrets") && text_same(object_label(object, "owner"), "helm") &&
		text_among(object_label(object, "status"), " uninstalling uninstalled "));
}
