/*
 * object_counts: counts the current Kubernetes objects of a database, and their bytes, by resource
 * and namespace, and finds the largest.  Reads only the sizes of values.
 */
#pragma once

#include "db/etcd_db.h"
#include "db/object_name.h"

enum {
	OBJECT_RESOURCES_MAX = 2048,
	OBJECT_PLACES_MAX = 16384,
	OBJECT_LARGEST_MAX = 256,
};

struct object_count {
	const char *resource;   /* as kubectl names it; "": not a Kubernetes object */
	const char *namespace_; /* "": cluster-scoped, or the total of all namespaces */
	uint64_t count;
	uint64_t bytes; /* of keys, values and what etcd stores with them */
};

/* One row for each place, in the arena; rows[max] takes what does not fit.  Release `places`. */
struct object_table {
	struct object_places places;
	struct object_count *rows;
};

struct object_table object_table_new(struct arena *arena, size_t max);
void object_table_add(struct object_table *table, const char *resource,
		      struct bolt_slice namespace_, uint64_t bytes);

struct object_large {
	const char *key; /* at most OBJECT_KEY_SHOWN bytes */
	uint64_t bytes;
};

struct object_counts {
	struct arena *arena;
	struct object_count *resources; /* the largest first */
	size_t resource_count;
	struct object_count *places; /* a resource in a namespace; the largest first */
	size_t place_count;
	struct object_large *largest; /* the largest first */
	size_t largest_count;
	struct object_count all;
	struct object_count left_out; /* objects in places beyond OBJECT_PLACES_MAX */
};

/*
 * Counts the objects at the newest revision.  `largest`: how many of the largest to return, at most
 * OBJECT_LARGEST_MAX.  Takes at most 16 MiB of memory.  -1: CORRUPT, FILE.
 */
int object_counts_read(struct etcd_db *db, size_t largest, struct object_counts *out,
		       struct err *err);
void object_counts_release(struct object_counts *objects);
#define object_counts_scoped object_counts_release
