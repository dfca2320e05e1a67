/*
 * encryption_keys: which encryption keys a running cluster has, and which its data needs.  Only
 * their names leave these functions, as the lists of kube/key_names.h.  Neither may be called on a
 * worker.
 */
#pragma once

#include "cluster/discover.h"
#include "kube/key_names.h"

/*
 * The keys that all API servers have, of those whose configuration can be read; in d's arena.
 * "": none.  NULL: no configuration could be read.
 */
const char *encryption_keys_configured(const struct discovery *d);

/*
 * The keys that the values at a revision (0: the newest) name; in d's arena.  It reads every value
 * from that member, which takes as long as a snapshot, and needs a quorum.  NULL: as
 * etcd_records_page().
 */
const char *encryption_keys_needed(const struct discovery *d, size_t member, uint64_t revision,
				   uint64_t deadline, struct err *err);
