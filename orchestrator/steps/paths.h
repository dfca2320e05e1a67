/*
 * paths: where a run keeps its files on a node.  Every function returns a new string.
 *
 *   /etc/kubernetes/etcd-backup/lock           which run holds the node
 *   /etc/kubernetes/etcd-backup/RUN/           state.json, marks, parked/, originals/, annotated/,
 *                                              tool/
 *   DATA/.snapshot-RUN/snapshot.db             the snapshot as it was sent
 *   DATA/.snapshot-RUN/.snapshot.db.new*       the same on its way, and the files of relay.h
 *   DATA/.restoring-RUN/                       the new member, before the swap
 *   DATA/.before-RUN/                          the old data, after the swap
 *   DATA/.stray-RUN/                           what etcd wrote during the swap (see swap_data.h)
 */
#pragma once

#include "steps/step.h"

char *path_run(const struct play_ctx *ctx,
	       const char *name); /* RUNS/RUN/name; NULL: the directory */

/* The database file in a data dir. */
char *path_database(const char *data_dir);

/* The directory of the live WAL: wal_dir, or DATA-DIR/member/wal if that is NULL. */
char *path_wal(const char *data_dir, const char *wal_dir);

/*
 * DIR/.KIND-RUN/name for a data or WAL dir.  kind: "snapshot", "restoring", "before" or "stray";
 * name NULL: the directory.
 */
char *path_beside(const char *run, const char *dir, const char *kind, const char *name);

/* The same for the data that will be swapped in, which is in .restoring-RUN. */
char *path_new_data(const struct play_ctx *ctx, const char *dir, const char *name);

/*
 * Whether a path that a node sent us can be one of its directories: absolute, without ".." and
 * control characters, not too long.
 */
bool path_is_plain(const char *path);
