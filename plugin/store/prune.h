/*
 * prune: removes the snapshots of a store that no --keep rule keeps.
 */
#pragma once

#include "plugin/commands/options.h"
#include "store/catalog.h"
#include "store/retention.h"

/*
 * Prints what is kept and removed, checks the hash of the newest snapshot, then removes.  A save
 * passes the NULL-terminated names that it has verified in `proved`: they are not checked again,
 * and only table output is printed.  Other callers pass NULL.
 *
 * -1: CORRUPT (the newest snapshot is damaged; nothing was removed), the store's error, or as
 * prune_choose and prune_decide.
 */
int prune_store(const struct options *opts, struct store *store, const char *const proved[],
		struct err *err);

/* Whether the --keep flags are valid rules.  -1: USAGE. */
int prune_check(const struct options *opts, struct err *err);

/*
 * First step: reduces the catalog to the complete snapshots of one cluster that count by their
 * signatures (see signers.h), and warns of those it skips.  `saved` names the snapshot that this
 * process has just saved, or is NULL.  -1 (UNSAFE): there are several clusters, and --cluster does not select one.
 */
int prune_choose(const struct options *opts, struct catalog *catalog, const char *saved,
		 struct err *err);

/* Second step: applies the --keep flags, one verdict per entry.  -1: as retention_decide. */
int prune_decide(const struct options *opts, const struct catalog *catalog,
		 struct retention_verdict *verdicts, struct err *err);
