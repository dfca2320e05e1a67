/*
 * list_print: the snapshots of a store as a table and as a document.
 */
#pragma once

#include "plugin/cli/output.h"
#include "store/catalog.h"
#include "store/store_options.h"

/* "ok", "drilled", "degraded", "missing" (object), "size" (mismatch) or "unreadable" (metadata). */
const char *list_state(const struct catalog_entry *entry);

/*
 * Prints a table, names or a SnapshotList document to stdout, according to -o.  In place of an
 * empty table it prints a notice to stderr.  -1: as print_flush.
 */
int list_print(const struct catalog *catalog, const struct store_options *store,
	       const struct print_settings *print, struct err *err);
