/*
 * drill: what a drill needs beyond a restore.  The snapshot is staged on the real cluster's nodes
 * as for a restore (see paths.h), and served from there by separate processes on separate ports.
 * At the end everything is undone, whatever the result.
 */
#pragma once

#include "base/certificate.h"
#include "kube/object_counts.h"
#include "scratch/scratch.h"

struct kube;
struct cluster;
struct play_ctx;
struct step_type;

enum { DRILL_CLIENTS, DRILL_PEERS, DRILL_API }; /* offsets from play_drill.port */

enum { DRILL_SECRETS_MAX = 16 };

/* A Secret in the snapshot.  key: its encryption key, "k8s:enc:aescbc:v1:key1"; "": none. */
struct drill_secret {
	const char *namespace_, *name, *key;
};

/* The same for all nodes, read-only while a step runs. */
struct play_drill {
	unsigned port;               /* the first port; a node uses three, a local member two */
	const struct scratch *local; /* drill --local: where all members are; NULL: on the nodes */
	bool alone;       /* a browse: one member, whose port for peers is on loopback, too */
	bool api;         /* with an API server, on the first host that has one */
	bool remote_api;  /* that node has no member: members listen for clients on the network */
	uint32_t hash;    /* HashKV of the snapshot at its newest revision */
	uint64_t limit_s; /* seconds until the node kills the drill, even if we are gone */
	const char *etcd; /* local path of an etcd binary; NULL: copy the running etcd's */
	/* for the API server: its only client certificate, and the objects it must serve */
	const struct certificate *certificate;
	const struct object_counts *objects;
	struct drill_secret secrets[DRILL_SECRETS_MAX]; /* one for each key */
	size_t secret_count;
};

/* What a drill knows of one node; written by that node's worker only. */
struct drill_node {
	struct scratch scratch; /* see drill_scratch() */
	uint64_t leader;        /* as this member says */
	uint64_t revision;      /* of a linearizable read, before anything was written */
	uint64_t written;       /* the revision of its test write */
	uint64_t started_ms;    /* from the start of its etcd until it served */
	bool snapshot_at_fault; /* the failure is the snapshot's fault, not the node's */
	char version[SCRATCH_VERSION_SIZE]; /* of etcd */
	uint64_t api_started_ms; /* from the start of its API server until it was ready */
	uint64_t api_objects, api_resources; /* counted, and equal to the snapshot's */
	char not_served[200];    /* resources of the snapshot that the API server does not know */
	char not_counted[200];   /* resources that need a conversion webhook */
	char unanswered[200];    /* resources whose API group may be in silent_groups */
	char silent_groups[200]; /* API groups that did not answer */
	uint64_t unserved;       /* number of objects in the three resource lists */
};

/*
 * Replaces every member's URLs with those for a drill on the nodes: clients on loopback, peers on
 * the real peer address, TLS where the real member uses it.  -1 (CONFIG): no IP address to listen
 * on is known, or the peer TLS files are unknown.
 */
int drill_cluster(struct cluster *cluster, const struct play_drill *drill, struct err *err);

/* Where the drill's programs run on that node.  It belongs to the context. */
struct scratch *drill_scratch(struct node *node, const struct play_ctx *ctx);

/*
 * The drill's etcd, or with `server` its API server, without arguments.  The limit is twice its
 * need.
 */
struct scratch_program drill_program(const struct play_ctx *ctx, bool server);

/*
 * step_drill_local.c: what takes the place of a step of playbooks/drill.yaml in `drill --local`;
 * NULL: nothing.  Each member's data_dir must have the member's name, in the directory of
 * drill->local.
 */
const struct step_type *drill_local_step(const struct step_type *type);

/* Inside the run's directory; holds the API server's certificate, key and policy. */
#define DRILL_API_DIR "api"

/*
 * Returns a client for the drill's API server, with the certificate in DRILL_API_DIR.  The
 * caller frees it.  NULL: as kube_through_node.
 */
struct kube *drill_api_client(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			      struct err *err);

/*
 * Durations of the parts of a restore that a drill skips.  They were measured on the rather slow
 * cluster of docs/performance.md, and do not grow with the snapshot.
 */
enum {
	FORECAST_STOP_MS = 2000, /* stop-apiserver and stop-etcd, until nobody listens any more */
	FORECAST_SWAP_MS = 800,  /* swap-data, and etcd's manifests put back */
	FORECAST_KUBELET_ETCD_MS = 4000, /* kubelet, still busy with the old pod, starts etcd */
	FORECAST_KUBELET_TURN_MS = 1200, /* the same on each further node, with an idle kubelet */
	FORECAST_KUBELET_API_MS = 1700   /* the API server's manifest back, and kubelet starts it */
};

/* What a drill on the nodes measures, in ms. */
struct drill_measured {
	uint64_t etcd_start;   /* from start to open port, on the slowest member */
	uint64_t etcd_healthy; /* from then until wait-etcd ended */
	uint64_t api_start;    /* from an API server's start until it was ready */
	size_t turns;          /* the number of members if they start one by one; else 1 or 0 */
};

/* A restore's API downtime in ms: from the first API server stopped to the first one ready. */
uint64_t drill_forecast_api_down(const struct drill_measured *measured);

/* Binaries in the run's directory, renamed so that a search for the real processes misses them. */
#define DRILL_ETCD "tool/drill-etcd"
#define DRILL_SERVER "tool/drill-apiserver"

/*
 * Call after a failure.  Returns true if the drill's etcd (with `server`: or its API server) has
 * exited, and replaces err with its last log line or an out-of-memory message.  Returns false and
 * leaves err alone if they are running or the node cannot tell.
 */
bool drill_why_ended(struct node *node, const struct play_ctx *ctx, bool server, struct err *err);

/*
 * Copies the binary of the process that probe_own_process finds for `name` to `path` in the run's
 * directory.  -1: REMOTE (no such process), SSH.
 */
int own_program_fetch(struct node *node, const struct play_ctx *ctx, const char *name,
		      const char *path, uint64_t deadline, struct err *err);
