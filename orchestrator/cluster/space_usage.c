#include "cluster/space_usage.h"

#include "etcd/etcd_records.h"
#include "kube/object_counts.h"
#include "steps/step.h"

#include <stdio.h>

enum {
	PAGE_KEYS = 10000,
	SAMPLE_BYTES = 32 << 20, /* of a database that fills its quota */
	PLACES_MAX = 16384,
};

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789.-"

struct survey {
	const struct member *member;
	const char *prefix;
	uint64_t deadline;
	uint64_t stride, seen; /* the value of every stride-th key is read */
	uint64_t live;
	struct object_table resources, namespaces;
};

/* The largest row of that resource, or with NULL of any.  NULL: there is none. */
static const struct object_count *find_largest(const struct object_table *t, const char *resource)
{
	const struct object_count *largest = NULL;

	for (const struct object_count *row = t->rows; row < t->rows + t->places.count; row++)
		if ((!resource || text_same(row->resource, resource)) &&
		    (!largest || row->bytes > largest->bytes))
			largest = row;
	return largest;
}

static void add_record(struct survey *s, const struct etcd_record *record)
{
	const uint64_t bytes = strlen(record->key) + record->len * s->stride;
	char resource[OBJECT_RESOURCE_TEXT];
	struct object_name name;

	object_name_of(s->prefix, bolt_text(record->key), &name);
	object_resource_text(&name, resource);
	if (resource[strspn(resource, NAME_CHARACTERS)]) /* it goes into a command line */
		resource[0] = '\0';
	s->live += bytes;
	object_table_add(&s->resources, resource, bolt_text(""), bytes);
	object_table_add(&s->namespaces, resource, name.namespace_, bytes);
}

/* etcd tells the size of a value only by sending it. */
static int add_page(struct survey *s, struct etcd_client *client, struct etcd_records *page,
		    struct arena *arena, struct err *err)
{
	struct etcd_record **sample = arena_alloc(arena, (page->count + 1) * sizeof(void *));
	size_t count = 0;

	for (size_t i = 0; i < page->count; i++)
		if (s->seen++ % s->stride == 0)
			sample[count++] = &page->list[i];
	if (etcd_records_fetch(client, sample, count, page->revision, arena, err))
		return -1;
	for (size_t i = 0; i < page->count; i++)
		add_record(s, &page->list[i]);
	return 0;
}

static int survey_member(struct node *node, void *arg, struct err *err)
{
	struct survey *s = arg;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, s->member, s->deadline, err);
	struct etcd_range range = { "", "", PAGE_KEYS, .deadline = s->deadline };
	int more = client ? 1 : -1;

	while (more > 0) {
		scoped(etcd_records) struct etcd_records page = { .list = NULL };
		struct arena *values = arena_new();
		more = etcd_records_page(client, &range, values, &page, err);
		if (more >= 0 && add_page(s, client, &page, values, err))
			more = -1;
		if (more > 0)
			range.after = arena_strdup(s->resources.places.arena,
						   page.list[page.count - 1].key);
		arena_wipe(values);
	}
	return more;
}

static void name_largest(const struct survey *s, struct space_usage *out)
{
	const struct object_count *total = find_largest(&s->resources, NULL);

	if (!total)
		return;
	const struct object_count *place = find_largest(&s->namespaces, total->resource);

	snprintf(out->resource, sizeof(out->resource), "%s", total->resource);
	out->namespaced = *total->resource && place && *place->namespace_;
	if (out->namespaced && place->bytes * 2 > total->bytes &&
	    !place->namespace_[strspn(place->namespace_, NAME_CHARACTERS)]) {
		snprintf(out->namespace_, sizeof(out->namespace_), "%s", place->namespace_);
		total = place;
	}
	out->count = total->count;
	out->bytes = total->bytes;
}

static uint64_t lower(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

int space_usage_read(const struct discovery *d, uint64_t deadline, struct space_usage *out,
		     struct err *err)
{
	const struct etcd_status *fullest = NULL;
	uint64_t quota = UINT64_MAX;
	size_t index = 0;

	for (size_t i = 0; i < d->cluster.count; i++) {
		const struct etcd_status *status = &d->hosts[i].status;
		if (!d->hosts[i].answers || status->learner)
			continue;
		quota = lower(quota,
			      status->quota ? status->quota : etcd_quota(&d->cluster.members[i]));
		if (!fullest || status->db_size > fullest->db_size) {
			fullest = status;
			index = i;
		}
	}
	if (!fullest)
		return err_set(err, ERR_ETCD, "no member answers");

	scoped(arena) struct arena *arena = arena_new();
	struct survey s = { .member = &d->cluster.members[index],
			    .prefix = discover_key_prefix(d),
			    .deadline = deadline,
			    .stride = fullest->db_in_use / SAMPLE_BYTES + 1,
			    .resources = object_table_new(arena, PLACES_MAX),
			    .namespaces = object_table_new(arena, PLACES_MAX) };
	const uint64_t in_use = lower(fullest->db_in_use, fullest->db_size);
	const int failed = fleet_run_on(d->fleet, index, survey_member, &s, err);

	*out = (struct space_usage){ .quota = quota,
				     .size = fullest->db_size,
				     .free = fullest->db_size - in_use,
				     .live = lower(s.live, in_use) };
	name_largest(&s, out);
	out->bytes = lower(out->bytes, out->live);
	object_places_release(&s.resources.places);
	object_places_release(&s.namespaces.places);
	return failed ? err_in(err, "%s", d->hosts[index].node.name) : 0;
}

/* A defragmentation fills pages to nine tenths. */
bool space_usage_fits(const struct space_usage *usage)
{
	return quota_has_room(&(struct member){ .quota = usage->quota }, usage->live / 9 * 10);
}

const char *space_usage_text(struct arena *arena, const struct space_usage *usage)
{
	return arena_printf(
		arena,
		"%llu %s%s%s take about %s of the quota of %s; about %s are old revisions, and %s "
		"are free pages",
		(unsigned long long)usage->count,
		*usage->resource ? usage->resource : "keys that are not Kubernetes objects",
		*usage->namespace_ ? " in namespace " : "", usage->namespace_,
		SIZE_TEXT(usage->bytes), SIZE_TEXT(usage->quota),
		SIZE_TEXT(usage->size - usage->free - usage->live), SIZE_TEXT(usage->free));
}

/*
 * Floods are made of Events or custom resources.  Of any other resource, some objects must stay.
 * Those without a namespace may be CRDs or APIServices, on which other objects depend.
 */
static const char *objects_to_delete(struct arena *arena, const struct space_usage *usage)
{
	const bool all = strchr(usage->resource, '.') || text_same(usage->resource, "events");

	if (*usage->namespace_)
		return arena_printf(arena, "-n %s %s", usage->namespace_,
				    all ? "--all" : "NAME...");
	if (usage->namespaced)
		return all ? "-A --all" : "-n NAMESPACE NAME...";
	return "NAME...";
}

const char *space_usage_advice(struct arena *arena, const struct space_usage *usage)
{
	const char *raise = arena_printf(
		arena, "give etcd --quota-backend-bytes=%llu on one node after the other",
		2 * (unsigned long long)usage->quota);

	if (!*usage->resource)
		return raise;
	return arena_printf(arena,
			    "%s; or, if nobody needs these objects, stop what creates them and "
			    "delete them: kubectl delete %s %s --wait=false",
			    raise, usage->resource, objects_to_delete(arena, usage));
}
