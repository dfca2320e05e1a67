/*
 * pick_member: which members to take a snapshot from.
 */
#pragma once

#include "cluster/discover.h"

/*
 * Picks a healthy follower, to spare the leader: the one that has applied the most; the leader only
 * if there is no other.  `name` (of a member or its node; NULL: any) limits the choice.  With
 * `degraded` a member with problems will do if there is no healthy one: that with the highest
 * revision; see member_health.h.  One that is emptied or has a file_fault never will.
 * *chosen is its index.  -1: USAGE: no member has that name; UNSAFE: there is none to pick, with
 * the reason for each; they belong to two clusters; or, without a name, the member seems to have
 * lost its data and started empty.
 */
int pick_member(const struct discovery *d, const char *name, bool degraded, size_t *chosen,
		struct err *err);

/*
 * Sets wanted[i] for each member that a snapshot may be taken from, and why[i] (UNSAFE) for the
 * others.  -1: as pick_member().
 */
int pick_members(const struct discovery *d, bool degraded, bool wanted[], struct err why[],
		 struct err *err);
