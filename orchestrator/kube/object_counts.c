#include "kube/object_counts.h"

#include <stdlib.h>

/* sums[i] belongs to places.list[i]. */
struct table {
	struct object_places places;
	struct object_count *sums;
};

/* Its bytes are still in the database. */
struct large_key {
	struct bolt_slice key;
	uint64_t bytes;
};

struct reading {
	struct arena *arena;
	const char *prefix;
	struct table resources, places;
	struct large_key largest[OBJECT_LARGEST_MAX]; /* the largest first */
	size_t largest_count, largest_max;
	struct object_count all, left_out;
};

static struct table table_new(struct arena *arena, size_t max)
{
	return (struct table){ .places = object_places_new(arena, max),
			       .sums = mem_zalloc(max * sizeof(struct object_count)) };
}

static void table_free(struct table *table)
{
	object_places_release(&table->places);
	free(table->sums);
}

/* NULL: the table is full. */
static struct object_count *table_row(struct table *table, const char *resource,
				      struct bolt_slice namespace_)
{
	size_t i = object_places_number(&table->places, resource, namespace_);

	return i == table->places.max ? NULL : &table->sums[i];
}

static void add_object(struct object_count *to, uint64_t bytes)
{
	to->count++;
	to->bytes += bytes;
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
	struct object_count *row;
	struct object_name name;

	(void)err;
	object_name_of(r->prefix, kv->key, &name);
	object_resource_text(&name, resource);
	add_object(&r->all, bytes);
	row = table_row(&r->resources, resource, (struct bolt_slice){ 0 });
	if (row)
		add_object(row, bytes);
	row = table_row(&r->places, resource, name.namespace_);
	add_object(row ? row : &r->left_out, bytes);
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

static struct object_count *sort_counts(struct arena *arena, const struct table *table)
{
	size_t count = table->places.count;
	struct object_count *out = arena_alloc(arena, (count + 1) * sizeof(*out));

	for (size_t i = 0; i < count; i++)
		out[i] = (struct object_count){ .resource = table->places.list[i].resource,
						.namespace_ = table->places.list[i].namespace_,
						.count = table->sums[i].count,
						.bytes = table->sums[i].bytes };
	qsort(out, count, sizeof(*out), compare_largest_first);
	return out;
}

static void write_result(struct reading *r, struct object_counts *out)
{
	struct object_large *largest =
		arena_alloc(r->arena, (r->largest_count + 1) * sizeof(*largest));

	for (size_t i = 0; i < r->largest_count; i++)
		largest[i] = (struct object_large){ bolt_strdup(r->arena, r->largest[i].key),
						    r->largest[i].bytes };
	r->all.resource = r->all.namespace_ = "";
	r->left_out.resource = r->left_out.namespace_ = "";
	*out = (struct object_counts){ .arena = r->arena,
				       .resources = sort_counts(r->arena, &r->resources),
				       .resource_count = r->resources.places.count,
				       .places = sort_counts(r->arena, &r->places),
				       .place_count = r->places.places.count,
				       .largest = largest,
				       .largest_count = r->largest_count,
				       .all = r->all,
				       .left_out = r->left_out };
}

int object_counts_read(struct etcd_db *db, size_t largest, struct object_counts *out,
		       struct err *err)
{
	struct reading r = { .prefix = db->prefix,
			     .largest_max =
				     largest < OBJECT_LARGEST_MAX ? largest : OBJECT_LARGEST_MAX };

	if (etcd_db_keys_at(db, db->revision, err))
		return -1;
	r.arena = arena_new();
	r.resources = table_new(r.arena, OBJECT_RESOURCES_MAX);
	r.places = table_new(r.arena, OBJECT_PLACES_MAX);
	int failed = etcd_keys_each(db->keys, count_object, &r, err);
	if (failed)
		arena_free(r.arena);
	else
		write_result(&r, out);
	table_free(&r.resources);
	table_free(&r.places);
	return failed;
}

void object_counts_release(struct object_counts *objects)
{
	arena_free(objects->arena);
	*objects = (struct object_counts){ 0 };
}
