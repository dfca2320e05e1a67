/*
 * quota_watch: ends a slow snapshot before it fills etcd.  While a member sends one, it cannot
 * reuse the pages that its writes free, so even small writes make the database grow quickly.
 */
#pragma once

#include "cluster/discover.h"

/* The sizes of the database at one moment, and how much of the snapshot had come; all in bytes. */
struct quota_sample {
	uint64_t size, in_use, received;
};

/* Its fields are private.  One that is all zeros watches nothing. */
struct quota_watch {
	const struct discovery *view;
	const struct member *member;
	struct node *node;
	struct node second; /* the snapshot occupies the node's own session */
	struct etcd_client *client;
	uint64_t quota, first_size;
	struct quota_sample last;
	uint64_t next_ms;
	bool has_warned;
};

/*
 * Prepares the watch of a node of `view`, whose member has just sent `status`.  It sends nothing.
 * There is no watch if the quota is not known, or if etcd refuses writes already.
 */
void quota_watch_begin(struct quota_watch *watch, const struct discovery *view, struct node *node,
		       const struct etcd_status *status);

/*
 * Asks the member for its size when that is due; `received` bytes of the snapshot have come.
 * -1: CANCELLED, or ETCD with CAUSE_NO_SPACE if the snapshot must be given up.
 */
int quota_watch_check(struct quota_watch *watch, uint64_t received, struct err *err);

/* Ends the watch's own session, if it has one. */
void quota_watch_release(struct quota_watch *watch);
#define quota_watch_scoped quota_watch_release

/*
 * Whether the database is near its quota, and at this pace may reach it before all `total` bytes of
 * the snapshot have come.
 */
bool quota_is_at_risk(uint64_t quota, uint64_t total, struct quota_sample before,
		      struct quota_sample now);
