/*
 * signer_check: whether a snapshot was signed under the etcd CA on the nodes.
 */
#pragma once

#include "cluster/discover.h"
#include "store/open_snapshot.h"

/* Why nothing proves that this cluster has made the snapshot, as a literal; NULL: it is proved. */
const char *signer_doubt(const struct snapshot *snapshot, const struct discovery *discovery);

/*
 * -1 (CORRUPT): the snapshot is signed under another CA than that on the nodes.  --ignore-check
 * signature accepts that, unless the metadata claims to be of this CA.  An unsigned snapshot
 * passes.
 */
int signer_check(const struct snapshot_settings *settings, const struct snapshot *snapshot,
		 const struct discovery *discovery, struct err *err);
