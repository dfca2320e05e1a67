/*
 * join: the steps that make a host a new member of a cluster that serves.
 *
 * Such a run has one host.  It asks the other members from there, with its own member's
 * certificate, and leaves nothing on their hosts.  So if that host is lost half-way, no lock stays
 * behind.
 *
 * play_ctx.join is a map, which is kept in state.json:
 *
 *   clusterID  of the cluster that has the data, in hex.  No step talks to another one
 *   peers      a list of {name, url}: the voters that worked when the run was planned
 *   revision   that all of them had reached.  An emptied peer may found a cluster with the same id
 *   old        a list of the ids of the members that make way, in hex
 *   withAPI    true: the host's API server depends on this member, and stops and starts with it
 *   mayBeEmpty true: the old member was not seen to have Kubernetes' data
 *   hadData    true: the host was reset, but still had etcd data
 */
#pragma once

#include "steps/step.h"

/* Written before the old member's removal is asked for. */
#define MARK_REMOVING "removing-member"

/* A part of check-join.  -1 (UNSAFE): the peers cannot be reached from here, or lack a quorum. */
step_fn join_check_peers;

/* Each looks at the quorum again before it changes the membership. */
step_fn step_remove_member, step_leave_removed, step_add_learner, step_remove_learner,
	step_wait_learner, step_promote_learner, step_compare_member;
