#include "plugin/save/save.h"

#include "base/log.h"
#include "store/last_drill.h"

/* A drill that failed does not count. */
static uint64_t last_drill(struct arena *arena, const struct save_part *part)
{
	struct last_drill drill = { .name = NULL };
	struct err err = ERR_INIT;
	uint64_t at = 0;

	if (last_drill_find(part->object.store, arena, part->object.shown, &part->recipe, &drill,
			    &err))
		log_at(1, "cannot find the last drill: %s", err.text);
	const char *when = tree_string(drill.report, "at");
	return tree_is_true(drill.report, "ok") && when && !parse_time(when, &at) ? at : 0;
}

void save_outcome_note(struct save_outcome *outcome, const struct save *save)
{
	const struct options *opts = save->opts;
	size_t i = 0;

	outcome->cluster = arena_strdup(outcome->arena, save->found->cluster.name);
	while (i < CLUSTER_MEMBERS_MAX && !(save->chosen[i] && save->parts[i].stage == SAVE_WHOLE))
		i++;
	if (i == CLUSTER_MEMBERS_MAX)
		return;
	const struct save_part *part = &save->parts[i];
	outcome->snapshot = arena_strdup(outcome->arena, part->object.shown);
	outcome->size = part->recipe.db_size;
	outcome->stored = part->recipe.stored.size;
	outcome->revision = part->recipe.revision;
	if (part->object.store && (opts->metrics_file || opts->push_metrics))
		outcome->drilled = last_drill(outcome->arena, part);
}

void save_outcome_report(const struct save_outcome *outcome, const struct options *opts)
{
	struct err err = ERR_INIT;

	if (opts->metrics_file && save_metrics_write(outcome, opts->metrics_file, &err))
		log_at(0, "--metrics-file: %s", err.text);
	if (opts->push_metrics && save_metrics_push(outcome, opts->push_metrics, &err))
		log_at(0, "--push-metrics: %s", err.text);
	if (opts->cronjob && save_cronjob_report(outcome, opts, &err))
		log_at(0, "--cronjob: %s", err.text);
}
