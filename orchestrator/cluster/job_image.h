/* job_image: the jobs' container image, for a cluster without a registry.  It needs containerd. */
#pragma once

#include "cluster/discover.h"

enum { JOB_IMAGE_MAX = 256 * 1024 * 1024 }; /* bytes of the archive */

/* The name of the image in an OCI archive of krew/image, in the arena.  NULL: CONFIG. */
const char *job_image_name(const struct buf *archive, struct arena *arena, struct err *err);

/* Loads it onto all hosts that run an API server, which keep the archive.  -1: as node_run(). */
int job_image_load(const struct discovery *d, struct buf *archive, struct err *err);

/* Gives the hosts of `d` the archive that a peer has kept, if any.  -1: it cannot be read. */
int job_image_pass_on(const struct discovery *peers, const struct discovery *d, struct err *err);
