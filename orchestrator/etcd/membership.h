/*
 * membership: changes who is a member of a running cluster (the service Cluster of rpc.proto).
 * Each call needs a quorum, and fails as those of etcd_api.h do.  After a TIMEOUT the change may
 * have been made: read the list before trying again.
 */
#pragma once

#include "etcd/etcd_api.h"

/* As etcd_members(), but linearizable: the list is the one that the quorum has agreed on. */
int membership_list(struct etcd_client *client, uint64_t deadline, struct etcd_members *out,
		    struct err *err);

/*
 * Adds a member that does not vote.  peer_urls: one or more, with commas.  etcd refuses until it
 * has been connected to the other voters for 5 s, and while it has another learner.
 */
int membership_add_learner(struct etcd_client *client, const char *peer_urls, uint64_t deadline,
			   struct err *err);

/* Gives a member other peer URLs. */
int membership_update(struct etcd_client *client, uint64_t id, const char *peer_urls,
		      uint64_t deadline, struct err *err);

/* Lets a learner vote.  etcd refuses until it has caught up. */
int membership_promote(struct etcd_client *client, uint64_t id, uint64_t deadline, struct err *err);

/* The id can never be used again: a member that comes back with it exits. */
int membership_remove(struct etcd_client *client, uint64_t id, uint64_t deadline, struct err *err);

/*
 * Whether a member can be replaced or added without a risk to the quorum.  `others` voters stay,
 * and `working` of them work.  old_votes: the member that makes way is still a voter.
 *
 * Those that work must be a majority without any help of the new member, which is also etcd's own
 * rule.  Only a cluster of one voter can never meet that, and may grow all the same.
 */
static inline bool membership_has_room(size_t working, size_t others, bool old_votes)
{
	return 2 * working > others + 1 || (working == 1 && others == 1 && !old_votes);
}
