/*
 * etcd_flags: the flags of a scratch etcd member, which runs on restored data.
 */
#pragma once

#include "etcd/cluster.h"

enum { ETCD_FLAGS_MAX = 24 };

/* The same for all members of one scratch cluster. */
struct etcd_scratch {
	const char *initial_cluster, *token;
	uint64_t db_size; /* bytes; the quota becomes larger than this */
};

/*
 * Writes the flags and a NULL to `out`; returns their number.  Strings live in the arena.  The
 * member listens on listen_client or else client_url, and on listen_peer or else peer_url.  For
 * https it uses the member's certificate files, and clients need a certificate of the same CA.  It
 * logs warnings only.
 */
size_t etcd_flags(struct arena *arena, const struct member *member,
		  const struct etcd_scratch *scratch, const char *out[ETCD_FLAGS_MAX]);
