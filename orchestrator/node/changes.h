/*
 * changes: what a command changes on a node's disks.  node.c syncs that before the command returns,
 * so the steps need no syncs of their own, and their changes reach the disk in the order in which
 * they make them.  To a run, a power cut is then no worse than the end of its process.
 */
#pragma once

#include "base/tree.h"

/*
 * The files and directories to sync after that command, as a list in the arena that has each once.
 * Some may not exist by then.  It knows the programs of coreutils that change files, and `find
 * -exec mv`; of a recursive chown it names only the top.  For any other command, and for relative
 * paths, the list is empty: see node_run_writing().
 */
const struct tree *changes_of_command(struct arena *arena, const char *const argv[]);
