/*
 * member_snapshot: streams a fresh snapshot out of one member.  On a slow link it is compressed on
 * the node; docs/save.md lists the ways.
 */
#pragma once

#include "db/bolt_stream.h"
#include "etcd/etcd_api.h"
#include "kube/key_names.h"
#include "snapshot/stream.h"

struct discovery;

struct member_snapshot {
	/* set by the caller */
	const struct member *member;
	struct sink *to; /* the caller ends it */
	/*
	 * Throws away what `to` got, so that another way can begin, and returns the new sink (NULL:
	 * err).  Without it, a way that fails in the middle is an error.
	 */
	struct sink *(*begin_again)(void *arg, struct err *err);
	void *arg;
	bool shows_progress; /* a bar on a terminal; only one job at a time may */
	uint64_t deadline;
	bool allow_degraded;          /* accept an unhealthy member */
	const char *file;             /* copy this database file on the node; NULL: ask etcd */
	const struct discovery *view; /* of the node, for quota_watch.h; NULL: no watch */
	/* the result */
	struct bolt_age age;
	unsigned health; /* the member's problems: see member_health.h; 0 without allow_degraded */
	struct etcd_status status;
	struct etcd_snapshot snapshot;
	struct etcd_members members; /* those in the database; count 0: not known */
	struct key_names keys;       /* the encryption keys that it may need, see key_scan_add() */
};

/*
 * A job for fleet_each(); `job` is a struct member_snapshot.  Checks that the member is healthy and
 * has a quorum, then writes its snapshot (database and hash) to job->to.  With `file`, copies
 * that instead.  On failure the caller must discard the output.  -1: UNSAFE (unhealthy
 * member), CORRUPT (incomplete or stale snapshot), ETCD, TIMEOUT, CANCELLED, SSH, or the error of
 * job->to.
 */
int member_snapshot_stream(struct node *node, void *job, struct err *err);
