/*
 * drill: restores a snapshot into a temporary cluster, tests that cluster and removes it, on the
 * real cluster's nodes or on the local machine.  commands/drill.c calls these parts in order.
 */
#pragma once

#include "kube/side_effects.h"
#include "play/playbook.h"
#include "plugin/cli/progress.h"
#include "plugin/restore/plan.h"
#include "plugin/run/report/report.h"
#include "snapshot/drill_report.h"

struct drill_settings {
	const struct plan_settings *plan;
	const struct print_settings *print;
	const char *report, *scratch;
	uint64_t timeout_ms; /* 0: none */
	unsigned members;    /* 0: as many as the metadata names, else 1 */
	unsigned port_base;
	enum choice api;
	bool local, no_report;
};

/* What the restored cluster must contain, read from the snapshot file. */
struct drill_snapshot {
	struct etcd_hash hash;            /* HashKV at the newest revision */
	struct side_effects side_effects; /* alarms, etcd's auth, its version */
	struct object_counts objects;     /* this and secrets: only with an API server */
	struct drill_secret secrets[DRILL_SECRETS_MAX]; /* one per encryption key */
	size_t secret_count;
};

/* A large structure.  Its strings are in the plan's arena. */
struct drill {
	const struct drill_settings *settings;
	struct plan plan;
	struct discovery
		discovery; /* the real cluster; with --local the members on the local machine */
	struct drill_snapshot snapshot;
	struct drill_report report; /* printed, and kept beside the snapshot */

	/* for --report */
	struct report page; /* began_at is 0 until something is played */
	struct progress progress;
	struct drill_report shown; /* `report`, plus the checks that a failed drill had passed */
};

/* Frees what a drill holds once plan_begin() has been called. */
void drill_release(struct drill *drill);

/*
 * drill_snapshot.c.  Opens and fully verifies the snapshot named by report.snapshot.  If it is
 * damaged, also prints (-o json) and saves the report, so the caller need not.  -1: as
 * snapshot_open and verify_snapshot.
 */
int drill_snapshot_read(struct drill *drill, struct err *err);
/* Copies the values that the steps must find from the snapshot into ctx and out. */
void drill_snapshot_expect(const struct drill *drill, struct play_ctx *ctx, struct play_drill *out);

/* Each prepares the plan, plays playbooks/drill.yaml and cleans up.  Returns as drill_play(). */
int drill_nodes(struct drill *drill, struct err *err);
int drill_local(struct drill *drill, struct err *err);

/*
 * drill_play.c.  Plays the playbook, undoes it, and fills `report` and `page`.  A run without a
 * name has no journal.  Returns 0, -1, or the exit status 5: something is left on a node.
 */
int drill_play(struct drill *drill, const struct playbook *book, struct err *err);

/*
 * For drill and browse: plays play->playbook for the plan with a journal, calls `work` (may be
 * NULL) when that is done, and undoes it.  *progress must have been begun.  Returns the result of
 * `work`, or as drill_play().  The page gets the journal, the outcome and the times.
 */
typedef int drill_work_fn(void *arg, struct err *err);
int drill_play_and_undo(struct plan *plan, struct play *play, struct progress *progress,
			drill_work_fn *work, void *arg, struct report *page, struct err *err);

/*
 * drill_output.c.  Keeps the report beside the snapshot, unless --no-report.  -1: ALARM, which is
 * exit status 3.
 */
int drill_output_keep(const struct drill *drill, struct err *err);
/*
 * Prints the report, saves it if the drill passed or the snapshot is at fault, and writes the
 * --report file.  status: what the drill returned.  Returns status, or -1.
 */
int drill_output(struct drill *drill, int status, struct err *err);

/* --- drill_nodes.c: setting up a temporary cluster on the nodes, for both drill and browse. */

/* Validates --members, --scratch and --port-base.  -1: USAGE. */
int drill_nodes_check_flags(const struct drill_settings *settings, struct err *err);

/*
 * Turns the plan for the real cluster into one for the temporary cluster.  Ports, time limit and
 * etcd binary come from the flags; limit_s (seconds) applies without --timeout.  The plan borrows
 * `drill`; the caller sets its other fields.  -1: as drill_cluster and plan_members.
 */
int drill_nodes_settle(const struct drill_settings *settings, struct plan *plan,
		       const struct discovery *discovery, struct play_drill *drill,
		       uint64_t limit_s, struct err *err);

/* --- drill_results.c: what a drill has proved and measured, put into its report. */

/* Adds what each successful step has proved, and the warnings. */
void drill_results_checks(const struct plan *plan, const struct discovery *discovery,
			  const struct progress *progress, struct drill_report *report);

/* Adds each step's duration; all undos count as one step, "remove". */
void drill_results_steps(const struct progress *progress, struct drill_report *report);

/* Sets the local machine's name, the program's version, and `way`: "local" or "nodes". */
void drill_results_host(const struct plan *plan, const char *way, struct drill_report *report);

/* Sets the member count, the nodes and the etcd version.  Warns of nodes without a cgroup. */
void drill_results_nodes(const struct plan *plan, struct drill_report *report);

/* Estimates a restore's API downtime from the drill's timings, in ms. */
uint64_t drill_results_forecast(const struct plan *plan, const struct progress *progress);

/* --- drill_cleanup.c: removes what a killed drill or browse has left on the nodes. */

/*
 * Undoes the drills and browses that are certainly dead: their process on the local machine is
 * gone, or they are well past their time limit.  -1: as find_run and run_playbook.
 */
int drill_cleanup(const struct drill_settings *settings, const struct discovery *discovery,
		  struct err *err);
