#include "store/last_drill.h"

#include "snapshot/drill_report.h"
#include "store/clusters.h"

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

/*
 * *found: the report `object` is valid, and its snapshot has readable metadata and belongs to the
 * cluster of `metadata`.
 */
static int try_report(struct store *store, struct arena *arena, const char *object,
		      const struct metadata *metadata, struct drill_report *out, bool *found,
		      struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(METADATA_MAX), report = BUF_INIT(DRILL_REPORT_MAX);
	const int len = (int)(strlen(object) - strlen(DRILL_REPORT_ENDING));
	const char *file = arena_printf(arena, "%.*s.json", len, object);
	struct store_object ignored;
	struct metadata other;

	if (store_find(store, file, &ignored, found, err))
		return -1;
	*found = *found && !store_read(store, file, &text, err) &&
		 !metadata_read(arena, buf_str(&text), text.len, &other, err) &&
		 !clusters_differ(metadata, &other) && !store_read(store, object, &report, err) &&
		 !drill_report_read(arena, buf_str(&report), report.len, out, err);
	if (err->code == ERR_CONFIG)
		*err = ERR_INIT;
	return err->code ? -1 : 0;
}

int last_drill_find(struct store *store, const struct metadata *metadata, uint64_t *at,
		    struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct newest newest = { .arena = arena };
	struct drill_report report = { .at = 0 };
	bool found = false;

	*at = 0;
	if (store_list(store, "", keep_newest_report, &newest, err))
		return -1;
	for (size_t i = 0; i < newest.count && !found; i++)
		if (try_report(store, arena, newest.list[i].name, metadata, &report, &found, err))
			return err_in(err, "%s", newest.list[i].name);
	*at = report.error ? 0 : report.at;
	return 0;
}
