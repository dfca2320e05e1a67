/*
 * discover_parts: internal interface between the discover*.c files.
 */
#pragma once

#include "cluster/discover.h"

/* --- discover_nodes.c: on which nodes to look for members of etcd. */

/*
 * Fills `where` with each node's name and address from the first source of: d->named_nodes, the
 * etcd pods (with their member settings), `inventory` (may be NULL) or the profile (the
 * newer of them), earlier_nodes.h, the API server pods.
 *  Omits the --without members.  Sets the cluster's name if a kubeconfig has it.
 * Strings live in d->arena.  -1: USAGE, KUBE, CONFIG, TIMEOUT.
 */
int discover_nodes(const struct discover_settings *settings, const struct metadata *inventory,
		   struct discovery *d, struct cluster *where, struct err *err);

/*
 * After a restore of older data the API may lack an etcd pod for half a minute.  So, for each
 * listed member on none of the nodes: if the API has a node of that name, with the host of the
 * member's peer URL as its address, and there is an etcd manifest on it, adds the node to `where`.
 * Returns whether it added one; call it again for more.
 */
bool discover_nodes_missing(const struct discover_settings *settings, struct discovery *d,
			    struct cluster *where);

/* Reads --nodes: "name=address,...".  An address alone is also the name.  -1: USAGE. */
int discover_parse_nodes(const char *text, struct arena *arena, struct cluster *out,
			 struct err *err);

/* --- discover_seed.c: from one host to all members, when nothing else names them. */

/* Whether we are root on a control plane of the cluster that the kubeconfig and profile mean. */
bool discover_means_local(const struct discover_settings *settings);

/*
 * Reads the members from the files of that control plane, or else of the host in the kubeconfig's
 * server address.  Returns a description of the source, in d's arena; NULL: that has failed.
 */
const char *discover_seed(const struct discover_settings *settings, struct discovery *d,
			  struct cluster *out);

/* --- discover_roles.c: what runs on which host. */

/* *pod: NULL if there is no manifest.  *parked: an unfinished run has moved it away. */
int discover_read_manifest(struct node *node, struct arena *arena, const char *name, bool *parked,
			   uint64_t deadline, const struct tree **pod, struct err *err);

/*
 * Logs in to the hosts of d, reads their manifests and units, and sorts them by role: `pods`, which
 * has an entry for each, too.  Hosts from `first_other` on are known to have had no member.  then:
 * the cluster of a metadata file, or NULL.  end: of --timeout.  -1: as discover().
 */
int discover_roles(struct discovery *d, const struct cluster *before, size_t first_other,
		   struct cluster *pods, uint64_t end, struct err *err);

/*
 * Adds the hosts of the API servers' --etcd-servers to `where`, unless the user or a metadata file
 * has named the members.  Returns whether it added any.
 */
bool discover_add_etcd_hosts(const struct without_settings *without, const struct cluster *before,
			     struct discovery *d, struct cluster *where);

/* -1: UNSAFE, an API server uses another etcd than that of the members; CONFIG, there is none. */
int discover_check_servers(const struct without_settings *without, const struct discovery *d,
			   struct err *err);

/* In discover.c: notes why a host or its member does not answer. */
void discover_set_no_answer(struct host *found, const struct err *err);

/*
 * --- discover_direct.c: gets the members from etcd itself, without SSH or the Kubernetes API.
 * Connection settings come from flags, or the local manifest of etcd, or else of the API server.
 */

/* Whether --direct needs no SSH: there are --endpoints, or a local manifest and no --nodes. */
bool discover_is_direct(const struct discover_settings *settings);

/*
 * Fills `where` with the members that etcd lists, and how to ask each.  The first member or
 * endpoint that answers is enough.  Without etcd's manifest, it adds the hosts of the API servers.
 * -1: CONFIG (manifest, flags), ETCD (none answers).
 */
int discover_direct(const struct discover_settings *settings, struct discovery *d,
		    struct cluster *where, struct err *err);

/*
 * Copies the hosts from `where`, and gives the local API server to the one that is the local
 * machine.
 */
int discover_direct_read(const struct discover_settings *settings, struct discovery *d,
			 const struct cluster *where, struct err *err);

/* --- discover_checks.c: warns where manifests, pods and member lists disagree. */

/* Whether the caller of discover() allows the nodes with an error in errs[] to fail. */
bool discover_tolerates(const struct discovery *d, const struct err errs[]);

/* Warns of each setting in which the manifest on the node and the running pod differ. */
void discover_compare_pod(struct discovery *d, const struct member *manifest,
			  const struct member *pod);

/*
 * A member that answers on a node is that node's, whatever peer URL the list has for it: a restore
 * by hand often leaves http://localhost:2380 there.  Puts the manifest's URL into the list, by
 * which all else matches members, and notes the other in listed_peer_url.
 */
void discover_match_list(struct discovery *d, struct etcd_members *list);

/* Records the member list sent by `node`, and warns where it does not match the nodes. */
void discover_compare_list(struct discovery *d, const struct etcd_members *list, const char *node);

/* Notes each node whose etcd CA is not that of the first one, and warns. */
void discover_compare_ca(struct discovery *d);

/* Warns of an even number of members. */
void discover_compare_count(struct discovery *d);

/* Returns the peer URLs of all voters, started or not, for cluster_has_quorum(); NULL if none. */
const char *discover_voters(struct arena *arena, const struct etcd_members *list);
