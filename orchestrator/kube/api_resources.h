/*
 * api_resources: which resources an API server serves, and how many objects of each there are.
 */
#pragma once

#include "base/mem.h"
#include "kube/kube_api.h"

enum { API_RESOURCES_MAX = 4096 };

struct api_resource {
	const char *name;               /* "pods", "widgets" */
	const char *group;              /* "": the core group */
	const char *path;               /* "/api/v1/pods", "/apis/example.com/v1/widgets" */
	const char *singular, *kind;    /* "pod", "Pod"; NULL: not given */
	const struct tree *short_names; /* a list: "po" */
	const char *storage_hash;       /* see api_resource_is_stored_as(); NULL: not given */
	bool namespaced;
};

struct api_resources {
	struct api_resource *list; /* in the arena */
	size_t count;
	/*
	 * groups with a version that did not answer, as happens with aggregated APIs: "a.example,
	 * b.example"; NULL: none
	 */
	const char *unanswered_groups;
};

/*
 * Reads the resources of all groups that can be listed.  Each comes once, in the version that its
 * group prefers, or in the first one that has it.  Versions that do not answer are skipped; see
 * unanswered_groups.  -1: KUBE, TIMEOUT, CANCELLED, SSH.
 */
int api_resources_read(struct kube *client, struct arena *arena, uint64_t deadline,
		       struct api_resources *out, struct err *err);

/*
 * Finds a resource by any name that kubectl takes: "pods", "pod", "Pod", "po",
 * "widgets.example.com".  A name without a group may be of any group; the core group comes first.
 * NULL: none.
 */
const struct api_resource *api_resources_find(const struct api_resources *resources,
					      const char *name);

/*
 * Call it when api_resources_find() found nothing: whether a group that did not answer may have the
 * resource.  That is the group in its name or, without one, any group that kube-apiserver serves
 * itself.
 */
bool api_resources_may_have(const struct api_resources *resources, const char *name);

/*
 * Whether the API server writes the resource to etcd in that version ("apps/v1", "v1").  That may
 * be one that it does not serve: CustomResourceDefinitions are stored as v1beta1.
 */
bool api_resource_is_stored_as(const struct api_resource *resource, const char *api_version);

/*
 * The path of one object; `namespace_` is ignored if the resource has no namespaces.  The caller
 * frees it.
 */
char *api_resources_path(const struct api_resource *resource, const char *namespace_,
			 const char *name);

/*
 * Counts the objects of a resource at a revision of etcd.  -1: KUBE with the API server's message,
 * TIMEOUT, CANCELLED, SSH.
 */
int api_resources_count(struct kube *client, const struct api_resource *resource, uint64_t revision,
			uint64_t deadline, uint64_t *count, struct err *err);
