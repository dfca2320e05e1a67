#include "store/overview.h"

#include "base/mem.h"
#include "store/catalog.h"

#include <stdlib.h>
#include <string.h>

enum { DAY = 24 * 3600, GROWTH_DAYS = 30, INTERVALS = 3 };

/* A stored object.  Sorting groups items by cluster, then by save. */
struct item {
	const char *name, *cluster;
	uint64_t taken_at, size, at;
};

struct items {
	struct arena *arena;
	struct item *list;
	size_t count, capacity, unnamed;
};

static void items_scoped(struct items *items)
{
	free(items->list);
}

struct save {
	uint64_t at, size;
};

static int add_item(void *arg, const struct store_object *object, struct err *err)
{
	struct items *items = arg;
	const char *slash = strrchr(object->name, '/'), *name = slash ? slash + 1 : object->name;
	struct item item = { .size = object->size, .at = object->at };
	size_t len = catalog_name_cluster(name, &item.taken_at);

	(void)err;
	if (!len) {
		items->unnamed += text_ends(name, ".json") && !drill_report_is_name(name);
		return 0;
	}
	item.name = arena_strdup(items->arena, object->name);
	item.cluster =
		arena_strndup(items->arena, object->name, (size_t)(name - object->name) + len);
	if (items->count == items->capacity) {
		items->capacity = items->capacity * 2 + 256;
		items->list = mem_grow(items->list, items->capacity * sizeof(*items->list));
	}
	items->list[items->count++] = item;
	return 0;
}

static int by_save(const void *a, const void *b)
{
	const struct item *one = a, *other = b;
	int order = strcmp(one->cluster, other->cluster);

	if (!order && one->taken_at != other->taken_at)
		order = one->taken_at < other->taken_at ? -1 : 1;
	return order ? order : strcmp(one->name, other->name);
}

static int by_length(const void *a, const void *b)
{
	const uint64_t *one = a, *other = b;

	return *one < *other ? -1 : *one > *other;
}

/* Uses recent intervals, as older saves are pruned, and their median, to ignore a manual save. */
static uint64_t usual_interval(const struct save *saves, size_t count)
{
	uint64_t lengths[INTERVALS];
	size_t n = 0;

	while (n < INTERVALS && n + 1 < count) {
		lengths[n] = saves[count - 1 - n].at - saves[count - 2 - n].at;
		n++;
	}
	if (n)
		qsort(lengths, n, sizeof(*lengths), by_length);
	return n ? lengths[n / 2] : 0;
}

static void summarise_saves(struct cluster_overview *c, const struct save *saves, size_t count)
{
	size_t first = 0;

	if (!count)
		return;
	const struct save *last = &saves[count - 1];
	while (saves[first].at + GROWTH_DAYS * DAY < last->at)
		first++;
	uint64_t seconds = last->at - saves[first].at;
	c->saves = count;
	c->last_save = last->at;
	c->size = last->size;
	c->interval = usual_interval(saves, count);
	c->growth_known = seconds >= DAY;
	if (c->growth_known)
		c->growth =
			((int64_t)last->size - (int64_t)saves[first].size) * DAY / (int64_t)seconds;
}

/* Returns the new count.  The metadata files of --all-members are one save; the largest size counts. */
static size_t add_save(struct save *saves, size_t count, const struct item *metadata, uint64_t size)
{
	/* A name later than the store's timestamp comes from a clock that was ahead. */
	uint64_t at = metadata->at && metadata->at < metadata->taken_at ? metadata->at
									: metadata->taken_at;

	if (!count || at > saves[count - 1].at) {
		saves[count++] = (struct save){ at, size };
	} else if (size > saves[count - 1].size) {
		saves[count - 1].size = size;
	}
	return count;
}

/* Summarises the leading items that belong to one cluster.  Returns how many there are. */
static size_t read_cluster(const struct item *items, size_t count, struct save *saves,
			   struct cluster_overview *out)
{
	const struct item *database = NULL; /* the last one that was seen */
	size_t i = 0, save_count = 0;

	*out = (struct cluster_overview){ .name = items->cluster };
	for (; i < count && strcmp(items[i].cluster, out->name) == 0; i++) {
		const struct item *item = &items[i];
		const char *rest = item->name + strlen(item->cluster);
		size_t stem =
			strlen(item->name) - strlen("json"); /* of a metadata file: "prod-TIME." */
		out->stored += item->size;
		if (drill_report_is_name(item->name))
			out->last_drill = item->at > out->last_drill ? item->at : out->last_drill;
		else if (!text_ends(item->name, ".json"))
			database = strstr(rest, ".db") ? item : database;
		else if (database && strncmp(database->name, item->name, stem) == 0)
			save_count = add_save(saves, save_count, item, database->size);
	}
	summarise_saves(out, saves, save_count);
	return i;
}

int overview_read(struct store *store, struct arena *arena, struct overview *out, struct err *err)
{
	scoped(items) struct items items = { .arena = arena };
	struct overview found = { .count = 0 };

	if (store_list_below(store, add_item, &items, err))
		return -1;
	if (items.count)
		qsort(items.list, items.count, sizeof(*items.list), by_save);
	struct save *saves = arena_alloc(arena, (items.count + 1) * sizeof(*saves));
	found.clusters = arena_alloc(arena, (items.count + 1) * sizeof(*found.clusters));
	for (size_t at = 0; at < items.count;)
		at += read_cluster(&items.list[at], items.count - at, saves,
				   &found.clusters[found.count++]);
	found.unnamed = items.unnamed;
	*out = found;
	return 0;
}
