/*
 * units: systemd files for saving from a machine outside the cluster.  They come from krew/systemd,
 * like those in the Debian package.
 */
#pragma once

#include "plugin/schedule/manifest.h"

/*
 * Returns a map from each file's absolute path to its text, in the arena.  The store, the --keep
 * rules and the schedule are filled in, but no credentials.
 */
const struct tree *units_make(struct arena *arena, const struct schedule *s);
