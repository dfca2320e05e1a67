/*
 * run_restore: a whole restore, from the snapshot's name to the new base snapshot.  The command
 * restore calls it, and so does resume when a recovery point must be built again.
 */
#pragma once

#include "backup/save.h"
#include "plugin/run/run_playbook.h"

/*
 * Proves the snapshot `name` (NULL: the recovery target chooses it), and reads the playbook.  It
 * changes no node.  `discovery` may be NULL.  -1: as plan_open().
 */
int run_restore_open(const struct run_settings *settings, const char *name, struct plan *plan,
		     struct discovery *discovery, struct playbook *book, struct err *err);

/* Opens, checks every node, asks, restores, and saves with `save`.  Returns as run_playbook(). */
int run_restore(const struct run_settings *settings, const struct save_settings *save,
		const char *name, struct err *err);
