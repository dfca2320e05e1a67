/*
 * restore_tool: finds a program on the node that can restore a snapshot: etcdutl, or etcdctl 3.5.
 */
#pragma once

#include "base/err.h"
#include "node/node.h"
#include "steps/step.h"

#include <stdint.h>

/*
 * Copies a tool into the run's directory and tries it.  Search order: --etcdutl; what came with
 * etcd, as its driver lends it; the node's PATH.  None of these needs a running etcd, so a drill
 * finds the tool as the real night will.  Sets tool_is_etcdutl, tool_can_bump and tool_source.  -1
 * (REMOTE): no tool works, or kubelet does not start the pod.
 */
step_fn restore_tool_fetch;

/*
 * Checks, without changing anything, that restore_tool_fetch will find a tool.  While etcd is down,
 * its image is assumed to have one.  -1: REMOTE (no tool), FILE (unreadable --etcdutl).
 */
step_fn restore_tool_check;

/* Gives back what the driver has lent, if restore_tool_fetch has failed or was cut off. */
step_fn restore_tool_return;

/* The tool's path on the node, as RUN_PATH. */
#define TOOL_PATH(ctx, etcdutl) RUN_PATH((ctx)->run, (etcdutl) ? "tool/etcdutl" : "tool/etcdctl")
