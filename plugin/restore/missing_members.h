/*
 * missing_members: the members of the cluster that are on none of the nodes.  A run may only leave
 * them out when they do not serve.
 */
#pragma once

#include "cluster/discover.h"
#include "steps/step.h"

/* The members that --without leaves out of a run. */
struct left_out {
	struct {
		const char *name;
		const char *message; /* what is known of it, as a sentence */
	} list[CLUSTER_MEMBERS_MAX];
	size_t count;
	const char *flag; /* resume: --without as it was given; NULL: it was not */
};

/* Adds a member and prints `words` at once.  Both strings must outlive *left_out. */
void left_out_add(struct left_out *left_out, const char *name, const char *message);
bool left_out_has(const struct left_out *left_out, const char *name);

/*
 * Finds the missing members: in the lists of the members that answer, or, when none answers, in the
 * snapshot's metadata (NULL: there is none).  --without must name each of them.  None may answer on
 * its ports, and its node must show over SSH that neither etcd nor the API server nor kubelet runs;
 * or --assume-down says that it is down.  Nor may an API server on another host
 * answer.  Adds each to *left_out; strings live in the discovery's
 * arena.  -1, with what is wrong with all of them: UNSAFE, REMOTE (a member answers, but none gives
 * the list of members), SSH, TIMEOUT, CANCELLED.
 */
int missing_members_check(const struct without_settings *without, struct discovery *discovery,
			  const struct metadata *metadata, struct left_out *left_out,
			  struct err *err);

/*
 * Call after missing_members_check().  When no member could tell the list of members, a member of
 * --without that was not found needs --assume-down.  -1: UNSAFE.
 */
int missing_members_unseen(const struct without_settings *without,
			   const struct discovery *discovery, struct left_out *left_out,
			   struct err *err);

/*
 * As missing_members_unseen(); also, each name in --without must be a missing member.  -1 also:
 * USAGE, with the known names.
 */
int missing_members_named(const struct without_settings *without, const struct discovery *discovery,
			  const struct metadata *metadata, struct left_out *left_out,
			  struct err *err);

/*
 * The same checks as in missing_members_check(), for one node at that address, which has the ports
 * of the host `like`.  -1: as there.
 */
int missing_member_check_down(const struct without_settings *without,
			      const struct discovery *discovery, size_t like, const char *name,
			      const char *address, struct err *err);

/*
 * The first command on a node that is to become a member again, in the arena.  It takes away what
 * runs have left there, too.  kubeadm must not remove the etcd member itself: it looks for the one
 * at the node's old address, which another node may have by now.
 */
const char *rejoin_reset(const struct cluster *cluster, struct arena *arena);

/*
 * How the nodes that were left out become members again: what to type, in the arena.
 *  NULL: none was left out, or the run changes no data.
 */
const char *rejoin_steps(const struct left_out *left_out, const struct play_ctx *ctx,
			 struct arena *arena);
