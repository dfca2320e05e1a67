/*
 * sources: what a past state can be made of: the snapshots and the WAL archive in a store, and the
 * WALs on the nodes.  A recovery and `history` both read through this.
 */
#pragma once

#include "cluster/discover.h"
#include "pitr/base_snapshot.h"
#include "store/open_snapshot.h"

/* Starts as all zeros but for `settings`, whose keys must have been read.  It must not move. */
struct sources {
	const struct snapshot_settings *settings;
	struct catalog catalog;
	bool catalog_is_read;
	struct base_candidates candidates;
	struct wal_archive archive;
	struct decoder_settings keys;
	struct wal_joined *wal; /* NULL until sources_open_nodes() */
	const char *key_prefix;
};

/*
 * Reads the catalog of --from, and sets `candidates` by the rules of "latest" and --cluster.  If
 * `timeline` (or 0) has a snapshot, that tells the cluster.  -1: as catalog_read() and
 * latest_snapshot_choose().
 */
int sources_list_snapshots(struct sources *sources, uint64_t timeline, struct err *err);

/* Lists the WAL archive beside that snapshot (NULL: in --from).  -1: the store's error. */
int sources_list_archive(struct sources *sources, const struct snapshot *beside, struct err *err);

/* Sets `wal` to the WALs on the nodes.  `cluster` (NULL: no nodes) must outlive the sources. */
void sources_open_nodes(struct sources *sources, const struct discovery *cluster);

/*
 * Gathers the evidence for timeline_choose(), and returns its answer.  For a time it reads the
 * nodes' WALs, if there is more than one timeline.
 */
uint64_t sources_choose_timeline(struct sources *sources, struct recovery_target target,
				 uint64_t present);

/*
 * Makes the archive's chain of this snapshot part of `wal`, and those that began after gaps in its
 * timeline, in the place of any others.  They must be signed as the snapshot is, which is borrowed.
 */
void sources_use_archive(struct sources *sources, const struct metadata *base);

/*
 * The entries around a target, which are read from the archive even if a node has them, for the
 * sake of its times and checkpoints.  `base` is the database of that timeline that the WAL goes on
 * from.  With `is_live` a member runs, which can verify "last" by itself.  It reads nothing.
 */
struct wal_range sources_near_target(const struct wal_archive *archive, uint64_t timeline,
				     const struct etcd_db_info *base, struct recovery_target target,
				     bool is_live);

/* Whether the archive or a node may have a WAL that goes on from this snapshot.  It reads none. */
bool sources_may_continue(const struct sources *sources, const struct metadata *base);

/*
 * What must follow a revision in --at, so that it names one state: "@" and the name of its base
 * snapshot, in the arena.  "" if the store knows only one timeline.
 */
const char *sources_revision_suffix(const struct sources *sources, const struct snapshot *base,
				    struct arena *arena);

void sources_release(struct sources *sources);
#define sources_scoped sources_release
