/*
 * new_base: the snapshot that ends a restore.  No older one is a base snapshot for the timeline that
 * begins now.
 */
#pragma once

#include "backup/save.h"

/*
 * After a restore of `restored`: saves a snapshot into its store, if one is known.  `given` has the
 * user's keys and the store of --from.  Prints only to stderr; a failure is a warning.
 */
void save_new_base(const struct save_settings *given, const struct discover_settings *access,
		   const struct snapshot *restored);
