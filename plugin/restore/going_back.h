/*
 * going_back: what a restore or a rollback does to the applications.  It compares the target with
 * the present for the plan, chooses the records of --keep-running, and waits for the workloads.
 */
#pragma once

#include "cluster/live_snapshot.h"
#include "run/preflight.h"
#include "workloads/effects.h"

struct plan;
struct plan_settings;

struct going_back {
	bool is_compared;    /* `effects` is set */
	const char *why_not; /* the present cannot be read; NULL: it can, or nothing goes back */
	struct effects effects;
	/* For --keep-running.  The copy of the plan spares another one while the API is down. */
	bool changes_version; /* of Kubernetes, in a rollback */
	const struct discovery *view;
	struct live_database *present;
};

/*
 * After plan_use_snapshot(): copies a member's database, compares it, and adds the checks
 * "volumes", "writers" and, with that flag, "keep-running".
 */
void going_back_check(const struct plan_settings *settings, struct plan *plan,
		      struct discovery *view, struct preflight *checks);
/* For a resume before the swap: compares again, and prints the effects.  -1: UNSAFE. */
int going_back_check_again(struct plan *plan, struct discovery *view, struct err *err);
void going_back_release(struct going_back *back);

/* Prints its lines of the plan to stderr. */
void going_back_show(const struct plan *plan, bool wide);

/* What an effect does and to which objects, as one line in the arena. */
const char *going_back_line(const struct effects *effects, enum effect effect, bool wide,
			    struct arena *arena);

/*
 * For play_ctx.choose_records, with the plan as its argument.  The present is the data that the run
 * has just put aside, so it has all that changed after the plan, and a resume finds the same.
 * -1: UNSAFE (the result would fail a check), or as kept_data.h.
 */
int going_back_choose_records(void *arg, struct err *err);

/*
 * After the run: waits up to five minutes for the kubelets and workloads that it has affected, and
 * says how they are.  Returns the exit status: 0, or 3 with *err.
 */
int going_back_wait(const struct plan *plan, const struct discovery *view, struct err *err);
