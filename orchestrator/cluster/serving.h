/*
 * serving: which members stand for the cluster.  These are functions of what discover() has found.
 * They ask no node, and their answers do not depend on the order of the hosts.
 */
#pragma once

#include "cluster/discover.h"

/* Whether the member answers, has a leader, and has not lost Kubernetes' data. */
bool member_serves(const struct found_node *found);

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
 * merely answer, and those that are down.  Strays are left out.  Returns how many it has written.
 */
size_t cluster_order_members(const struct discovery *d, size_t hosts[CLUSTER_MEMBERS_MAX]);

/* -1 (UNSAFE): two members serve data as parts of two clusters, so neither stands for "the" one. */
int cluster_check_not_split(const struct discovery *d, struct err *err);
