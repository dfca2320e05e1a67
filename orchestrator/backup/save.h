/*
 * save: takes a snapshot of a running cluster, verifies it, and stores it with its metadata.  The
 * commands save and archive call it, and so does the end of a restore.
 */
#pragma once

#include "cluster/discover.h"
#include "snapshot/encode.h"
#include "store/open_snapshot.h"

struct save_settings {
	const struct store_options *store;
	struct snapshot_keys *keys; /* to read back; the passphrase also encrypts */
	const char *file;           /* FILE; NULL: --to */
	const char *database, *compress, *recipients_file;
	struct texts encrypt_to, tags;
	enum choice compare, with_pki;
	uint64_t timeout_ms; /* 0: a day */
	uint64_t retry_ms;   /* 0: one try */
	bool all_members, allow_degraded, allow_empty, allow_recreated, prune, plaintext;
	bool quiet;
};

/* Where new snapshots go, and how they are compressed and encrypted. */
struct save_target {
	const struct save_settings *settings;
	const char *url; /* of the store, or the directory of FILE */
	struct arena *arena;
	struct encoder_settings encoder;
	struct age_recipients recipients;
	const struct snapshot_keys *keys; /* they have been read */
	const char *file;                 /* FILE as given; NULL: --to */
	bool to_stdout;                   /* FILE is "-": there is no store, and no metadata */
	bool takes_pki;                   /* it is encrypted, and --with-pki is not false */
	const char *stem;                 /* CLUSTER-TIME; see save_target_name */
};

/*
 * Reads FILE or --to, compression and keys from the flags; connects to nothing.  Release the target
 * even on failure.  -1: USAGE, CONFIG (bad key), FILE (it exists), UNSAFE (encryption is required,
 * but no key was given).
 */
int save_target_init(struct save_target *target, const struct save_settings *settings,
		     struct err *err);
void save_target_release(struct save_target *target);
#define save_target_scoped save_target_release

/* Reads --encrypt-to and --recipients-file, as save_target_init() does.  -1: CONFIG. */
int save_recipients_read(const struct save_settings *settings, struct age_recipients *out,
			 struct err *err);

struct saved_snapshot {
	const char *name; /* FILE, or the name in the store without its ending */
	const struct metadata *metadata;
	const struct buf *json; /* the metadata as it was stored; empty if it was not */
	struct store *store;    /* still open; NULL: it went to standard output */
};

/*
 * What a save has left in the store.  It starts as zeros, must not move, and borrows the cluster.
 */
struct save_result {
	struct saved_snapshot snapshots[CLUSTER_MEMBERS_MAX]; /* one, unless all_members is set */
	size_t count;
	bool streamed; /* a member has sent a whole snapshot, even if that was not kept */

	/* private */
	struct save_target target; /* a copy with an arena of its own, for the names */
	struct save *run;
};

void save_result_release(struct save_result *result);
#define save_result_scoped save_result_release

/* As discover(), but nodes may be down or broken, and the cluster gets its name in the store. */
int save_discover(const struct discover_settings *settings, struct discovery *out, struct err *err);

/* -1 (UNSAFE, and it lasts): `rebuild --rehearsal` has made that cluster, so it gets no store. */
int save_refuse_rehearsal(const struct discovery *cluster, struct err *err);

/*
 * Saves the healthiest member of a cluster that save_discover() has just found, or `member` unless
 * that is NULL.  It notes in *cluster which members have lost their data, and its fleet catches
 * signals from then on.  Always release *out.
 *
 * -1: something that was asked for is missing.  Snapshots in *out are complete all the same: the
 * error is then about another member, the control plane's files, or reading the snapshot back.
 * UNSAFE (no member is fit; a rehearsal), CORRUPT (damaged, or the members differ), CANCELLED, or
 * the error of a node or of the store.
 */
int snapshot_save(const struct save_target *target, struct discovery *cluster, const char *member,
		  struct save_result *out, struct err *err);

/*
 * Writes a recovery point to the target's FILE.  Its metadata is not signed, because no member has
 * sent these bytes.  *out borrows `recovered`; always release it.  -1: FILE, STORE.
 */
int save_recovered(const struct save_target *target, const struct snapshot *recovered,
		   struct save_result *out, struct err *err);
