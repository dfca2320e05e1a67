/*
 * preflight: the checks before a run changes anything.  All are made, whatever fails, so that
 * everything that is wrong is known at once.  A dry run prints them; a run stops when one has
 * failed.
 */
#pragma once

#include "cluster/discover.h"
#include "play/playbook.h"

enum preflight_result { PREFLIGHT_OK, PREFLIGHT_FAILED, PREFLIGHT_NOT_MADE, PREFLIGHT_IGNORED };

struct preflight_row {
	const char *node; /* NULL: the check is of the whole cluster */
	const char *check;
	enum preflight_result result;
	const char *message; /* FAILED: what is wrong; NOT_MADE: why; OK: NULL */
	const char *hint;    /* FAILED: what to do; else NULL */
};

/* Of each node: ssh, ca, and what the looking steps check; and at most 16 of the whole cluster. */
enum { PREFLIGHT_ROWS_MAX = CLUSTER_MEMBERS_MAX * (CHECKS_MAX + 2) + 16 };

/* Texts live in the plan's arena. */
struct preflight {
	struct arena *arena;
	struct preflight_row rows[PREFLIGHT_ROWS_MAX]; /* node by node, then of the cluster */
	size_t count;
	struct err first;                     /* the first failure; code NONE: all is well */
	const char *first_node, *first_check; /* its row, if it has one */
};

/*
 * Plays the looking steps of the playbook on every node that was read, and adds their checks.
 * Interrupted: *out has no rows.
 */
void preflight_nodes(struct play_ctx *ctx, const struct discovery *discovery,
		     const struct playbook *book, struct preflight *out);

/* Adds the result of a check of the whole cluster; code NONE: it has passed. */
void preflight_add(struct preflight *preflight, const char *check, const struct err *err);

/* Adds a check of the whole cluster that could not be made.  `why` is borrowed. */
void preflight_skip(struct preflight *preflight, const char *check, const char *why);

/* Adds for each host whether it lets us in, and has the etcd CA of the others. */
void preflight_hosts(struct preflight *preflight, const struct discovery *discovery);

/* 0, or -1 with the first failure.  Logs the other failures, each with its hint. */
int preflight_end(const struct preflight *preflight, struct err *err);

/*
 * A list of node, check, result ("ok", "failed", "not-made"), words, hint; in the preflight's
 * arena.
 */
struct tree *preflight_document(const struct preflight *preflight);
