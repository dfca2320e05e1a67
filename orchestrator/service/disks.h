/*
 * disks: whether a member's directories show its data.  One whose disk is not mounted looks empty,
 * and the next mount hides what is written to it.  One on a failing disk may look empty, too.
 *
 * Strings of the results are in the arena.  -1: as node_run.
 */
#pragma once

#include "base/tree.h"
#include "service/host_layers.h"

/*
 * Fills *out if /etc/kubernetes or a directory of the member (NULL: the host has none) cannot be
 * read, or lacks a mount that fstab or an enabled mount unit has.  Else its texts are NULL.
 */
int disks_find_hidden(struct node *node, const struct member *member, struct arena *arena,
		      uint64_t deadline, struct fault *out, struct err *err);

/* The same as a check before a change.  -1 also with UNSAFE, and the advice as its hint. */
int disks_check(struct node *node, const struct member *member, uint64_t deadline, struct err *err);

/* Sets member->data_mount and wal_mount. */
int disks_read_mounts(struct node *node, struct member *member, struct arena *arena,
		      uint64_t deadline, struct err *err);

/*
 * The mount point that a directory was on according to `saved`, and that is missing below the one
 * that it is on `now`; borrowed.  NULL: none, or it is not the same directory of the same machine.
 */
const char *disks_lost_mount(const struct member *saved, const struct member *now);

/*
 * As disks_find_hidden(), but by the metadata of a snapshot, which also knows of a disk that was
 * mounted by hand.  Ask it only of a member that does not serve: data may be moved on purpose.
 */
int disks_compare(struct node *node, const struct member *member, const struct cluster *saved,
		  struct arena *arena, uint64_t deadline, struct fault *out, struct err *err);

/* -1 (UNSAFE) for a fault of these functions, as the reason to write nothing; else 0. */
int disks_refuse(const struct fault *fault, struct err *err);

/* The copies of the database, db.tmp.*, that failed defragmentations have left. */
struct defrag_remains {
	struct tree *paths; /* a list */
	uint64_t bytes;
};

int disks_find_remains(struct node *node, const struct member *member, struct arena *arena,
		       uint64_t deadline, struct defrag_remains *out, struct err *err);
