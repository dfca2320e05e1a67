/*
 * base_snapshot: what a moment is built on: a snapshot from before it, or a member's database that
 * has survived.
 */
#pragma once

#include "cluster/discover.h"
#include "pitr/recovery_target.h"
#include "store/catalog.h"
#include "store/open_snapshot.h"

/* Whether the snapshot has nothing from after that point in time. */
bool base_snapshot_is_before(const struct metadata *metadata, struct recovery_target target);

/*
 * The newest snapshot before the recovery point, by the rules of "latest".  Drops those that --cluster does not
 * name from the catalog.  NULL: USAGE (all are later), or as latest_snapshot_choose().
 */
const struct catalog_entry *base_snapshot_choose(const struct snapshot_settings *settings,
						 struct catalog *catalog,
						 struct recovery_target target, struct err *err);

/* The next older such snapshot, of that etcd cluster id (0: any).  NULL: there is none. */
const struct catalog_entry *base_snapshot_older(const struct catalog *catalog,
						const struct catalog_entry *than,
						struct recovery_target target, uint64_t timeline);

/* Finds out what each member has left: see cluster_find_emptied() and database_files_survey(). */
void base_snapshot_survey(struct discovery *d);

/* After the survey: etcd's cluster id on the nodes, unless they differ or have started empty: 0. */
uint64_t base_snapshot_timeline(const struct discovery *d);

/* After the survey: the member with the newest usable database, and its revision.  0: none. */
uint64_t base_snapshot_member(const struct discovery *d, size_t *member);

/*
 * Copies that member's database into *out, with a metadata file that is not signed.  Release it even on
 * failure.  -1: as member_snapshot_stream.
 */
int base_snapshot_copy(struct discovery *d, size_t member, uint64_t deadline, bool quiet,
		       struct snapshot *out, struct err *err);
