/*
 * save_parts: the stages of snapshot_save(), in their order.  Only this directory includes it.
 */
#pragma once

#include "backup/save.h"
#include "cluster/fingerprints.h"
#include "cluster/member_health.h"
#include "cluster/member_snapshot.h"
#include "pki/pki_archive.h"

/* --- save_target.c: the destination, names, compression and encryption of new snapshots. */

/* The objects of one snapshot.  Each has its own store handle, as workers write in parallel. */
struct save_object {
	struct store *store;             /* NULL: standard output */
	const char *snapshot, *metadata; /* names in the store */
	const char *pki;                 /* NULL unless the target takes_pki */
	const char *shown;               /* in messages: FILE, or the name without its ending */
};

/* Sets the stem: all snapshots of this save begin with it. */
void save_target_name(struct save_target *target, const char *cluster);

/*
 * Opens the store and sets the names, which include `member` unless it is NULL.  Close the store
 * even on failure.  -1: STORE (a name already exists), or the store's error.
 */
int save_object_open(struct save_object *object, struct save_target *target, const char *member,
		     int cancel_fd, struct err *err);

/*
 * After a failure: removes what was stored without a metadata file.  Warns of what cannot be
 * removed.
 */
void save_object_remove(struct save_object *object);
void save_remove_stored(struct store *store, const char *name); /* only one of its objects */

/*
 * Sets metadata->previous to the newest snapshot of the cluster in `own`, if any.  Reads metadata
 * files, because other clusters may have the same name.  If there is none, *former names the newest
 * from before the cluster started over (see clusters_replaced), if any.  -1: the store cannot be
 * listed.
 */
int save_target_previous(struct save_target *target, struct store *store,
			 const struct metadata *own, struct metadata *metadata, const char **former,
			 struct err *err);

/*
 * --- save_extras.c: what a save keeps besides the database: certificate fingerprints, the
 * cluster's UID and the control plane's files.  All are read before the snapshot is taken.
 */

struct save;
struct save_extras {
	uint64_t began; /* milliseconds, monotonic */
	struct pki_fingerprints fingerprints[CLUSTER_MEMBERS_MAX];
	const char *uid; /* see cluster_uid.h; NULL: not known */
	bool with_pki;   /* `pki` was read and checked */
	struct pki_archive pki;
	const char *saved_keys; /* as in struct metadata */
	struct err pki_err;     /* why the files are not saved, though they should be */
};

/*
 * Reads the extras from all nodes whose manifests were read, and from the etcd of node `chosen`.
 * Warns of what is missing.  A snapshot is worth having without them, so -1 is only CANCELLED.
 * The files get at most half of the time until the save's deadline.
 */
int save_extras_read(struct save *save, size_t chosen, struct err *err);

/* --- The state of a save: one part per chosen member, at that member's index. */

enum save_stage {
	SAVE_BEGUN,    /* nothing has a name in the store */
	SAVE_NAMED,    /* the snapshot has its name but no metadata, so `list` does not show it */
	SAVE_COMPLETE, /* with its metadata */
	SAVE_FAILED,   /* removed again; a warning names what could not be removed */
};

/* One member's snapshot. */
struct save_part {
	const struct save_target *target;
	enum save_stage stage;
	struct err err; /* why it failed; at SAVE_COMPLETE: why it is unverified, or has no keys */
	struct save_object object;
	struct store_put *put; /* NULL: to standard output */
	struct encoder encoder;
	struct encoder pki_encoder;                   /* of --with-pki */
	struct member_snapshot stream;                /* what the member sent */
	struct etcd_hash hashes[CLUSTER_MEMBERS_MAX]; /* each member's HashKV at that revision */
	bool compared[CLUSTER_MEMBERS_MAX];           /* hashes[i] is known */
	bool ask_hash[CLUSTER_MEMBERS_MAX];           /* ask that member (again) */
	struct etcd_client *signer; /* has the key that signs the metadata; NULL: it was not read */
	const char *needed_keys;    /* as in struct metadata */
	struct metadata metadata;
	char hashkv[9], degraded[HEALTH_WORDS + 16]; /* texts of the metadata */
	struct buf metadata_text;                    /* as it was stored */
};

struct save {
	const struct save_settings *settings;
	struct discovery *found;
	struct save_target *target;
	uint64_t deadline;
	uint64_t taken_at; /* when the streams had ended; 0: none was complete */
	const char *previous, *previous_sha256;
	struct save_extras extras;
	bool chosen[CLUSTER_MEMBERS_MAX]; /* which members; only those have a part */
	char set[17]; /* --all-members: the same in all metadata files; else "" */
	struct save_part parts[CLUSTER_MEMBERS_MAX];
	char not_compared[CLUSTER_MEMBERS_MAX][200]; /* why there is no HashKV, or "" */
};

