/*
 * Looks up each key of one database in the other, in both directions, so that only the returned
 * names need to be sorted.
 */
#include "db/db_diff.h"

#include <stdlib.h>

/* A name to return; its bytes are still in the database. */
struct changed_key {
	struct bolt_slice key, name;
	enum diff_change change;
	size_t place;
};

struct comparison {
	const struct etcd_db *other; /* where to look up the keys */
	bool backwards;              /* the keys are those of `from` */
	const char *prefix;          /* of those keys */
	struct object_places places;
	struct diff_count *counts; /* indexed by place number */
	struct diff_options options;
	struct changed_key *names; /* room for twice options.names */
	size_t name_count;
	struct db_diff diff;
};

static int compare_by_key(const void *left, const void *right)
{
	const struct changed_key *a = left, *b = right;

	return bolt_compare(a->key, b->key);
}

/* Sorts the names, and keeps those with the lowest keys. */
static void drop_highest_names(struct comparison *r)
{
	qsort(r->names, r->name_count, sizeof(*r->names), compare_by_key);
	if (r->name_count <= r->options.names)
		return;
	r->diff.names_left_out += r->name_count - r->options.names;
	r->name_count = r->options.names;
}

static void add_change(struct comparison *r, struct bolt_slice key, enum diff_change change)
{
	char resource[OBJECT_RESOURCE_TEXT];
	struct object_name name;
	bool self_changing;
	size_t i;

	object_name_of(r->prefix, key, &name);
	object_resource_text(&name, resource);
	self_changing = object_changes_by_itself(&name);
	(self_changing ? r->diff.self_changing : r->diff.count)[change]++;
	i = object_places_number(&r->places, resource, name.namespace_);
	if (i == r->places.max)
		r->diff.left_out[change]++;
	else
		(self_changing ? r->counts[i].self_changing : r->counts[i].count)[change]++;
	if (r->options.names && (!self_changing || r->options.also_self_changing))
		r->names[r->name_count++] = (struct changed_key){ key, name.name, change, i };
	if (r->name_count && r->name_count == 2 * r->options.names)
		drop_highest_names(r);
}

static int compare_key(void *arg, const struct etcd_kv *kv, struct err *err)
{
	struct comparison *r = arg;
	struct bolt_slice value, before;
	struct etcd_kv other;

	if (!etcd_keys_find(r->other->keys, kv->key, &other)) {
		add_change(r, kv->key, r->backwards ? DIFF_REMOVED : DIFF_ADDED);
		return 0;
	}
	if (r->backwards) /* already compared in the first pass */
		return 0;
	if (!etcd_kv_value(kv, &value) || !etcd_kv_value(&other, &before))
		return err_set(err, ERR_CORRUPT, "a database changed while being read");
	if (bolt_compare(value, before))
		add_change(r, kv->key, DIFF_CHANGED);
	else
		r->diff.same++;
	return 0;
}

static int compare_by_place(const void *left, const void *right)
{
	const struct diff_count *a = left, *b = right;
	int order = strcmp(a->resource, b->resource);

	return order ? order : strcmp(a->namespace_, b->namespace_);
}

static void copy_places(struct comparison *r)
{
	struct db_diff *d = &r->diff;

	d->place_count = r->places.count;
	d->places = arena_alloc(d->arena, (d->place_count + 1) * sizeof(*d->places));
	for (size_t i = 0; i < d->place_count; i++) {
		r->counts[i].resource = r->places.list[i].resource;
		r->counts[i].namespace_ = r->places.list[i].namespace_;
		d->places[i] = r->counts[i];
	}
	qsort(d->places, d->place_count, sizeof(*d->places), compare_by_place);
}

static void copy_names(struct comparison *r)
{
	struct db_diff *d = &r->diff;

	drop_highest_names(r);
	d->names = arena_alloc(d->arena, (r->name_count + 1) * sizeof(*d->names));
	d->name_count = r->name_count;
	for (size_t i = 0; i < r->name_count; i++) {
		const struct changed_key *n = &r->names[i];
		size_t len = n->name.len < OBJECT_KEY_SHOWN ? n->name.len : OBJECT_KEY_SHOWN;
		d->names[i].change = n->change;
		if (n->place < r->places.max)
			d->names[i].place = bsearch(&r->counts[n->place], d->places, d->place_count,
						    sizeof(*d->places), compare_by_place);
		d->names[i].name =
			arena_strndup(d->arena, len ? (const char *)n->name.data : "", len);
	}
}

static int compare_databases(struct comparison *r, struct etcd_db *from, struct etcd_db *to,
			     struct err *err)
{
	if (etcd_db_keys_at(from, from->revision, err) || etcd_db_keys_at(to, to->revision, err))
		return -1;
	r->other = from;
	r->prefix = to->prefix;
	if (etcd_keys_each(to->keys, compare_key, r, err))
		return -1;
	r->other = to;
	r->prefix = from->prefix;
	r->backwards = true;
	return etcd_keys_each(from->keys, compare_key, r, err);
}

int db_diff_read(struct etcd_db *from, struct etcd_db *to, const struct diff_options *options,
		 struct db_diff *out, struct err *err)
{
	struct arena *arena = arena_new();
	struct comparison r = { .options = *options, .diff.arena = arena };

	if (r.options.names > DIFF_NAMES_MAX)
		r.options.names = DIFF_NAMES_MAX;
	r.places = object_places_new(arena, DIFF_PLACES_MAX);
	r.counts = mem_zalloc(DIFF_PLACES_MAX * sizeof(*r.counts));
	r.names = mem_alloc(2 * r.options.names * sizeof(*r.names));
	int failed = compare_databases(&r, from, to, err);
	if (failed) {
		arena_free(arena);
	} else {
		copy_places(&r);
		copy_names(&r);
		*out = r.diff;
	}
	object_places_release(&r.places);
	free(r.counts);
	free(r.names);
	return failed ? -1 : 0;
}

void db_diff_release(struct db_diff *diff)
{
	arena_free(diff->arena);
	*diff = (struct db_diff){ 0 };
}
