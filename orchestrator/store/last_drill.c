#include "store/last_drill.h"

#include "base/json.h"
#include "snapshot/drill_report.h"
#include "store/clusters.h"

#include <string.h>

/* We read several reports, because the newest ones may belong to other clusters. */
enum { REPORTS_MAX = 32 };

struct newest {
	struct arena *arena;
	struct store_object list[REPORTS_MAX]; /* newest first */
	size_t count;
};

static int keep_newest_report(void *arg, const struct store_object *object, struct err *err)
{
	struct newest *newest = arg;
	size_t at = newest->count;

	(void)err;
	if (!drill_report_is_name(object->name))
		return 0;
	while (at && newest->list[at - 1].at < object->at)
		at--;
	if (at == REPORTS_MAX)
		return 0;
	if (newest->count < REPORTS_MAX)
		newest->count++;
	for (size_t i = newest->count - 1; i > at; i--)
		newest->list[i] = newest->list[i - 1];
	newest->list[at] = *object;
	newest->list[at].name = arena_strdup(newest->arena, object->name);
	return 0;
}

/* *same: the snapshot `name` has a readable recipe and belongs to the cluster of `recipe`. */
static int is_same_cluster(struct store *store, struct arena *arena, const char *name,
			   const struct recipe *recipe, bool *same, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(RECIPE_MAX);
	const char *file = arena_printf(arena, "%s.json", name);
	struct store_object object;
	struct recipe other;
	bool found;

	*same = false;
	if (store_find(store, file, &object, &found, err) || !found)
		return err->code ? -1 : 0;
	if (!store_read(store, file, &text, err) &&
	    !recipe_read(arena, buf_str(&text), text.len, &other, err)) {
		*same = !clusters_differ(recipe, &other);
		return 0;
	}
	if (err->code != ERR_CONFIG)
		return -1;
	*err = ERR_INIT;
	return 0;
}

/* NULL: the report is invalid, or the store failed; only the latter sets err. */
static const struct tree *read_report(struct store *store, struct arena *arena, const char *name,
				      struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(DRILL_REPORT_MAX);
	struct drill_report report;

	if (!store_read(store, name, &text, err) &&
	    !drill_report_read(arena, buf_str(&text), text.len, &report, err))
		return json_parse(arena, buf_str(&text), text.len, DRILL_REPORT_MAX, err);
	if (err->code == ERR_CONFIG)
		*err = ERR_INIT;
	return NULL;
}

/* Sets *out if the report `object` belongs to the cluster. */
static int try_report(struct store *store, struct arena *arena, const char *object,
		      const char *name, const struct recipe *recipe, struct last_drill *out,
		      struct err *err)
{
	size_t len = strlen(object) - (sizeof(DRILL_REPORT_ENDING) - 1);
	const char *drilled = arena_strndup(arena, object, len);
	bool same = strcmp(drilled, name) == 0;

	if (!same && recipe && is_same_cluster(store, arena, drilled, recipe, &same, err))
		return -1;
	const struct tree *report = same ? read_report(store, arena, object, err) : NULL;
	if (report)
		*out = (struct last_drill){ drilled, report };
	return err->code ? -1 : 0;
}

int last_drill_find(struct store *store, struct arena *arena, const char *name,
		    const struct recipe *recipe, struct last_drill *out, struct err *err)
{
	struct newest newest = { .arena = arena };

	*out = (struct last_drill){ NULL, NULL };
	if (store_list(store, recipe ? "" : name, keep_newest_report, &newest, err))
		return -1;
	for (size_t i = 0; i < newest.count && !out->report; i++)
		if (try_report(store, arena, newest.list[i].name, name, recipe, out, err))
			return err_in(err, "%s", newest.list[i].name);
	return 0;
}
