/*
 * member_database: a member's database as the base for "last", when no snapshot leads as far.  The
 * cluster must have been surveyed: see database_files_survey().
 */
#pragma once

#include "cluster/discover.h"
#include "store/open_snapshot.h"

/* etcd's cluster id on the nodes; 0 if they differ, or have started empty. */
uint64_t member_database_timeline(const struct discovery *d);

/*
 * Finds the member with the newest usable database, and returns its revision; 0: there is none.
 * Those with damaged[index] are passed over.
 */
uint64_t member_database_newest(const struct discovery *d, const bool damaged[], size_t *member);

/*
 * Copies that member's database into *out, with metadata that is not signed.  Release *out even on
 * failure.  -1: as member_snapshot_stream().
 */
int member_database_copy(const struct discovery *d, size_t member, uint64_t deadline, bool quiet,
			 struct snapshot *out, struct err *err);
