/*
 * db_diff: compares the objects of two databases: which were added, removed or changed, by resource
 * and namespace.  Changed means that the value has other bytes.  Values are never returned.
 *
 * Memory: 16 MiB for the counts and at most 1 KiB a name, besides that of the databases
 * (etcd_keys.h).
 */
#pragma once

#include "db/etcd_db.h"
#include "db/object_name.h"

enum { DIFF_PLACES_MAX = 16384, DIFF_NAMES_MAX = 50000 };

enum diff_change { DIFF_ADDED, DIFF_REMOVED, DIFF_CHANGED, DIFF_CHANGES };

struct diff_count {
	const char *resource;   /* as kubectl names it; "": not a Kubernetes object */
	const char *namespace_; /* "": cluster-scoped */
	uint64_t count[DIFF_CHANGES];
	uint64_t self_changing[DIFF_CHANGES]; /* not included in `count` */
};

struct diff_name {
	enum diff_change change;
	const struct diff_count *place; /* points into `places`; NULL: counted in left_out */
	const char *name; /* object name, or the key of a non-object; may be truncated */
};

struct db_diff {
	struct arena *arena;
	uint64_t same;                        /* objects with the same value in both */
	uint64_t count[DIFF_CHANGES];         /* without objects that change by themselves */
	uint64_t self_changing[DIFF_CHANGES]; /* see object_changes_by_itself() */
	uint64_t left_out[DIFF_CHANGES];      /* changes in places beyond DIFF_PLACES_MAX */
	struct diff_count *places;            /* with changes; sorted by resource, then namespace */
	size_t place_count;
	struct diff_name *names; /* in the order of their keys */
	size_t name_count;
	uint64_t names_left_out; /* names beyond the limit, which sort last by key */
};

/* Which names to return. */
struct diff_options {
	size_t names;            /* maximum number, capped at DIFF_NAMES_MAX; 0: none */
	bool also_self_changing; /* also objects that change by themselves */
};

/*
 * Compares the databases at their newest revisions. "Added" objects exist only in `to`. The caller
 * releases `out`, which may outlive the databases. -1: CORRUPT, FILE.
 */
int db_diff_read(struct etcd_db *from, struct etcd_db *to, const struct diff_options *options,
		 struct db_diff *out, struct err *err);
void db_diff_release(struct db_diff *diff);
#define db_diff_scoped db_diff_release