/* How many parts are at that stage.  `which` (or NULL) gets true for each of them. */
size_t save_at(const struct save *save, enum save_stage stage, bool which[]);

/*
 * In save_extras.c: sets the part's needed_keys, after its stream has ended, and warns of one that
 * the API servers lack.  -1: CANCELLED.
 */
int save_find_needed_keys(struct save *save, size_t member, struct err *err);

/* --- save_compare.c: compares the members' HashKV at the revision of the snapshot. */

/* Whether to compare a database of that many bytes: as --compare says, else below 2 GiB. */
bool save_compares(enum choice compare, uint64_t db_size);

/* For fleet_each: gets one member's HashKV for all parts.  Fails only with CANCELLED. */
int save_ask_hash(struct node *node, void *save, struct err *err);

/*
 * Runs `ask` (save_ask_hash) on all members that answer, and up to twice more on those whose
 * compaction lags, as they usually catch up quickly.  Warns of members that still lag and, with
 * --compare, of those that gave no hash.  -1: CANCELLED.
 */
int save_ask_hashes(struct save *save, node_fn *ask, struct err *err);

/*
 * Sets *furthest to the member that has compacted most, and marks those behind it in lagging[]:
 * their hashes cover more history and are not comparable.  Returns how many lag.
 */
size_t save_lagging(const struct save_part *part, size_t count, bool lagging[], size_t *furthest);

/* -1 (CORRUPT): two members with the same compact revision have different hashes. */
int save_check_hashes(const struct save *save, const struct save_part *part, struct err *err);

/* --- save_metadata.c: verifies a stored snapshot and writes its metadata. */

/* Fills part->metadata.  Call it after the member's stream has ended. */
void save_fill_metadata(struct save *save, size_t member);

/*
 * Checks that the part's metadata will be valid, so that no snapshot is taken in vain.  -1: as
 * metadata_write and metadata_read.
 */
int save_check_metadata(struct save *save, size_t member, struct err *err);

/*
 * Lists the members for a metadata file.  A member whose node could not be read is described from
 * etcd's member list, or failing that from the Kubernetes API.  Strings belong to `found`.
 */
void save_metadata_members(const struct discovery *found, struct cluster *out);

/* Warns that the snapshot will have no signature, and why. */
void save_warn_unsigned(const struct save_part *part, const struct err *why);

enum save_proof {
	SAVE_PROVE_NOT,
	SAVE_PROVE_BYTES,  /* the stored bytes are those that were sent */
	SAVE_PROVE_STREAM, /* and they decompress to the file that etcd sent */
	SAVE_PROVE_ALL,    /* as `verify` */
};

/*
 * How thoroughly to verify a stored snapshot.  With --prune or --compare it is always read back; by
 * default only if it is local and below 2 GiB.  SAVE_PROVE_ALL needs the keys and, without those
 * flags, a snapshot that needs at most 256 MiB of memory.  If it does not fit into `room`, the
 * bytes of free memory, SAVE_PROVE_STREAM takes its place.
 */
enum save_proof save_proof(const struct save_settings *settings, const struct save_target *target,
			   uint64_t db_size, uint64_t room);

/*
 * For fleet_each: verifies the snapshot (see save_proof), stores and verifies the control plane's
 * files, and writes and signs the metadata.  Neither a mere read error nor a fault of these files
 * stops it: they are left in part->err.
 * -1: CORRUPT, CANCELLED, or the store's error.
 */
int save_complete(struct node *node, void *save, struct err *err);

/* --- save_run.c: the order of a save: stream, compare, name, read back, write the metadata. */

/*
 * Takes snapshots of all chosen members in parallel.  A failed one is removed and does not stop the
 * others.  If the members' data differs, or on Ctrl-C, all unfinished ones are removed.  -1: the
 * first error; each part's stage tells whether it was saved.  Always call save_release.
 */
int save_run(struct save *save, struct err *err);
void save_release(struct save *save);

/* Gives *out a new run, which it returns; an earlier one is released. */
struct save *save_result_begin(struct save_result *out, const struct save_target *target);

/* Adds the complete parts of out->run to out->snapshots. */
void save_result_fill(struct save_result *out);

/*
 * Begins the part's object, and the encoder that writes to it.  -1: as store_put and encoder_init.
 */
int save_open_encoder(struct save_part *part, struct err *err);
