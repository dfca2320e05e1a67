/*
 * restore_tool: finds a program on the node that can restore a snapshot: etcdutl, or etcdctl 3.5.
 */
#pragma once

#include "base/err.h"
#include "node/node.h"
#include "verbs/verb.h"

#include <stdint.h>

/*
 * Copies a tool into the run's folder and tries it.  Search order: --etcdutl; the running etcd's
 * files, through /proc; etcd's image, with ctr, podman or docker; the node's PATH.  Sets
 * tool_is_etcdutl, tool_can_bump and tool_source.  -1 (REMOTE): no tool works.
 */
int restore_tool_fetch(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err);

/*
 * Checks, without changing anything, that restore_tool_fetch will find a tool.  While etcd is down,
 * a program that can read images is enough.  -1: REMOTE (no tool), FILE (unreadable --etcdutl).
 */
int restore_tool_check(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err);

/* Unmounts etcd's image, if restore_tool_fetch was cut off while it was mounted. */
int restore_tool_unmount(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err);

/* The tool's path on the node; a new string. */
char *restore_tool_path(const struct play_ctx *ctx, const struct play_node *self);
