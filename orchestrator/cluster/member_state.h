/*
 * member_state: the one judgement of each member, and which members stand for the cluster.  These
 * are functions of what was observed: they ask no node, and the order of the hosts does not matter.
 */
#pragma once

#include "cluster/discover.h"

enum member_state {
	MEMBER_UNKNOWN,     /* we could not look, so it may be healthy */
	MEMBER_NONE,        /* the host has only an API server */
	MEMBER_SERVES,      /* it has the cluster's data, and a leader */
	MEMBER_LEADERLESS,  /* it has the data, but no leader */
	MEMBER_STOPPED,     /* etcd does not answer on a node that does; no damage was found */
	MEMBER_CORRUPT,     /* it runs, but with the alarm CORRUPT or an outvoted hash */
	MEMBER_DAMAGED,     /* etcd cannot start on its data */
	MEMBER_EMPTIED,     /* its data is missing, or it has started empty */
	MEMBER_REMOVED,     /* the members that have the quorum do not count it as one of them */
	MEMBER_BLANK,       /* the host is new, or was reset */
	MEMBER_UNREACHABLE, /* the node does not answer */
	MEMBER_GONE,        /* the user says that the node will never return */
	MEMBER_JOINING,     /* it is a learner, which has no vote and may have no data yet */
};

/* The member's state by its own host's evidence, which never shows that it is removed or gone. */
enum member_state member_state(const struct host *host);

/* The state in view of the other members, too: this may be MEMBER_REMOVED. */
enum member_state cluster_member_state(const struct discovery *d, size_t host);

/* Whether members have a quorum, and none of them counts the member of that host. */
bool cluster_omits_member(const struct discovery *d, size_t host);

/* How many voters the member has in its list; 0: it has sent none. */
size_t member_count_voters(const struct host *host);

/* The evidence for the state, as a sentence that `d` owns; NULL if the member serves. */
const char *cluster_member_evidence(const struct discovery *d, size_t host);

/* Whether the line with which etcd has ended says that its WAL or its database is damaged. */
bool etcd_log_blames_data(const char *line);

/* Whether host->status is an answer.  That alone does not make the member one of the cluster. */
static inline bool member_runs(const struct host *host)
{
	return host->answers;
}

/* Whether the host has an API server that does not depend on one member alone. */
static inline bool host_uses_several_members(const struct host *host)
{
	return host->has_api && host->api.etcd_servers && strchr(host->api.etcd_servers, ',');
}

/* Whether the member answers, has a leader, and has not lost Kubernetes' data. */
bool member_serves(const struct host *found);

/*
 * Whether the member of that host has lost its data and founded an empty cluster apart from the
 * other members, as kubeadm's first one does.  Neither it, nor its WAL, nor an API server on top of
 * it says anything about the cluster.  If all members lack kubeadm's objects together, none is a
 * stray: somebody may have deleted just those.
 */
bool member_is_stray(const struct discovery *d, size_t host);

/* The name of a node whose member is a stray, borrowed from `d`; NULL: there is none. */
const char *cluster_find_stray(const struct discovery *d);

/*
 * Writes the hosts of the members in the order in which to ask them: those that serve, those that
 * merely answer (the newest first), those that are down, and those that were removed.  Strays are
 * left out.  Returns how many it has written.
 */
size_t cluster_order_members(const struct discovery *d, size_t hosts[CLUSTER_MEMBERS_MAX]);

/* The same order, but only of the members that answer. */
size_t cluster_running_members(const struct discovery *d, size_t hosts[CLUSTER_MEMBERS_MAX]);

/* -1 (UNSAFE): two members serve data as parts of two clusters, so neither stands for "the" one. */
int cluster_check_not_split(const struct discovery *d, struct err *err);
