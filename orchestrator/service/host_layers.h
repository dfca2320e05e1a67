/*
 * host_layers: what a static pod stands on, from the disk up to its container.  A fault in one
 * layer shows in all layers above it, so the lowest one is the cause.  Nothing here changes the
 * host.
 */
#pragma once

#include "base/mem.h"
#include "etcd/cluster.h"
#include "node/node.h"

enum host_layer {
	LAYER_MOUNT, /* see disks.h: nothing can be said of etcd's data while this has a fault */
	LAYER_DISK,
	LAYER_CLOCK,
	LAYER_ADDRESS, /* this one and the manifest are checked by start_check.h */
	LAYER_NAME,
	LAYER_RUNTIME,
	LAYER_KUBELET,
	LAYER_MANIFEST,
	LAYER_CONTAINER,
	LAYERS,
};

/* All NULL: no fault was found.  The texts do not name the host. */
struct fault {
	const char *problem;  /* a sentence without a full stop */
	const char *evidence; /* a line of a log; may be NULL */
	const char *advice;
};

enum { CONTROLLERS = 2 }; /* in the order of api_pods, after the API server */

struct host_layers {
	struct fault faults[LAYERS];
	int64_t clock_ahead; /* seconds, of the local machine's clock */
	bool knows_kubelet;  /* systemd has said whether it runs */
	struct {
		bool has_manifest, runs, has_lease;
	} controllers[CONTROLLERS];
};

/*
 * Fills *out; its strings are in the arena.  `member` is the host's, or NULL.  -1: as node_run.
 */
int host_layers_read(struct node *node, const struct member *member, struct arena *arena,
		     uint64_t deadline, struct host_layers *out, struct err *err);

/* Fills *out from what scripts/host_layers.sh has printed at `now`, in seconds since 1970. */
void host_layers_parse(const char *text, uint64_t now, struct arena *arena,
		       struct host_layers *out);
