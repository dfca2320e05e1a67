#include "plugin/save/outcome.h"

#include "plugin/status/status.h"
#include "store/last_drill.h"

void save_outcome_note(struct save_outcome *outcome, const struct save_result *saved,
		       const struct monitoring_settings *settings)
{
	const struct saved_snapshot *first = saved->snapshots;
	struct err err = ERR_INIT;

	if (!saved->count)
		return;
	outcome->snapshot = arena_strdup(outcome->arena, first->name);
	outcome->size = first->metadata->db_size;
	outcome->stored = first->metadata->stored.size;
	outcome->revision = first->metadata->revision;
	if (!first->store || (!settings->metrics_file && !settings->push_metrics))
		return;
	if (last_drill_find(first->store, first->metadata, &outcome->drilled, &err))
		log_at(1, "cannot find the last drill: %s", err.text);
	if (wal_state_read(first->store, first->metadata->cluster_uid, &outcome->wal_state, &err))
		log_at(1, "cannot tell whether a WAL is expected: %s", err.text);
}

void save_outcome_note_files(struct save_outcome *outcome, const struct save_result *saved,
			     const struct monitoring_settings *settings)
{
	const struct saved_snapshot *first = saved->snapshots;
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	struct backup_status backup = { .url = settings->store->to };
	struct err err = ERR_INIT;

	if (!saved->count || !backup.url || (!settings->metrics_file && !settings->push_metrics))
		return;
	if (catalog_read(first->store, &catalog, &err)) {
		log_warning(
			"the metrics do not say whether the store could rebuild the cluster: %s",
			err.text);
		return;
	}
	for (size_t i = 0; i < catalog.count; i++)
		if (text_same(catalog.entries[i].name, first->name))
			backup.newest = &catalog.entries[i];
	status_find_rebuild(outcome->arena, first->metadata, &catalog, &backup);
	outcome->has_files = backup.keys && !backup.lacks_files ? CHOICE_TRUE : CHOICE_FALSE;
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
