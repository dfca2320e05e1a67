/*
 * systemd_unit: runs a program in the background on a node.  The program is a copy in the run's
 * directory, so its processes can be found by their executable even after we have crashed.
 */
#pragma once

#include "service/probe.h"
#include "steps/step.h"

struct systemd_unit {
	const char *program; /* in the run's directory: "tool/drill-etcd"; logs to PROGRAM.log */
	const char *const *argv; /* what follows the program; NULL-terminated */
	uint64_t memory_max;     /* bytes */
	uint64_t limit_s;        /* seconds until it is killed */
	bool loopback;           /* allow only loopback traffic (needs cgroup v2) */
	const char *peer;        /* and with this IP address; may be NULL */
};

enum { UNIT_ARGS_MAX = 40 };

/*
 * Starts the program in its own cgroup, with the lowest CPU and disk priority, as the OOM killer's
 * first victim.  If systemd-run fails, starts it without a cgroup and puts the reason into the
 * node's drill.unlimited.  -1: REMOTE.
 */
int systemd_unit_start(struct node *node, const struct play_ctx *ctx,
		       const struct systemd_unit *unit, uint64_t deadline, struct err *err);

/* Finds the program's processes.  -1: as node_run. */
int systemd_unit_probe(struct node *node, const struct play_ctx *ctx, const char *program,
		       uint64_t deadline, struct pids *out, struct err *err);

/*
 * Waits until the program listens on the port.  -1: REMOTE (it has exited), TIMEOUT (with its last
 * log line), CANCELLED.
 */
int systemd_unit_wait(struct node *node, const struct play_ctx *ctx, const char *program,
		      unsigned port, uint64_t deadline, struct err *err);

/* Appends the program's last log line to the text of err.  Returns -1. */
int systemd_unit_add_log(struct node *node, const struct play_ctx *ctx, const char *program,
			 struct err *err);

/*
 * Whether the kernel killed the program: at its cgroup's limit, or because the node or a parent
 * cgroup ran out of memory.  Reads the kernel log, which outlives the cgroup.  Also returns
 * NOT_KILLED if that log is unreadable or the program had no cgroup.
 */
enum systemd_unit_killed { UNIT_NOT_KILLED, UNIT_OVER_LIMIT, UNIT_NO_MEMORY };
enum systemd_unit_killed systemd_unit_killed(struct node *node, const struct play_ctx *ctx,
					     const char *program);

/* Kills the program and waits until its processes are gone.  -1: TIMEOUT, REMOTE. */
int systemd_unit_stop(struct node *node, const struct play_ctx *ctx, const char *program,
		      uint64_t deadline, struct err *err);
