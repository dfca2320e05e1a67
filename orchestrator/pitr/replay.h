/*
 * replay: lets a scratch etcd apply entries of the WAL to a snapshot.  etcd holds a whole WAL in
 * memory, about three times its size, so a long one goes in rounds.  It listens on no port.
 */
#pragma once

#include "cluster/discover.h"
#include "scratch/scratch.h"
#include "snapshot/memory_file.h"
#include "store/open_snapshot.h"
#include "wal/wal_write.h"

struct replay {
	struct scratch_settings settings;
	struct scratch scratch;
	const struct snapshot_file *base; /* NULL: not begun */
	uint64_t db_size;                 /* after the last round */
	uint64_t round_max; /* bytes of WAL in a round; may be lowered after replay_begin */
	unsigned rounds;    /* that were begun */
	bool compacts;      /* an entry has asked for a compaction */
	struct memory_file wal;
	struct wal_writer writer;

	/* where it runs */
	struct arena *arena;
	struct fleet *fleet;      /* that scratch.node belongs to */
	uint64_t disk;            /* the bytes that it needs there */
	const char *restore_tool; /* a file in the scratch directory */
	char run[16];             /* on a node: that directory's name */
	struct node local_node;
	struct temp_dir local_directory;
};

/*
 * Finds a place, see replay_place_open(), and checks its room.  `wal_size`: about the bytes that
 * will be added.  *replay must not move, and borrows `d`; `base` only until this returns.  Release
 * it even on failure.
 */
int replay_begin(struct replay *replay, const struct scratch_settings *settings,
		 const struct discovery *d, const struct snapshot_file *base, uint64_t wal_size,
		 struct err *err);

/* Adds the next entry.  -1: as replay_end. */
int replay_add(struct replay *replay, const struct wal_entry *entry, struct err *err);

/*
 * Replaces the file of the snapshot by the result.  Its members and its consistent index
 * are those of the scratch etcd.  If the entries have compacted it, it is also defragmented.
 * -1: REMOTE (etcd has failed), CANCELLED, or as scratch.h.
 */
int replay_end(struct replay *replay, struct snapshot *snapshot, struct err *err);

void replay_release(struct replay *replay);
#define replay_scoped replay_release

/*
 * replay_place.c, for replay.c.  Opens replay->scratch on the local machine if settings.etcd is
 * given.  Else on a node of `d` (may be NULL), with the programs of that member's image or unit,
 * whether it runs or not, also on a blank host; failing that locally, with those on the PATH.  From
 * now on signals cancel.
 */
int replay_place_open(struct replay *replay, const struct discovery *d, struct err *err);
/* Removes all of it, also after a failure or Ctrl-C, or warns of what is left. */
void replay_place_close(struct replay *replay);
