/*
 * prune: removes the snapshots of a store that no --keep rule keeps.
 */
#pragma once

#include "plugin/cli/output.h"
#include "store/catalog.h"
#include "store/retention.h"

#define KEEP_WAL_DEFAULT "7d"

/* The --keep flags.  The counts are strings, because -1 means "all". */
struct prune_settings {
	const struct print_settings *print;
	const char *last, *hourly, *daily, *weekly, *monthly, *yearly, *within, *wal;
	struct texts tags;
	bool force, dry_run;
};

/*
 * Prints what is kept and removed, checks the hash of the newest snapshot, then removes.  A save
 * passes the NULL-terminated names that it has verified in `proved`: they are not checked again,
 * and only table output is printed.  Other callers pass NULL.
 *
 * -1: CORRUPT (the newest snapshot is damaged; nothing was removed), the store's error, or as
 * prune_choose and prune_decide.
 */
int prune_store(const struct prune_settings *settings, struct store *store, const char *cluster,
		const char *const proved[], struct err *err);

/* Whether any --keep flag is given. */
bool prune_has_rules(const struct prune_settings *keep);

/* Whether the --keep flags are valid rules.  -1: USAGE. */
int prune_check(const struct prune_settings *settings, struct err *err);

/*
 * First step: reduces the catalog to the complete snapshots of one cluster that count by their
 * signatures (see signers.h), and warns of those it skips.  `saved` names the snapshot that this
 * process has just saved, or is NULL.  -1 (UNSAFE): `cluster` (may be NULL) leaves several.
 */
int prune_choose(const struct prune_settings *settings, struct catalog *catalog,
		 const char *cluster, const char *saved, struct err *err);

/*
 * Second step: applies the --keep flags, one verdict per entry.  It also keeps the snapshots whose
 * control plane's files the others need (store/stored_keys.h).  -1: as retention_decide.
 */
int prune_decide(const struct prune_settings *settings, const struct catalog *catalog,
		 struct retention_verdict *verdicts, struct err *err);
