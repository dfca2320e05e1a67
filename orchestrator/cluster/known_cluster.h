/*
 * known_cluster: what the user's profile or recovery kit knows of the cluster.  It finds the nodes
 * when the API is down, and it vouches for the cluster when no node is left.
 */
#pragma once

#include "base/err.h"
#include "base/tree.h"
#include "etcd/cluster.h"

struct discovery;

/* All is borrowed.  A zeroed struct knows nothing. */
struct known_cluster {
	const char *source; /* for messages: "the kit FILE"; NULL: there is no profile */
	const char *cluster_ca, *etcd_ca; /* see certificate_fingerprints(); NULL: not known */
	const struct cluster *nodes;      /* with only node names and addresses; NULL: not known */
	uint64_t nodes_since; /* when they last changed, in seconds since 1970; 0: not known */
	const struct cluster *pinned; /* those whose address wins over the API's; NULL: none */

	/* Is told, on any thread, when all nodes of this cluster are known.  May be NULL. */
	void (*found)(const char *profile, const struct tree *list);
	const char *profile; /* the name to pass to `found`; NULL without it */
};

/*
 * Whether the fingerprints are those of the known cluster.  One CA in common is enough, because the
 * other may have been rotated.  CHOICE_DEFAULT: there is nothing to compare.  Either may be NULL.
 */
enum choice known_cluster_fits(const struct known_cluster *known, const char *cluster_ca,
			       const char *etcd_ca);

/*
 * Whether the known nodes are a better guess than those in the metadata of a snapshot that was
 * taken at that time (0: there is none).  `known` may be NULL, here and below.
 */
bool known_cluster_is_newer(const struct known_cluster *known, uint64_t taken_at);

/* Gives the hosts of `where` their pinned addresses. */
void known_cluster_pin(const struct known_cluster *known, struct cluster *where);

/* The hosts as a profile lists them, with name, address, etcd and host-key; in the arena. */
struct tree *known_cluster_list(const struct discovery *d, struct arena *arena);

/* Compares the CAs of the nodes, and calls `found`.  -1 (UNSAFE): they are of another cluster. */
int known_cluster_check(const struct known_cluster *known, struct discovery *d, struct err *err);
