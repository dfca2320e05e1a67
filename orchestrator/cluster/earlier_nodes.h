/*
 * earlier_nodes: finds a cluster's nodes from an earlier save or run, for when its API is down.
 */
#pragma once

#include "base/tree.h"
#include "cluster/discover.h"
#include "kube/kubeconfig.h"

/*
 * Whether a snapshot is of the kubeconfig's cluster: by the CAs if both are known, else by the
 * names.
 */
bool metadata_fits_kubeconfig(const struct metadata *metadata, const struct kubeconfig *config);

/*
 * Fills `out` with member names and addresses (in `arena`) from the newest metadata of the
 * kubeconfig's cluster.  Searches --to, --from, FILE's directory and the current directory, then
 * falls back to the last local journal.  Returns a description of the source, or NULL.  Cluster
 * names are not unique, so the caller must check the CA on the nodes.
 */
const char *earlier_nodes_find(const struct discover_settings *settings,
			       const struct kubeconfig *config, struct arena *arena,
			       struct cluster *out);

/*
 * Fills `out` with the name, node and address of each member in a journal header.  The strings
 * belong to `header`.  count is 0 if the list is missing or incomplete.
 */
void earlier_nodes_of_run(const struct tree *header, struct cluster *out);
