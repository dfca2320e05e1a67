#include "plugin/restore/plan_forecast.h"

#include "base/file.h"
#include "base/log.h"
#include "base/text.h"
#include "plugin/store/store_options.h"
#include "store/catalog.h"

#include <pthread.h>
#include <string.h>
#include <unistd.h>

enum { LOOK_S = 5 };

static void *close_later(void *fd)
{
	sleep(LOOK_S);
	close((int)(intptr_t)fd);
	return NULL;
}

/* Becomes readable after LOOK_S: whatever waits for the store gives up then.  -1: it cannot. */
static int timer_open(void)
{
	pthread_t thread;
	int ends[2];

	if (file_pipe(ends))
		return -1;
	if (!pthread_create(&thread, NULL, close_later, (void *)(intptr_t)ends[1])) {
		pthread_detach(thread);
		return ends[0];
	}
	close(ends[0]);
	close(ends[1]);
	return -1;
}

static int read_drill_report(const struct options *opts, const struct snapshot *snapshot,
			     struct arena *arena, int cancel_fd, struct plan_forecast *out,
			     struct err *err)
{
	scoped(store) struct store *store = NULL;

	if (store_options_open(opts, snapshot->location, cancel_fd, &store, err))
		return -1;
	return catalog_report(store, arena, snapshot->name, snapshot->file.sha256, &out->drill,
			      &out->drilled, err);
}

static const char *drill_command(const struct options *opts, const struct snapshot *snapshot,
				 struct arena *arena)
{
	bool named =
		opts->from && snapshot->location && strcmp(opts->from, snapshot->location) == 0;

	return named ? arena_printf(arena, "kubectl etcd-backup drill %s --from %s", snapshot->name,
				    opts->from)
		     : arena_printf(arena, "kubectl etcd-backup drill %s", snapshot->shown);
}

void plan_forecast_find(const struct options *opts, const struct snapshot *snapshot,
			struct arena *arena, struct plan_forecast *out)
{
	scoped(fd) int limit = timer_open();
	struct err err = ERR_INIT;

	*out = (struct plan_forecast){ .drilled = false };
	/* in a disaster there is no time for a drill, and perhaps no etcd to drill beside */
	if (options_is_dry_run(opts))
		out->hint = drill_command(opts, snapshot, arena);
	if (limit >= 0 && snapshot->location && snapshot->name &&
	    read_drill_report(opts, snapshot, arena, limit, out, &err))
		log_at(2, "no report of a drill: %s", err.text);
}

static const char *short_version(struct arena *arena, const char *version)
{
	size_t len = text_minor_len(version);

	return len ? arena_strndup(arena, version, len) : "of an unknown version";
}

static bool same_minor(const char *a, const char *b)
{
	size_t len = text_minor_len(a);

	return len && len == text_minor_len(b) && memcmp(a, b, len) == 0;
}

static bool drill_had_node(const struct drill_report *drill, const char *node)
{
	for (size_t i = 0; node && i < drill->node_count; i++)
		if (strcmp(drill->nodes[i], node) == 0)
			return true;
	return false;
}

const char *plan_forecast_mismatch(const struct drill_report *drill, const struct cluster *now,
				   struct arena *arena)
{
	if (!drill->forecast_ms)
		return "it started no API server";
	if (drill->members != now->count)
		return arena_printf(arena, "it had %llu member%s, and this cluster has %zu",
				    (unsigned long long)drill->members,
				    drill->members == 1 ? "" : "s", now->count);
	for (size_t i = 0; i < now->count; i++) {
		const struct member *m = &now->members[i];
		/*
		 * with --nodes a node may be called by its address; kubeadm calls the member as the
		 * node
		 */
		if (!drill_had_node(drill, m->node) && !drill_had_node(drill, m->name))
			return arena_printf(arena, "%s was not among its nodes",
					    m->node ? m->node : m->name);
		if (text_minor_len(m->version) && !same_minor(drill->etcd, m->version))
			return arena_printf(arena, "it ran etcd %s, and %s has %s",
					    short_version(arena, drill->etcd), m->node,
					    short_version(arena, m->version));
	}
	return NULL;
}

const char *plan_forecast_words(const struct plan_forecast *forecast, const struct cluster *cluster,
				struct arena *arena)
{
	const struct drill_report *drill = &forecast->drill;
	char when[21];

	if (!forecast->drilled && !forecast->hint)
		return NULL;
	if (!forecast->drilled)
		return arena_printf(arena, "not known; to measure it: %s", forecast->hint);
	time_text(drill->at, when);
	const char *mismatch = plan_forecast_mismatch(drill, cluster, arena);
	if (mismatch)
		return arena_printf(arena, "not known; the drill of %s does not apply: %s", when,
				    mismatch);
	return arena_printf(arena, "API down for about %llu s (from the drill of %s)",
			    (unsigned long long)(drill->forecast_ms + 500) / 1000, when);
}

struct tree *plan_forecast_document(const struct plan_forecast *forecast,
				    const struct cluster *cluster, struct arena *arena)
{
	char when[21];

	if (!forecast->drilled || plan_forecast_mismatch(&forecast->drill, cluster, arena))
		return NULL;
	struct tree *map = tree_map(arena);
	time_text(forecast->drill.at, when);
	tree_set_number(arena, map, "apiDownMilliseconds", forecast->drill.forecast_ms);
	tree_set_string(arena, map, "drilledAt", when);
	return map;
}
