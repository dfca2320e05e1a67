/*
 * preflight: the checks before a run changes anything.  All are made, whatever fails, so that
 * everything that is wrong is known at once.  A dry run prints them; a run stops when one has
 * failed.
 */
#pragma once

#include "base/err.h"
#include "base/tree.h"
#include "play/playbook.h"
#include "plugin/restore/plan.h"

enum preflight_result { PREFLIGHT_OK, PREFLIGHT_FAILED, PREFLIGHT_NOT_MADE };

struct preflight_row {
	const char *node; /* NULL: the check is of the whole cluster */
	const char *check;
	enum preflight_result result;
	const char *message; /* FAILED: what is wrong; NOT_MADE: why; OK: NULL */
	const char *hint;    /* FAILED: what to do; else NULL */
};

/* Of each node: ssh, ca, and what the looking steps check; and at most 10 of the whole cluster. */
enum { PREFLIGHT_ROWS_MAX = CLUSTER_MEMBERS_MAX * (CHECKS_MAX + 2) + 10 };

/* Texts live in the plan's arena. */
struct preflight {
	struct arena *arena;
	struct preflight_row rows[PREFLIGHT_ROWS_MAX]; /* node by node, then of the cluster */
	size_t count;
	struct err first;                     /* the first failure; code NONE: all is well */
	const char *first_node, *first_check; /* its row, if it has one */
};

/*
 * Finds the cluster, which must have NEED_NOTHING, and checks whether they are one cluster, which can take the snapshot; then
 * the plan's context is complete.  What fails is noted in *out.  -1: nothing could be checked (as
 * discover()).
 */
int preflight_cluster(const struct plan_settings *settings, struct plan *plan,
		      struct discovery *discovery, struct preflight *out, struct err *err);

/* The same for a cluster that was found already, with NEED_NOTHING. */
void preflight_found(const struct plan_settings *settings, struct plan *plan,
		     struct discovery *discovery, struct preflight *out);

/*
 * Plays the looking steps of the playbook on every node that was read, and adds their checks.
 * Interrupted: *out has no rows.
 */
void preflight_nodes(struct play_ctx *ctx, const struct discovery *discovery,
		     const struct playbook *book, struct preflight *out);

/* Adds the result of a check of the whole cluster; code NONE: it has passed. */
void preflight_add(struct preflight *preflight, const char *check, const struct err *err);

/* 0, or -1 with the first failure.  Prints the other failures to stderr, each with its hint. */
int preflight_end(const struct preflight *preflight, struct err *err);

/*
 * All checks of a restore: the functions above, and what its flags ask for.  -1: one failed; or
 * nothing could be checked, and *out has no rows.
 */
int preflight_restore(const struct plan_settings *settings, struct plan *plan,
		      struct discovery *discovery, const struct playbook *book,
		      struct preflight *out, struct err *err);

/* To stdout: what failed, and how many passed; with -o wide all. */
void preflight_print(const struct preflight *preflight, const struct print_settings *print);
/*
 * A list of node, check, result ("ok", "failed", "not-made"), words, hint; in the preflight's
 * arena.
 */
struct tree *preflight_document(const struct preflight *preflight);
