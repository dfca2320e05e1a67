/*
 * profile_parts: internal interface between profile*.c and kit.c.
 */
#pragma once

#include "plugin/cli/profile.h"

enum { PROFILES_MAX = 256 * 1024 }; /* bytes of the file of profiles, and of a kit */

/* --- profile_read.c */

/*
 * Reads the file of profiles into `text`, and returns its document, which is empty if the file is
 * missing.  The profiles in it are not checked.  NULL: FILE, CONFIG.
 */
const struct tree *profiles_read(const char *path, struct arena *arena, struct buf *text,
				 struct err *err);

/* -1 (CONFIG), with file and line: an unknown key, a value of the wrong form, or a secret. */
int profile_check(const struct tree *profile, const char *path, struct err *err);

/* The CAs and nodes of a checked profile, in the arena.  It has no source yet. */
struct known_cluster profile_known(const struct tree *profile, struct arena *arena);

/* Whether both profiles have CAs, and none in common. */
bool profiles_differ(const struct tree *a, const struct tree *b);

/* Whether that value of the setting names a local file or directory. */
bool profile_is_path(const char *setting, const char *value);

/* The values of a checked setting, which is a string or a list.  `entry` may be NULL. */
struct texts profile_values(const struct tree *entry);

/* --- profile_write.c */

/* --- kit.c */

/*
 * Returns the kit's checked profile, in the arena, and adds its secret keys to `identities`.  The
 * file is read once, so it may be a pipe.  NULL: CONFIG.
 */
const struct tree *kit_read(const char *path, struct arena *arena,
			    struct age_identities *identities, struct err *err);
