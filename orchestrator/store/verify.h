/*
 * verify: hashes a snapshot, walks its database, and compares the results with its metadata.
 */
#pragma once

#include "base/tree.h"
#include "db/etcd_db.h"
#include "store/open_snapshot.h"

enum { VERIFY_CHECKS_MAX = 16 };

struct verify_check {
	const char *name;
	bool ok;
	const char *message; /* what was found; when not ok, also what the metadata says */
};

struct verification {
	struct arena *arena; /* the caller's; words live in it */
	const char *shown;   /* the snapshot's name in messages */
	bool has_metadata;
	struct verify_check checks[VERIFY_CHECKS_MAX];
	size_t count;
};

/* Lets the caller read the database during verify_snapshot.  Returns 0, or -1 with err set. */
typedef int verify_look(void *arg, struct etcd_db *db, struct err *err);

/*
 * Adds all checks of an open snapshot to v.  Computes the SHA-256 in the background while it walks
 * the database.  `look` may be NULL.  -1: CORRUPT, or the error of `look`.
 */
int verify_snapshot(struct verification *v, struct snapshot *snapshot, verify_look *look, void *arg,
		    struct err *err);

/* Verifies a new snapshot; parameters as snapshot_open_stored.  -1: CORRUPT, or a read error. */
int verify_stored(struct store *store, const char *path, const struct metadata *metadata,
		  const struct snapshot_keys *keys, struct err *err);

/*
 * Decompresses a new snapshot as a stream, in constant memory, and compares the SHA-256 of etcd's
 * file with the metadata.  Walks no pages.  -1: as verify_stored.
 */
int verify_stored_stream(struct store *store, const struct metadata *metadata,
			 const struct snapshot_keys *keys, struct err *err);

/*
 * If the snapshot's hash was skipped, walks the pages and keys instead, and warns that values may
 * be damaged.  Otherwise it does nothing.  -1: CORRUPT.
 */
int verify_pages(const struct snapshot *snapshot, struct err *err);

/* Adds one check; `name` is a literal.  More than VERIFY_CHECKS_MAX are dropped. */
void verify_add(struct verification *v, bool ok, const char *name, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

/* The two halves of verify_snapshot.  They only compare values that were already read. */
void verify_add_file(struct verification *v, const struct snapshot *snapshot);
void verify_add_db(struct verification *v, const struct snapshot *snapshot,
		   const struct etcd_db_info *info, const struct etcd_hash *hashkv);

bool verify_is_intact(const struct verification *v);

/* -1 (CORRUPT): at least one check failed; the text names each. */
int verify_verdict(const struct verification *v, struct err *err);

/* Returns a SnapshotVerification document, in the arena. */
struct tree *verify_document(struct arena *arena, const struct verification *v);
