/*
 * kit: the recovery kit, one file with a profile, the secret keys, and what to type.  All but the
 * keys is in comments, so it is also an identity file for --identity and for age itself.
 */
#pragma once

#include "plugin/cli/profile.h"

/*
 * Creates the kit with mode 0600, with the keys in the files of the profile's `identity`.
 * It never overwrites: a kit of this cluster and store that has these keys is
 * PROFILE_UNCHANGED, and any other file is an error.  A dry run only checks, and sets *change; the
 * identity files need not exist for it.  -1: FILE, CONFIG; UNSAFE, something else is there.
 */
int kit_write(const char *path, const struct tree *profile, bool dry_run,
	      enum profile_change *change, struct err *err);
