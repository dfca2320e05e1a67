/*
 * object_api: one object through the Kubernetes API: as it is, as it was, and its update.  We have
 * neither the schemas of Kubernetes' protocol buffers nor a KMS, so an API server decodes for us.
 *
 * Results are trees in `arena`.  NULL: as kube_send(); CAUSE_MISSING if there is no such object.
 */
#pragma once

#include "db/bolt_map.h"
#include "etcd/etcd_records.h"
#include "kube/api_resources.h"

static inline struct bolt_slice record_value(const struct etcd_record *record)
{
	return (struct bolt_slice){ (const uint8_t *)record->value, record->len };
}

struct object_api {
	struct kube *kube;
	struct arena *arena;
	const struct api_resource *resource;
	const char *namespace_, *name;
	const char *version; /* of the API: "v1beta1"; NULL: the one that the server prefers */
};

/* As it was at a revision that etcd still has; with 0, as it is. */
const struct tree *object_api_get(const struct object_api *api, uint64_t revision, struct err *err);

/* Replaces it, as the field manager "etcd-backup", and returns what the server has made of it. */
const struct tree *object_api_put(const struct object_api *api, const struct tree *object,
				  bool dry_run, struct err *err);

/*
 * The content of a stored value that is not encrypted, in the API version that it was stored in,
 * which api->version is set to.  A protocol buffer is sent as a dry run of an update, so the object
 * must exist, and the call fails if that update would be refused.
 */
const struct tree *object_api_decode(struct object_api *api, struct bolt_slice value,
				     struct err *err);
