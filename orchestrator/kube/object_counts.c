#include "kube/object_counts.h"

#include <stdlib.h>

/* Its bytes are still in the database. */
struct large_key {
	struct bolt_slice key;
	uint64_t bytes;
};

struct reading {
	const char *prefix;
	struct object_table resources, places;
	struct large_key largest[OBJECT_LARGEST_MAX]; /* the largest first */
	size_t largest_count, largest_max;
	struct object_count all;
};

struct object_table object_table_new(struct arena *arena, size_t max)
{
	struct object_count *rows = arena_alloc(arena, (max + 1) * sizeof(*rows));

	rows[max].resource = rows[max].namespace_ = "";
	return (struct object_table){ object_places_new(arena, max), rows };
}

void object_table_add(struct object_table *table, const char *resource,
		      struct bolt_slice namespace_, uint64_t bytes)
{
	const size_t i = object_places_number(&table->places, resource, namespace_);

	if (i < table->places.max) {
		table->rows[i].resource = table->places.list[i].resource;
		table->rows[i].namespace_ = table->places.list[i].namespace_;
	}
	table->rows[i].count++;
	table->rows[i].bytes += bytes;
}

/* Ties are broken by name, so that the result does not depend on the visiting order. */
static bool is_larger(uint64_t bytes, struct bolt_slice key, const struct large_key *other)
{
	return bytes != other->bytes ? bytes > other->bytes : bolt_compare(key, other->key) < 0;
}

static void keep_if_large(struct reading *r, struct bolt_slice key, uint64_t bytes)
{
	size_t n = r->largest_count, i;

	if (key.len > OBJECT_KEY_SHOWN)
		key.len = OBJECT_KEY_SHOWN;
	if (!r->largest_max || (n == r->largest_max && !is_larger(bytes, key, &r->largest[n - 1])))
		return;
	if (n == r->largest_max)
		n--;
	for (i = n; i && is_larger(bytes, key, &r->largest[i - 1]); i--)
		r->largest[i] = r->largest[i - 1];
	r->largest[i] = (struct large_key){ key, bytes };
	r->largest_count = n + 1;
}

static int count_object(void *arg, const struct etcd_kv *kv, struct err *err)
{
	struct reading *r = arg;
	uint64_t bytes = kv->key.len + kv->stored.len;
	char resource[OBJECT_RESOURCE_TEXT];
	struct object_name name;

	(void)err;
	object_name_of(r->prefix, kv->key, &name);
	object_resource_text(&name, resource);
	r->all.count++;
	r->all.bytes += bytes;
	object_table_add(&r->resources, resource, (struct bolt_slice){ 0 }, bytes);
	object_table_add(&r->places, resource, name.namespace_, bytes);
	keep_if_large(r, kv->key, bytes);
	return 0;
}

static int compare_largest_first(const void *left, const void *right)
{
	const struct object_count *a = left, *b = right;
	int order = strcmp(a->resource, b->resource);

	if (a->bytes != b->bytes)
		return a->bytes < b->bytes ? 1 : -1;
	return order ? order : strcmp(a->namespace_, b->namespace_);
}

static void write_result(struct arena *arena, struct reading *r, struct object_counts *out)
{
	struct object_large *largest =
		arena_alloc(arena, (r->largest_count + 1) * sizeof(*largest));

	for (size_t i = 0; i < r->largest_count; i++)
		largest[i] = (struct object_large){ bolt_strdup(arena, r->largest[i].key),
						    r->largest[i].bytes };
	*out = (struct object_counts){ .arena = arena,
				       .resources = r->resources.rows,
				       .resource_count = r->resources.places.count,
				       .places = r->places.rows,
				       .place_count = r->places.places.count,
				       .largest = largest,
				       .largest_count = r->largest_count,
				       .all = r->all,
				       .left_out = r->places.rows[OBJECT_PLACES_MAX] };
	qsort(out->resources, out->resource_count, sizeof(*out->resources), compare_largest_first);
	qsort(out->places, out->place_count, sizeof(*out->places), compare_largest_first);
}

int object_counts_read(struct etcd_db *db, size_t largest, struct object_counts *out,
		       struct err *err)
{
	struct reading r = { .prefix = db->prefix, .all = { .resource = "", .namespace_ = "" } };

	if (etcd_db_keys_at(db, db->revision, err))
		return -1;
	struct arena *arena = arena_new();
	r.largest_max = largest < OBJECT_LARGEST_MAX ? largest : OBJECT_LARGEST_MAX;
	r.resources = object_table_new(arena, OBJECT_RESOURCES_MAX);
	r.places = object_table_new(arena, OBJECT_PLACES_MAX);
	int failed = etcd_keys_each(db->keys, count_object, &r, err);
	if (failed)
		arena_free(arena);
	else
		write_result(arena, &r, out);
	object_places_release(&r.resources.places);
	object_places_release(&r.places.places);
	return failed;
}

void object_counts_release(struct object_counts *objects)
{
	arena_free(objects->arena);
	*objects = (struct object_counts){ 0 };
}
