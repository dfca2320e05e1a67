/*
 * outcome: reports a save, a drill or the WAL archive as metrics, and as a CronJob's status.
 */
#pragma once

#include "backup/save.h"
#include "pitr/wal_state.h"

struct monitoring_settings {
	const struct kube_settings *kube;
	const struct store_options *store;
	const char *metrics_file, *push_metrics, *cronjob;
};

struct save_outcome {
	struct arena *arena;
	const char *cluster;   /* its name; NULL: the save ended before it was known */
	uint64_t began;        /* milliseconds, monotonic */
	uint64_t ended;        /* seconds since 1970 */
	const char *snapshot;  /* NULL if none was saved; then the next four are 0 */
	uint64_t size, stored; /* bytes: of the database, and of what is in the store */
	uint64_t revision;
	uint64_t drilled;  /* the cluster's last drill, seconds since 1970; 0: unknown */
	const char *error; /* why it failed; NULL: it did not */
	bool is_drill;     /* a drill of `snapshot`; the sizes are not set */
	/*
	 * of `archive`, seconds since 1970: how far the WAL is stored; when it had a gap.  0: unset
	 */
	uint64_t wal_until, wal_gap;
	bool is_archive, wal_is_healthy;
	struct wal_state wal_state; /* as a save has found it in the store */
	/*
	 * whether the store has the control plane's files for `snapshot`; CHOICE_DEFAULT: not known
	 */
	enum choice has_files;
};

/* Copies the first snapshot of the result, if it has any, into the outcome. */
void save_outcome_note(struct save_outcome *outcome, const struct save_result *saved,
		       const struct monitoring_settings *settings);

/* Sets has_files, if metrics are wanted.  It reads all metadata in the store. */
void save_outcome_note_files(struct save_outcome *outcome, const struct save_result *saved,
			     const struct monitoring_settings *settings);

/* Reports to --metrics-file, --push-metrics and --cronjob.  Failures are only warnings. */
void save_outcome_report(const struct save_outcome *outcome,
			 const struct monitoring_settings *settings);

/* For the metrics see docs/metrics.md.  -1: FILE, KUBE (no response), STORE (refused). */
int save_metrics_write(const struct save_outcome *outcome, const char *path, struct err *err);
int save_metrics_push(const struct save_outcome *outcome, const char *url, struct err *err);

/* -1 (USAGE): it is not "namespace/name".  NULL is allowed. */
int save_cronjob_check(const char *cronjob, struct err *err);
/* Adds an Event to the CronJob and updates the ConfigMap of the same name.  -1: as kube_send. */
int save_cronjob_report(const struct save_outcome *outcome,
			const struct monitoring_settings *settings, struct err *err);
