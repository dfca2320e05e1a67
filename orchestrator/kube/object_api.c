#include "kube/object_api.h"

#include "base/json.h"
#include "kube/stored_object.h"

#include <ctype.h>
#include <stdio.h>

enum { REQUEST_MS = 60 * 1000, BODY_MAX = 4 * KUBE_STORED_MAX }; /* a webhook has 30 s at most */

/* Names may come from a store; a "#" in one must not cut "dryRun" off the URL. */
static const char *escaped(struct arena *arena, const char *text)
{
	char *out = arena_alloc(arena, 3 * strlen(text) + 1), *at = out;

	for (const unsigned char *c = (const unsigned char *)text; *c; c++)
		if (isalnum(*c) || strchr(".-:", *c))
			*at++ = (char)*c;
		else
			at += snprintf(at, 4, "%%%02X", *c);
	return out;
}

/* With `name` "" it is the path of the list. */
static const char *path_of(const struct object_api *api, const char *name, const char *query)
{
	struct api_resource resource = *api->resource;

	if (api->version)
		resource.path = arena_printf(api->arena, "/api%s%s/%s/%s",
					     *resource.group ? "s/" : "", resource.group,
					     escaped(api->arena, api->version), resource.name);
	scoped(mem) char *path = api_resources_path(&resource, escaped(api->arena, api->namespace_),
						    escaped(api->arena, name));
	return arena_printf(api->arena, "%.*s%s", (int)strlen(path) - !*name, path, query);
}

const struct tree *object_api_get(const struct object_api *api, uint64_t revision, struct err *err)
{
	const uint64_t deadline = deadline_in(REQUEST_MS);

	if (!revision)
		return kube_get(api->kube, api->arena, path_of(api, api->name, ""), deadline, err);
	/* only a list can be read at an exact revision */
	const char *query =
		arena_printf(api->arena,
			     "?fieldSelector=metadata.name%%3D%s&resourceVersionMatch=Exact&"
			     "resourceVersion=%llu",
			     escaped(api->arena, api->name), (unsigned long long)revision);
	const struct tree *list =
		kube_get(api->kube, api->arena, path_of(api, "", query), deadline, err);
	if (list && !tree_first(list, "items")) {
		err_set(err, ERR_KUBE, "it did not exist at revision %llu",
			(unsigned long long)revision);
		err_because(err, CAUSE_MISSING);
	}
	return tree_first(list, "items");
}

static const struct tree *put_body(const struct object_api *api, const char *type,
				   const struct buf *body, bool dry_run, struct err *err)
{
	const struct kube_request put = { "PUT", type, buf_str(body), .body_len = body->len };
	const char *query =
		dry_run ? "?fieldManager=etcd-backup&dryRun=All" : "?fieldManager=etcd-backup";

	return kube_send(api->kube, api->arena, path_of(api, api->name, query), &put,
			 deadline_in(REQUEST_MS), err);
}

const struct tree *object_api_put(const struct object_api *api, const struct tree *object,
				  bool dry_run, struct err *err)
{
	scoped(buf) struct buf body = BUF_SECRET(BODY_MAX);

	return json_write(object, true, &body, err)
		       ? NULL
		       : put_body(api, "application/json", &body, dry_run, err);
}

const struct tree *object_api_decode(struct object_api *api, struct bolt_slice value,
				     struct err *err)
{
	const struct tree *stored = stored_object_read(api->arena, value.data, value.len);
	const char *version = tree_string(stored, "apiVersion");
	scoped(buf) struct buf body = BUF_SECRET(BODY_MAX);

	if (!version) {
		err_set(err, ERR_KUBE, "the stored value is not an object");
		err_because(err, CAUSE_UNREADABLE);
		return NULL;
	}
	api->version = strchr(version, '/') ? strchr(version, '/') + 1 : version;
	if (value.data[0] == '{')
		return stored;
	const struct tree *now = object_api_get(api, 0, err);
	if (!now)
		return NULL;
	stored_object_as_update(value, now, &body);
	return put_body(api, "application/vnd.kubernetes.protobuf", &body, true, err);
}
