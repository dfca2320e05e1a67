/*
 * history_diff: what a change has done to its object, and who made it.  JSON, Secrets and
 * ConfigMaps are decoded here.  For other kinds, and for what is encrypted at rest, an API server
 * is asked.
 */
#pragma once

#include "etcd/etcd_records.h"
#include "kube/api_resources.h"
#include "pitr/changes.h"

struct history_diff {
	struct arena *arena; /* its own; it gets Secrets */
	struct kube *api;    /* NULL: the cluster does not serve */
	const struct api_resources *resources;
	struct etcd_records versions; /* what etcd's own history has: before, after, before, ... */
	const char *key_end;          /* of those versions: "/NAME" */
};

void history_diff_release(struct history_diff *diff);
#define history_diff_scoped history_diff_release

/* Fills diff->versions for the objects of that name.  -1: as etcd_history(). */
int history_diff_read_versions(struct history_diff *diff, struct etcd_client *etcd,
			       const char *name, struct err *err);

/*
 * Adds to `item`: "manager", "differences" (see object_diff()), and "limit", which says why those
 * may be incomplete.  Each is null if there is none.  The change must have its values.
 */
void history_diff_describe(const struct history_diff *diff, const struct change *change,
			   struct tree *item);

/* Prints the result of object_diff(), indented: with print_line() or print_notice(). */
void differences_print(const struct tree *differences,
		       void (*print)(const char *fmt, ...) __attribute__((format(printf, 1, 2))));
