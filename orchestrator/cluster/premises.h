/*
 * premises: what a plan relies on.  A question may be answered hours later, when somebody else has
 * repaired the cluster.  So the premises are noted before the question, and checked again once the
 * nodes are locked:
 *
 *   - No other run has locked or changed one of the hosts.
 *   - Each member has the data of the same cluster, under the same member id.
 *   - If no member served, none serves now.
 *
 * Ordinary writes are no part of them, for a cluster that serves takes some every second.
 */
#pragma once

#include "cluster/discover.h"
#include "steps/step.h"

enum { PREMISE_RUNS_MAX = 64 };

/* All zeros for a host that was not reached, or not read. */
struct host_premises {
	const char *name;               /* of the node; borrowed */
	uint64_t cluster_id, member_id; /* from the member, or else from its WAL; 0: not known */
	bool serves;                    /* see member_serves() */
	char runs[PREMISE_RUNS_MAX][RUN_ID_SIZE]; /* the newest of those that have ended there */
	size_t run_count;
	char locked_by[RUN_ID_SIZE]; /* another run than ours; "": none */
};

struct premises {
	const struct discovery *view; /* borrowed */
	struct host_premises hosts[CLUSTER_MEMBERS_MAX];
};

/*
 * Notes the members as `view` has them, and asks the hosts that it has reached for their runs.
 * The result is in the view's arena.  NULL: the error of a node.
 */
struct premises *premises_note(const struct discovery *view, struct err *err);

/*
 * Asks the same hosts and their members again.  It changes nothing.
 * `own_run` may hold their locks; NULL: the caller has no run.
 * -1: as premises_compare(), or the error of a node.
 */
int premises_check(const struct premises *noted, const char *own_run, struct err *err);

/* Both arrays have `count` hosts.  -1: as premises_refuse(), with the first difference. */
int premises_compare(const struct host_premises before[], const struct host_premises now[],
		     size_t count, struct err *err);

/*
 * For an error (UNSAFE) whose text says what differs from a plan: says that the plan is out of
 * date, and sets CAUSE_OUTDATED and the hint.  Returns -1.
 */
int premises_refuse(struct err *err);
