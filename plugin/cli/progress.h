/*
 * progress: shows the steps of a run on stderr while they happen, and records them for the table
 * and the report.
 */
#pragma once

#include "base/buf.h"
#include "etcd/cluster.h"
#include "kube/ready_watch.h"
#include "play/play.h"
#include "snapshot/stream.h"

#include <stdbool.h>

/* Starts are in ms since progress_begin. */
struct progress_step {
	const struct step_type *type;
	bool undo, failed;
	bool node_skipped[CLUSTER_MEMBERS_MAX]; /* the step is not for that host */
	uint64_t start, ms;                     /* of the whole step */
	uint64_t node_start[CLUSTER_MEMBERS_MAX], node_ms[CLUSTER_MEMBERS_MAX];
	bool node_ran[CLUSTER_MEMBERS_MAX];
	const char *node_error[CLUSTER_MEMBERS_MAX]; /* NULL: none */
};

struct progress {
	bool quiet;
	const struct play_ctx *ctx; /* set by progress_show */
	struct arena *arena;        /* keeps the errors; NULL: they are not kept */
	uint64_t began;             /* now_ms() */
	uint64_t committed; /* ms since then; 0: the run has not passed the point of no return */
	const char *commit_text;
	/* Set by the caller, or NULL.  From the commit on `watch` runs, and the caller ends it. */
	const struct kube_settings *endpoint;
	struct ready_watch watch;
	struct fleet *drawn_by; /* its ticks draw the picture; NULL: each step is a line */
	bool cleaning_up;       /* set by the caller: undo steps follow a success */
	size_t number, of;      /* of the step that runs */
	uint64_t timeout_ms;    /* of that step, for each node */
	size_t count;
	struct progress_step steps[2 * PLAYBOOK_STEPS_MAX];
};

/* Empties the record and starts its clock. */
void progress_begin(struct progress *progress, struct arena *arena, bool quiet);

/*
 * Replaces the log lines with a live display of the step, each node and the API downtime, until
 * progress_hide().  Does nothing in quiet mode or without a terminal.
 */
void progress_show(struct progress *progress, const struct play_ctx *ctx, struct fleet *fleet);
void progress_hide(struct progress *progress);

/* A meter_display (snapshot/meter_stage.h) that draws a bar.  Only for a terminal. */
void progress_meter(uint64_t done, uint64_t size, uint64_t ms);

/* The events for a run.  Failures are shown on stderr even when it is quiet. */
struct play_events progress_events(struct progress *progress);

/* Prints "10:41:07 words" to stderr, unless it is quiet. */
void progress_line(const struct progress *progress, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

/* The table of steps and seconds per node, to stdout. */
void progress_table(const struct progress *progress, const struct cluster *cluster);

/*
 * Whether every node completed this step (or its undo) and the last attempt succeeded.  False if
 * the run never reached the step or skipped a node.
 */
bool progress_ended_well(const struct progress *progress, const char *type, bool undo);

/*
 * When the first API server stopped, and when the first was ready again, as now_ms().  0: not seen
 * by this process.
 */
struct api_down {
	uint64_t from, until;
};
struct api_down progress_api_down(const struct play_ctx *ctx);

/*
 * From when on a client could write again: an API server was ready, the endpoint led to one (if
 * `watch` has seen that), and no webhook was in the way.  As now_ms(); 0: not seen by this process.
 */
uint64_t progress_first_write(const struct play_ctx *ctx, const struct ready_watch *watch);
