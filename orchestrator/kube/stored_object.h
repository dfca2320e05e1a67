/*
 * stored_object: a Kubernetes object as kube-apiserver stores it in etcd, as a tree; and whether an
 * API server could read it.
 */
#pragma once

#include "base/tree.h"

/*
 * The object in the arena, with the names of its JSON form.  Of a protocol buffer it has only the
 * fields in stored_object.c, and none that is 0 or empty.  NULL: it is encrypted, or in another format.
 */
const struct tree *stored_object_read(struct arena *arena, const void *value, size_t len);

/* metadata.NAME as a text; NULL if there is none, or no object. */
const char *stored_object_meta(const struct tree *object, const char *name);

/* Whether it has a deletionTimestamp.  NULL has none. */
bool stored_object_is_deleting(const struct tree *object);

bool stored_object_is_encrypted(const void *value, size_t len);

/*
 * Whether an API server with this EncryptionConfiguration (NULL: none) has a provider for the value,
 * judging by the name of its key.  `group` is "" for the core group.
 */
bool stored_object_has_provider(const struct tree *config, const char *resource, const char *group,
				const void *value, size_t len);
