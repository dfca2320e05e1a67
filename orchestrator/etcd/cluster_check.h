/*
 * cluster_check: whether members that started on restored data form the expected cluster.  Compares
 * their answers with the ids that we predicted.
 */
#pragma once

#include "etcd/etcd_api.h"

/* The ids of all members, in their order, and the cluster's. */
struct cluster_ids {
	uint64_t members[CLUSTER_MEMBERS_MAX], cluster;
	size_t count;
};

/*
 * 0: member `index` has the expected ids and a leader.
 * -1: ETCD (may still change), UNSAFE (other ids: do not wait).
 */
int cluster_check_status(const struct cluster_ids *want, size_t index,
			 const struct etcd_status *status, struct err *err);

/* 0: exactly these members, and all of them vote.  -1: ETCD. */
int cluster_check_members(const struct cluster_ids *want, const struct etcd_members *members,
			  struct err *err);

/*
 * HashKV at `revision`, which must be the newest.  Some versions of etcd refuse a revision that is
 * also the compacted one: then it asks for the newest without naming it.  out->revision is the
 * revision that was hashed.
 */
int cluster_check_hash(struct etcd_client *client, uint64_t revision, uint64_t deadline,
		       struct etcd_hash *out, struct err *err);
