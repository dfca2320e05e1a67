/*
 * inspect_print: prints the results of `inspect`.  All of them come from an untrusted file.  The
 * values of keys are never shown.
 */
#pragma once

#include "kube/object_counts.h"
#include "plugin/cli/output.h"
#include "store/verify.h"

struct inspect_hashes {
	struct etcd_hash hashkv; /* at the newest revision */
	uint32_t etcdutl;        /* see etcd_db_hash */
};

/* All that is known of a snapshot; nothing is owned. */
struct inspection {
	const struct snapshot *snapshot;
	const struct etcd_db_info *info;
	const struct object_counts *objects;
	const struct inspect_hashes *hashes; /* NULL: without --hashes */
	const char *unlisted;                /* as unlisted_members, by the metadata's cluster */
};

/*
 * Prints to stdout.  -o json, yaml: a SnapshotInspection, whose `metadata` may be null.  -o name:
 * the name.  Otherwise a summary and tables of members, resources (by namespace with -o wide) and
 * the largest objects.  -1: as print_flush.
 */
int inspect_print(const struct inspection *inspection, const struct print_settings *print,
		  struct err *err);

/* Prints the checks, the name or the document to stdout, according to -o.  -1: as print_flush. */
int verify_print(const struct verification *v, const struct print_settings *print, struct err *err);
