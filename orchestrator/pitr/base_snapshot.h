/*
 * base_snapshot: chooses the timeline and the base snapshot for a recovery target.  `--at`,
 * `history`, `undelete` and `drill` all choose here.  These functions read nothing: sources.h
 * gathers their input, and test/test_base_snapshot.c has a table of cases.
 *
 * A restore begins a timeline, and a rollback returns to an earlier one.  A timeline is known by
 * etcd's cluster id.
 */
#pragma once

#include "pitr/recovery_target.h"
#include "pitr/wal_archive.h"

/* A range of a catalog, newest first.  Only its intact snapshots of healthy members count. */
struct base_candidates {
	const struct catalog_entry *first, *end;
	bool must_be_signed;
};

/* `latest` (see latest_snapshot.h) and all that are older.  If it is signed, they must be, too. */
struct base_candidates base_candidates_from(const struct catalog *catalog,
					    const struct catalog_entry *latest);

/* Whether the snapshot has nothing from after the target. */
bool base_snapshot_is_before(const struct metadata *metadata, struct recovery_target target);

/* The newest snapshot before the target in that timeline (0: in any).  NULL: there is none. */
const struct catalog_entry *base_snapshot_choose(struct base_candidates candidates,
						 struct recovery_target target, uint64_t timeline);

/* The oldest snapshot of that timeline (0: of any).  NULL: there is none. */
const struct catalog_entry *base_snapshot_oldest(struct base_candidates candidates,
						 uint64_t timeline);

/* A snapshot from which a revision may be reached. */
struct revision_base {
	const struct catalog_entry *entry;
	bool had_it; /* a snapshot shows that its timeline has come that far */
};

enum { REVISION_BASES_MAX = 32 };

/*
 * Timelines can use the same revision for different states.  This finds the newest snapshot up to
 * the revision in each of them, newest first, and returns how many.  Where revisions fall back
 * under one cluster id, as on a VM that was reverted, another timeline begins, too.
 */
size_t base_snapshots_for_revision(struct base_candidates candidates, uint64_t revision,
				   struct revision_base out[REVISION_BASES_MAX]);

/* A timeline is known to have served at that time, in milliseconds since 1970. */
struct sighting {
	uint64_t timeline, ms;
};

/* What tells which timeline served when, besides the snapshots. */
struct timeline_evidence {
	const struct wal_archive *archive;
	uint64_t present;         /* the timeline of the nodes' data; 0: not known */
	struct sighting on_nodes; /* the last one in the nodes' WALs that is not after the target */
};

/*
 * The timeline of a target.  A time belongs to the one that was last seen serving by then.  "last"
 * belongs to the present one, or else to the one that was seen last.  A revision belongs to that of
 * the newest snapshot before it, unless base_snapshots_for_revision() finds several.
 * 0: nothing is known from before the target.
 */
uint64_t timeline_choose(struct base_candidates candidates,
			 const struct timeline_evidence *evidence, struct recovery_target target);
