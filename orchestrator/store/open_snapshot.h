/*
 * open_snapshot: opens the snapshot that the user named: a local file, a URL
 * (s3://bucket/prefix/NAME, sftp://...), or a name in the store of --from, where "latest" is the
 * newest good one.  A compressed or encrypted snapshot is unpacked into a memory_file.  With --at it
 * is a moment after that snapshot, and the name may be NULL: see pitr.h.
 */
#pragma once

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "snapshot/age/age_key.h"
#include "snapshot/memory_file.h"
#include "snapshot/metadata.h"
#include "snapshot/snapshot_file.h"
#include "store/store_options.h"

#include <pthread.h>

struct discover_settings;
struct moment;

struct snapshot_settings {
	const struct store_options *store;
	struct texts identities;
	const char *passphrase_file;
	bool skip_hash_check, force_cluster, quiet;

	const char *at;                           /* NULL: the snapshot as it is */
	const struct discover_settings *discover; /* for the members' logs; NULL: ask no node */
	const char *etcd, *etcdutl, *scratch;     /* see struct scratch_settings */
	bool backups_only; /* they are on trial: no member's database serves */
};

struct snapshot {
	struct arena *arena;
	struct snapshot_file file; /* etcd's own file, plain and open */
	const char *path;          /* to open it again: the file, or /proc/self/fd/N */
	struct temp_dir folder;    /* see struct memory_file */
	const char *shown;         /* its name in messages */
	const char *location;      /* URL of the store, or the folder of a local file */
	const char *name;          /* within `location`; the recipe is NAME.json */
	bool has_recipe;
	struct recipe recipe;
	const struct moment *moment; /* NULL without --at */
	bool hash_later;             /* opened by snapshot_open_unhashed */
	bool hash_skipped;           /* --skip-hash-check */
	bool hash_differs;           /* with that flag: the recipe was written for other data */
	bool shows_progress;         /* a bar on the terminal while it is unpacked */
	bool plain_file;             /* a local file that is neither compressed nor encrypted */
	char stored_sha256[65];      /* of the object as it is stored; "" until it is known */
	uint64_t stored_size;
	const char *compression; /* "none", "zstd", "gzip": detected from the content */
	const char *encryption;  /* "none", "age" */
};

/* Neither pointer is NULL; both are empty if no key was given. */
struct snapshot_keys {
	const struct age_identities *identities;
	const struct buf *passphrase;
};

/* Reads --identity and --passphrase-file.  Call it once: they may be pipes.  -1: FILE, CONFIG. */
int snapshot_keys_read(const struct snapshot_settings *settings, struct age_identities *identities,
		       struct buf *passphrase, struct err *err);

/*
 * Opens a snapshot, checks its hash and compares it with its recipe.  If `keys` is NULL they are
 * read from the flags when needed.  On success the caller releases *out.  -1: FILE, STORE, USAGE,
 * CONFIG (wrong key), CORRUPT (damaged, or does not match its recipe, or that has a wrong signature).
 */
int snapshot_open(const struct snapshot_settings *settings, const char *name,
		  const struct snapshot_keys *keys, struct snapshot *out, struct err *err);

/*
 * As snapshot_open, but *out keeps what is known (shown, location, name, recipe) even on
 * failure.  The caller always releases it.
 */
int snapshot_open_known(const struct snapshot_settings *settings, const char *name,
			const struct snapshot_keys *keys, struct snapshot *out, struct err *err);

/* As snapshot_open, but leaves the slow hash check to snapshot_hash_begin and _end. */
int snapshot_open_unhashed(const struct snapshot_settings *settings, const char *name,
			   const struct snapshot_keys *keys, struct snapshot *out, struct err *err);

/*
 * Hashes the snapshot in a background thread.  Meanwhile the caller may read the snapshot, but not
 * its hashes.  snapshot_hash_end must follow: it waits, then compares with the recipe.
 * -1: CORRUPT, FILE; then do not trust what was read meanwhile.
 */
struct snapshot_hashing {
	struct snapshot *snapshot;
	pthread_t thread;
	bool thread_runs;
	struct err err;
	int failed;
};
void snapshot_hash_begin(struct snapshot_hashing *hashing, struct snapshot *snapshot);
int snapshot_hash_end(struct snapshot_hashing *hashing, struct err *err);

/*
 * Opens a new snapshot whose recipe is not stored yet: the plain file `path`, or if that is NULL,
 * recipe->stored.name in the store.  Neither hashes it nor compares it with the recipe.
 */
int snapshot_open_stored(struct store *store, const char *path, const struct recipe *recipe,
			 const struct snapshot_keys *keys, struct snapshot *out, struct err *err);

/*
 * Takes over the memory file as out->file and out->path, and checks it.  Set out->arena and
 * out->shown first.  -1: CORRUPT, FILE.
 */
int snapshot_from_memory(struct memory_file *memory, struct snapshot *out, struct err *err);

/* If err is CORRUPT and has no hint, adds one that says what to do.  Returns -1. */
int snapshot_hint_damaged(struct err *err);

/* What identifies it, with its revision: its SHA-256, or that of a moment's base. */
const char *snapshot_origin(const struct snapshot *snapshot);

void snapshot_release(struct snapshot *snapshot);
#define snapshot_scoped snapshot_release
