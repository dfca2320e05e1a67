/*
 * tcp_node: a node that is the local machine: commands run here, and its tunnel is a plain TCP
 * connection.
 */
#pragma once

#include "etcd/etcd_snapshot.h"
#include "node/node.h"

/* Makes the node; tcp_node_free ends it. */
struct node tcp_node_new(void);
void tcp_node_free(struct node *node);

/* From now on a tunnel moves at most 64 KiB in that many microseconds; 0: as fast as it can. */
void tcp_node_slow(struct node *node, unsigned us);

/* Whether a tunnel is open. */
bool tcp_node_busy(const struct node *node);

/* A snapshot without compression. */
static inline int
etcd_snapshot(struct etcd_client *client, bool has_leader, uint64_t deadline, uint64_t stall_ms,
	      int (*on_data)(void *arg, const void *data, size_t len, struct err *err), void *arg,
	      struct etcd_snapshot *out, struct err *err)
{
	const struct snapshot_call call = { has_leader, deadline, stall_ms, on_data, arg };

	return etcd_snapshot_gzip(client, &call, NULL, out, err);
}
