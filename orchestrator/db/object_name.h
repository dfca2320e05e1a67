/*
 * object_name: finds out which Kubernetes object a key of etcd is.  Keys are
 * PREFIX/RESOURCE/[NAMESPACE/]NAME, or PREFIX/GROUP/RESOURCE/[NAMESPACE/]NAME, where GROUP has a
 * dot.  Also numbers the places (a resource in a namespace), to count objects by them.
 */
#pragma once

#include "base/mem.h"
#include "db/bolt_map.h"

enum {
	OBJECT_WORD_SHOWN = 253, /* longer resources, groups and namespaces are cut */
	OBJECT_KEY_SHOWN = 512,
	OBJECT_RESOURCE_TEXT = 2 * OBJECT_WORD_SHOWN + 2,
};

/* Slices of the key. For a non-Kubernetes key, `resource` is empty and `name` is the whole key. */
struct object_name {
	struct bolt_slice resource, group, namespace_, name;
};

/* prefix: kube-apiserver's --etcd-prefix, without a slash at its end: "/registry". */
void object_name_of(const char *prefix, struct bolt_slice key, struct object_name *out);

/*
 * Finds a database's prefix by the objects that every API server writes at its first start.  Pass
 * the keys oldest first, until it returns true.  Till then `prefix` stays as it was.
 */
#define OBJECT_PREFIX_DEFAULT "/registry"
enum { OBJECT_PREFIX_SIZE = 200 };
bool object_prefix_of(struct bolt_slice key, char prefix[OBJECT_PREFIX_SIZE]);

/* The name that kubectl uses: "pods", "widgets.example.com"; "": no Kubernetes object. */
void object_resource_text(const struct object_name *name, char out[OBJECT_RESOURCE_TEXT]);

/*
 * Whether kubectl would take `word` ("po", "Widget", "widgets.example.com") for that resource,
 * judging by the key alone: the API may be down, or the CRD gone.
 */
bool object_resource_is_called(const char *word, struct bolt_slice plural, struct bolt_slice group);

/*
 * Whether the object changes all the time without a user: events, leases, masterleases,
 * kube-apiserver's mark of the last compaction, and the key without a name that a restore with
 * --bump-revision writes.
 */
bool object_changes_by_itself(const struct object_name *name);

struct object_place {
	const char *resource;
	const char *namespace_; /* "": cluster-scoped */
};

/* All places so far, numbered from 0; their texts are in the arena. */
struct object_places {
	struct arena *arena;
	struct object_place *list;
	uint16_t *index; /* hash table of 2 * max slots: 1 + the number of a place; 0: empty */
	size_t count, max;
};

/* max is at most 65535. */
struct object_places object_places_new(struct arena *arena, size_t max);
void object_places_release(struct object_places *places);

/* Returns the index of a place, adding it if new. Returns places->max if the table is full. */
size_t object_places_number(struct object_places *places, const char *resource,
			    struct bolt_slice namespace_);
