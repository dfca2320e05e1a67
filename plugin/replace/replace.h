/*
 * replace: the plan for one control plane that is broken or gone, while the others serve.  Nothing
 * here changes a host.
 */
#pragma once

#include "cluster/member_history.h"
#include "plugin/rebuild/rebuild.h"

struct replace_settings {
	const struct plan_settings *plan;
	const char *node; /* the one to replace */
	const char *with; /* "NAME=ADDRESS" of a new machine; NULL: the node itself is used */
	bool ignores_history, ignores_pods;
};

/* --- replace_decide.c: functions of plain values */

/* What the decisions are made of. */
struct replace_facts {
	const struct discovery *others; /* all hosts but the node's; its arena takes the texts */
	const char *node;
	const char *address;        /* NULL: not known */
	struct host found;          /* what its member says; all 0 on a blank host */
	struct member member;       /* the settings of that member; all 0 on a blank host */
	struct host_ref blank;      /* the blank host that takes its place; name NULL: none does */
	struct etcd_members listed; /* as the peers have agreed on it */
};

struct replace_choice {
	bool is_peer
		[CLUSTER_MEMBERS_MAX]; /* by host of `others`: it votes, works and has the data */
	size_t first_peer;
	bool is_healthy; /* the node's own member, which is therefore not replaced */
	bool is_old[CLUSTER_MEMBERS_MAX]; /* by member of `listed`: it is removed */
};

/*
 * Sets is_peer and first_peer, without `listed`.  -1 (UNSAFE): no other member works, or two
 * members each claim to be the cluster.  With ignores_history the node, and those that follow it,
 * are wrong.
 */
int replace_choose_peers(const struct replace_facts *facts, bool ignores_history,
			 struct replace_choice *choice, struct err *err);

/*
 * Then sets is_old.  -1 (UNSAFE): the member is healthy; the quorum would be at risk; the new name
 * or address is another member's; another member must be repaired first.
 */
int replace_choose_old(const struct replace_facts *facts, struct replace_choice *choice,
		       struct err *err);

/* -1 (USAGE): the node has no address and no listed member, so its name may be mistyped. */
int replace_check_known(const struct replace_facts *facts, bool assume_down, struct err *err);

/* What is wrong with the node, as the end of a sentence; in the arena of `others`. */
const char *replace_fault(const struct replace_facts *facts, const struct replace_choice *choice);

/* --- replace_plan.c */

/* Begin with a zeroed struct, which must not move, and always release it. */
struct replace {
	struct discovery others;
	struct discovery own; /* the run's one host */
	struct replace_facts facts;
	struct replace_choice choice;
	const char *peers;     /* their names: "cp-1, cp-2" */
	uint64_t data_cluster; /* the id in the node's old data; 0: not known, or it has none */
	uint64_t data_member;  /* the member's id in that data */
	struct history_end own_end;    /* of that data, if it was compared */
	enum history_relation history; /* of that data to the peers' */
	struct rebuild files;          /* for a blank host */
	const char *donor;             /* the node that they are from */
	struct tree *join;             /* of plan.ctx */
	struct plan plan;
	struct playbook book;
};

void replace_release(struct replace *replace);
#define replace_scoped replace_release

/*
 * Finds the cluster and the node, decides, and completes `plan` and `book` for `own`.  The checks
 * of the playbook come next.  -1: USAGE, UNSAFE, or as discover() and rebuild_open_peer().
 */
int replace_plan(const struct replace_settings *settings, struct replace *replace, struct err *err);

/*
 * After the checks, which log in to it: looks for etcd data on a node that was reset.  -1: SSH, or
 * as replace_check_history().
 */
int replace_find_kept_data(const struct replace_settings *settings, struct replace *replace,
			   struct err *err);

/* Prints the plan to stderr. */
void replace_show(const struct replace *replace);

/* The profile's nodes after the run, in the plan's arena; NULL: as before, or not all are known. */
struct tree *replace_list_nodes(const struct replace *replace);

/* --- replace_history.c */

/*
 * Once the peers are chosen: sets `history` and `own_end`.  -1 (UNSAFE): the node has committed
 * entries that the peers lack, and ignores_history is not set.
 */
int replace_check_history(const struct replace_settings *settings, struct replace *replace,
			  struct err *err);

/* The revision and the time of both sides, as a part of a sentence; in the plan's arena. */
const char *replace_describe_histories(const struct replace *replace);
