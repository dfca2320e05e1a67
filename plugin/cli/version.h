/*
 * version: what `version` prints.
 */
#pragma once

#define VERSION "0.1.0"

/* The published image of this very program, which krew/release names.  Other builds have none. */
#ifndef RELEASE_IMAGE
#define RELEASE_IMAGE NULL
#endif
