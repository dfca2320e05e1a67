#include "plugin/save/save.h"

#include "base/log.h"
#include "store/last_drill.h"

void save_outcome_note(struct save_outcome *outcome, const struct save *save,
		       const struct monitoring_settings *settings)
{
	struct err err = ERR_INIT;
	size_t i = 0;

	outcome->cluster = arena_strdup(outcome->arena, save->found->cluster.name);
	while (i < CLUSTER_MEMBERS_MAX &&
	       !(save->chosen[i] && save->parts[i].stage == SAVE_COMPLETE))
		i++;
	if (i == CLUSTER_MEMBERS_MAX)
		return;
	const struct save_part *part = &save->parts[i];
	outcome->snapshot = arena_strdup(outcome->arena, part->object.shown);
	outcome->size = part->metadata.db_size;
	outcome->stored = part->metadata.stored.size;
	outcome->revision = part->metadata.revision;
	if (part->object.store && (settings->metrics_file || settings->push_metrics) &&
	    last_drill_find(part->object.store, &part->metadata, &outcome->drilled, &err))
		log_at(1, "cannot find the last drill: %s", err.text);
}

void save_outcome_report(const struct save_outcome *outcome,
			 const struct monitoring_settings *settings)
{
	struct err err = ERR_INIT;

	if (settings->metrics_file && save_metrics_write(outcome, settings->metrics_file, &err))
		log_at(0, "--metrics-file: %s", err.text);
	if (settings->push_metrics && save_metrics_push(outcome, settings->push_metrics, &err))
		log_at(0, "--push-metrics: %s", err.text);
	if (settings->cronjob && save_cronjob_report(outcome, settings, &err))
		log_at(0, "--cronjob: %s", err.text);
}
