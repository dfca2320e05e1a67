/*
 * run_playbook: plays a playbook for a plan, with journal and progress, and says at the end how it
 * went.
 */
#pragma once

#include "play/play.h"
#include "plugin/restore/plan.h"
#include "run/earlier_run.h"

struct operation_ctx;

struct run_settings {
	const struct plan_settings *plan;
	const struct print_settings *print;
	const char *report;  /* a file; NULL: none */
	uint64_t timeout_ms; /* 0: none */
	bool yes, undo;
	bool defers_archive; /* more repairs may follow, so the caller waits for the archive */
};

/* Reads a built-in playbook, and notes it and its type in the plan.  -1: CONFIG. */
int run_playbook_read(struct plan *plan, const char *name, struct playbook *book, struct err *err);

/*
 * Makes the checks of the playbook on every node; when more than one fails all are printed.  -1:
 * the first of them.
 */
int run_playbook_checks(struct play_ctx *ctx, const struct discovery *discovery,
			const struct playbook *book, struct err *err);

/*
 * Plays it, says how it ended, writes the report of --report, and goes on to operation_finish().
 * Returns the exit status, or -1 when that is err's.
 */
int run_playbook(const struct run_settings *settings, struct operation_ctx *c, enum run_kind how,
		 struct err *err);

/*
 * Finishes a committed run without waiting for anything: puts the manifests back and releases the
 * locks.  This allows a rollback when no API server starts on the restored data.  -1: a node
 * failed.
 */
int run_playbook_end(struct plan *plan, const struct discovery *discovery,
		     const struct playbook *book, struct err *err);

/* If the remaining nodes have no quorum, says so and prints the restore command. */
void run_playbook_say_quorum(const struct plan *plan, const struct discovery *discovery);
