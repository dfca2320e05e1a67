/*
 * open_snapshot: opens the snapshot that the user named: a local file, a copy of a data
 * directory (data_directory.h), a URL (s3://bucket/prefix/NAME, sftp://...), or a name in the store
 * of --from, where "latest" is the newest good one.
 * A compressed or encrypted snapshot is decompressed into a memory_file.
 */
#pragma once

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "snapshot/keys.h"
#include "snapshot/memory_file.h"
#include "snapshot/metadata.h"
#include "snapshot/snapshot_file.h"
#include "store/store_options.h"

#include <pthread.h>

struct recovery;

struct snapshot_settings {
	const struct store_options *store;
	struct snapshot_keys *keys; /* they are read when a snapshot needs them */
	bool ignores_signature;     /* it may be signed under another etcd CA than the cluster's */
	bool ignores_pki; /* the control plane's files may have other keys than it names */
	bool skip_hash_check, quiet;
};

struct snapshot {
	struct arena *arena;
	struct snapshot_file file; /* etcd's own file, plain and open */
	const char *path;          /* to open it again: the file, or /proc/self/fd/N */
	struct temp_dir directory; /* see struct memory_file */
	const char *shown;         /* its name in messages */
	const char *location;      /* URL of the store, or the directory of a local file */
	const char *name;          /* within `location`; the metadata is NAME.json */
	bool has_metadata;
	struct metadata metadata;
	const struct recovery *recovery; /* NULL without --at */
	bool from_member; /* it was read from a member just now, so it needs no signature */
	/* If so: the CA of the store's snapshot, whose name and encryption `metadata` has. */
	const char *store_signer;
	bool hash_later;        /* opened by snapshot_open_unhashed */
	bool hash_skipped;      /* --skip-hash-check, or it is a data directory */
	bool hash_differs;      /* with that flag: the metadata was written for other data */
	bool shows_progress;    /* a bar on the terminal while it is decompressed */
	bool plain_file;        /* a local file that is neither compressed nor encrypted */
	char stored_sha256[65]; /* of the object as it is stored; "" until it is known */
	uint64_t stored_size;
	const char *compression; /* "none", "zstd", "gzip": detected from the content */
	const char *encryption;  /* "none", "age" */
};

/*
 * Opens a snapshot, checks its hash and compares it with its metadata.  Always release *out: after
 * a failure it has what is known (shown, location, name, metadata).  -1: FILE, STORE, USAGE, CONFIG
 * (wrong key), CORRUPT (damaged, or does not match its metadata, or that has a wrong signature).
 */
int snapshot_open(const struct snapshot_settings *settings, const char *name, struct snapshot *out,
		  struct err *err);

/* As snapshot_open, but leaves the slow hash check to snapshot_hash_begin and _end. */
int snapshot_open_unhashed(const struct snapshot_settings *settings, const char *name,
			   struct snapshot *out, struct err *err);

/*
 * Hashes the snapshot in a background thread.  Meanwhile the caller may read the snapshot, but not
 * its hashes.  snapshot_hash_end must follow: it waits, then compares with the metadata.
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
 * Opens a new snapshot whose metadata is not stored yet: the plain file `path`, or if that is NULL,
 * metadata->stored.name in the store.  Neither hashes it nor compares it with the metadata.  Always
 * release *out.
 */
int snapshot_open_stored(struct store *store, const char *path, const struct metadata *metadata,
			 const struct snapshot_keys *keys, struct snapshot *out, struct err *err);

/*
 * Takes over the memory file as out->file and out->path, and checks it.  Set out->arena and
 * out->shown first.  -1: CORRUPT, FILE.
 */
int snapshot_from_memory(struct memory_file *memory, struct snapshot *out, struct err *err);

/* If err is CORRUPT and has no hint, adds one that says what to do.  Returns -1. */
int snapshot_hint_damaged(struct err *err);

void snapshot_release(struct snapshot *snapshot);
#define snapshot_scoped snapshot_release
