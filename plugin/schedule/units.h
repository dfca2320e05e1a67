/*
 * units: systemd files for saving from a machine outside the cluster.  They come from krew/systemd,
 * like those in the Debian package.
 */
#pragma once

#include "plugin/schedule/manifest.h"

/* Prints each file under its path, with the store, --keep rules and schedule filled in. */
void units_print(const struct schedule *s, const char *calendar);
