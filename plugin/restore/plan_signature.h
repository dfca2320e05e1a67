/*
 * plan_signature: whether the snapshot of a plan was signed under the etcd CA on the nodes.
 */
#pragma once

#include "plugin/restore/plan.h"

/* Why nothing proves that this cluster has made the snapshot, as a literal; NULL: it is proved. */
const char *plan_signature_doubt(const struct plan *plan, const struct discovery *discovery);

/*
 * -1 (CORRUPT): the snapshot is signed under another CA than that on the nodes.  --force-signer
 * accepts that, unless the metadata claims to be of this CA.  An unsigned snapshot passes.
 */
int plan_signature_check(const struct plan_settings *settings, const struct plan *plan,
			 const struct discovery *discovery, struct err *err);
