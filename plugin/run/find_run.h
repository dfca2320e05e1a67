/*
 * find_run: an earlier run, begun here or on another machine, found again on the nodes.
 */
#pragma once

#include "plugin/run/operation.h"

/*
 * Finds the cluster (by discovery->named_nodes, --nodes, the local machine's journal of the run, or
 * the API) and asks every node what it has of the run.  If the run is `alone`, only its host stays.
 * -1: as discover(); USAGE: `run` cannot be the name of a run; UNSAFE: no node knows it, or the
 * nodes contradict each other.
 */
int find_run(const struct plan_settings *settings, const char *run, struct plan *plan,
	     struct discovery *discovery, struct earlier_run *out, struct err *err);

/*
 * The hosts of `recorded`, each with the address that `newer` has for its name, if any.  Both are
 * lists as for --nodes, or NULL; so is the result, which is in the arena.
 */
const char *find_run_readdress(const char *recorded, const char *newer, struct arena *arena);

/*
 * Fills the plan's context with what the run was begun with, and *book with its playbook.  -1:
 * UNSAFE when the members have changed; CONFIG when this program does not know a step of its
 * playbook.
 */
int find_run_context(const struct run_settings *settings, struct plan *plan,
		     struct discovery *discovery, struct earlier_run *earlier,
		     struct playbook *book, struct err *err);

/*
 * Checks that the run still has the members it started with.  --without may drop members in an
 * undo, in a clean, or after the commit.  Refuses nodes that the others have since formed a new
 * cluster without.  Sets earlier->left_out and ctx->quorum_lost; also earlier->committed, if only
 * the local journal records the commit.  -1: UNSAFE.
 */
int find_run_check_members(const struct run_settings *settings, struct play_ctx *ctx,
			   struct discovery *discovery, struct earlier_run *earlier,
			   struct err *err);

/* The run's hosts without a member, as members that have the address for a peer URL. */
struct cluster find_run_other_hosts(const struct earlier_run *earlier, struct arena *arena);

/* -1 (UNSAFE): a host of the run that has only an API server is neither here nor in --without. */
int find_run_check_other_hosts(const struct without_settings *without,
			       const struct discovery *discovery, const struct earlier_run *earlier,
			       struct err *err);

/*
 * Call after find_run_check_members().  Adds the members of --without to *left_out, and warns of
 * unknown names.
 */
void find_run_note_without(const struct without_settings *without, struct discovery *discovery,
			   const struct earlier_run *earlier, struct left_out *left_out);

/*
 * Before a rollback.  -1 (UNSAFE): the old data has voters that are on none of the nodes, so it may
 * get no quorum.
 */
int find_run_check_target(const struct cluster *cluster, const struct earlier_run *target,
			  struct err *err);

/* Drops the hosts whose keep[] is false from the discovery, and their states from the run. */
void find_run_keep_hosts(struct discovery *discovery, struct earlier_run *earlier,
			 const bool keep[]);

/* Prints to stderr how far the run is, a line a node. */
void find_run_show(const struct discovery *discovery, const struct earlier_run *earlier);

/*
 * The old data of a run on one node: "151Mi, replaced 2d4h ago"; "4Ki, no
 * old data".
 */
const char *old_data_text(struct arena *arena, const struct play_node *node, uint64_t now);
