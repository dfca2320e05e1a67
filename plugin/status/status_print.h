/*
 * status_print: prints what `status` found.
 */
#pragma once

#include "plugin/cli/output.h"
#include "plugin/status/status.h"

/*
 * To stdout, in the format of --output.  For people: a table with a row for each member, then the
 * newest snapshot if a store was asked, the alarms, and advice.  -1: as print_flush.
 */
int status_print(const struct status *status, const struct print_settings *print, struct err *err);

/*
 * What -o json and -o yaml print: kind ClusterStatus, apiVersion etcd-backup/v1.  Without a store
 * `backup` is null.
 */
struct tree *status_document(struct arena *arena, const struct status *status);

/* The findings as a list for a document, in the arena. */
struct tree *findings_tree(struct arena *arena, const struct diagnosis *diagnosis);

/* status->unchecked as a list, in the arena. */
struct tree *unchecked_tree(struct arena *arena, const struct status *status);

/* Makes the advice of a finding that was printed the hint, but never half of it.  Returns -1. */
int finding_hint(const struct finding *finding, struct err *err);
