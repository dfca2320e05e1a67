/*
 * drill_report: the JSON that a drill stores beside a snapshot, as NAME.drill.json: when and where
 * the snapshot was restored, with which programs, and what was checked in the restored cluster.
 */
#pragma once

#include "base/err.h"
#include "base/tree.h"

#include <stdbool.h>
#include <stdint.h>

enum {
	DRILL_REPORT_MAX = 64 * 1024,
	DRILL_PROOFS_MAX = 48,
	DRILL_STEPS_MAX = 24,
	DRILL_NODES_MAX = 15
};

#define DRILL_REPORT_ENDING ".drill.json"

struct drill_proof {
	const char *name, *message;
};

struct drill_step {
	const char *name;
	uint64_t ms;
};

/* Texts are borrowed, or live in the arena given to drill_report_read(). */
struct drill_report {
	const char *snapshot; /* name */
	const char *sha256;   /* of etcd's file, as in the metadata */
	uint64_t revision;
	uint64_t taken_at; /* seconds since 1970; 0: not known */
	uint64_t at;       /* end of the drill, seconds since 1970 */
	const char *host;  /* the machine that ran it */
	const char *way;   /* where etcd ran: "local" (on `host`) or "nodes" */
	const char *nodes[DRILL_NODES_MAX];
	size_t node_count;
	const char *program, *etcd, *restored_by; /* versions; restored_by also names the tool */
	uint64_t members;
	uint64_t forecast_ms;   /* how long a real restore would stop the API; 0: not known */
	uint64_t unserved;      /* objects whose resources the drill's API server did not serve */
	const char *error;      /* why the drill failed; NULL: it succeeded */
	bool snapshot_at_fault; /* the snapshot caused the failure; not in the JSON */
	struct drill_proof proofs[DRILL_PROOFS_MAX];
	size_t proof_count;
	struct drill_step steps[DRILL_STEPS_MAX];
	size_t step_count;
};

/* The document: kind DrillReport, apiVersion etcd-backup/v1. */
struct tree *drill_report_tree(struct arena *arena, const struct drill_report *report);

/*
 * Reads a report, but only these fields: sha256, at, members, error.
 * -1 (CONFIG): it is not JSON, or of another kind or version, or has no time.
 */
int drill_report_read(struct arena *arena, const char *text, size_t len, struct drill_report *out,
		      struct err *err);

/* Whether a stored object is a report, by its name. */
bool drill_report_is_name(const char *name);
