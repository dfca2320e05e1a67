/*
 * wal_state: a small document in a store that says that a cluster's WAL is expected there.  It lies
 * beside the snapshots and is never pruned, so an archive that has died is missed even when its
 * last segment is gone.  It is not signed: nothing that a restore does depends on it.
 */
#pragma once

#include "snapshot/age/age_key.h"
#include "store/store.h"

struct wal_state {
	bool exists;      /* false: nobody has shipped this cluster's WAL here; the rest is 0 */
	bool is_expected; /* false: somebody has switched that off */
	uint64_t chain;   /* the one that is being shipped, see wal_archive.h */
	bool overlaps;    /* it begins within the chain before it, so there is no gap */
	char recipients[AGE_RECIPIENTS_HASH]; /* of its segments; "": not known */
};

/*
 * `cluster_uid` is that of metadata.h, or NULL.  -1, with *out all 0: CORRUPT (the document is
 * damaged), or the store's error.
 */
int wal_state_read(struct store *store, const char *cluster_uid, struct wal_state *out,
		   struct err *err);

/* Replaces the document; needs no right to delete.  -1: the store's error. */
int wal_state_write(struct store *store, const char *cluster_uid, const struct wal_state *state,
		    struct err *err);

/* Sets *any: whether the store expects the WAL of any cluster.  -1: as wal_state_read(). */
int wal_state_expects_any(struct store *store, bool *any, struct err *err);
