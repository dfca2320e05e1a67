/*
 * member_hashes: whether the members that serve have the same data.  Raft compares only their logs,
 * so a member whose database has changed on its disk serves on, and may even lead.
 */
#pragma once

#include "cluster/discover.h"

/*
 * Asks the members that serve for their HashKV at one revision, and sets their hash, hash_verdict
 * and hash_fault.  `more` (may be NULL) has further hosts of the same cluster.  Members that follow
 * another leader than the first one are not compared.  HashKV holds up a member's writes for 0.3 s
 * per GiB.
 */
void cluster_compare_members(struct discovery *d, struct discovery *more);

/* The verdict on hashes[own], if `count` members of a cluster with so many voters were compared. */
enum hash_verdict hashes_judge(const uint32_t hashes[], size_t count, size_t voters, size_t own);

/*
 * If members are disputed: reads snapshots of two of them into memory, and returns a sentence in
 * d's arena that names the first keys in which they differ, or says why it cannot.  Else NULL.
 */
const char *cluster_describe_dispute(const struct discovery *d);
