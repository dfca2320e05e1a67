/*
 * metadata: the JSON beside each snapshot: what it is, and what a restore must know.
 */
#pragma once

#include "base/err.h"
#include "base/signature.h"
#include "etcd/cluster.h"

#include <stdint.h>

enum { METADATA_MAX = 1024 * 1024, METADATA_TAGS_MAX = 32 };

/* A compressed or encrypted object in the store. */
struct metadata_stored {
	/*
	 * File name next to the metadata. NULL: stored plain, under the metadata's name minus
	 * ".json".
	 */
	const char *name;
	const char *sha256;      /* hex */
	uint64_t size;           /* bytes */
	const char *compression; /* "none", "zstd", "gzip" */
	const char *encryption;  /* "none", "age" */
};

/*
 * What tokens, certificates and Secrets depend on besides etcd's data.  A metadata file has the
 * fingerprints, so that a restore can compare them.
 */
enum metadata_fingerprint {
	METADATA_CLUSTER_CA,     /* of the certificate (DER) */
	METADATA_FRONT_PROXY_CA, /* of the certificate (DER) */
	METADATA_TOKEN_KEY,      /* of the file sa.pub */
	/* of the encryption provider configuration file; "none" if not configured */
	METADATA_ENCRYPTION,
	METADATA_FINGERPRINTS
};

struct metadata {
	/*
	 * Name, id, CA fingerprint, Kubernetes version, and all members that etcd listed. If a
	 * member's node could not be read, it has no data_dir, and only name and peer_url are
	 * always set to be set.
	 */
	struct cluster cluster;
	const char *etcd_version;
	const char *member; /* the member that the snapshot was taken from */
	const char *sha256; /* hex, of the uncompressed file (database and trailing hash) */
	uint64_t size;      /* bytes of the uncompressed file */
	uint64_t db_size;   /* size without the 32 bytes of the hash */
	uint64_t db_in_use; /* bytes in use just before the snapshot; 0: unknown */
	uint64_t revision;  /* of the snapshot */
	uint64_t taken_at;  /* seconds since 1970 */
	struct metadata_stored stored;
	const char *recipients;  /* see age_recipients_hash(); NULL: it has none, or not known */
	const char *cluster_uid; /* of namespace kube-system; NULL: not known */
	const char *storage_version; /* 3.6 and later; NULL: not known */
	uint64_t term;               /* Raft term of `member`; 0: unknown */
	uint64_t raft_applied; /* the WAL entry that `member` had applied just before; 0: unknown */
	uint64_t compact_revision;
	const char *hashkv; /* at the revision, 8 hex digits; NULL: not compared */
	/* 16 hex digits, the same in all snapshots of one save; NULL: there was only one */
	const char *set;
	const char *degraded; /* why the snapshot may be stale or damaged; NULL: healthy */
	/* in the database, but not listed by etcd: "cp-9 (https://10.0.0.9:2380)"; NULL: none */
	const char *unlisted_members;
	/* kept in another etcd: "events, leases.coordination.k8s.io"; NULL: none is known */
	const char *missing_resources;
	const char *tags[METADATA_TAGS_MAX + 1]; /* NULL-terminated */
	size_t tag_count;
	const char *previous;        /* name of the previous snapshot in the store; NULL: none */
	const char *previous_sha256; /* as in its metadata */
	uint64_t took_ms;            /* duration of the save; 0: unknown */
	const char *fingerprints[METADATA_FINGERPRINTS]; /* SHA-256 in hex; NULL: not known */
	struct metadata_stored control_plane_files;      /* name is NULL if they were not saved */
	const char *lacking_keys; /* of CAs, which are not among these files; NULL: none */
	/* Names of encryption keys, as in kube/key_names.h. */
	const char *needed_keys; /* no stored value names another one; NULL: none, or not known */
	const char *saved_keys;  /* those in the control plane's files; "": none; NULL: not known */
	/* These two are set by metadata_read, and ignored by metadata_write. */
	struct signer signer; /* all NULL: it is not signed, or the signature is wrong */
	bool wrong_signature; /* it was changed after it was signed: believe nothing of it */
};

#define METADATA_WRONG_SIGNATURE "the signature of its metadata is wrong"

/* Returns NULL for a valid tag, otherwise a phrase such as "has a control character". */
const char *metadata_tag_error(const char *text, size_t len);

/*
 * Whether it is known that the snapshot's recipients are not those of that age_recipients_hash().
 */
bool metadata_has_other_recipients(const struct metadata *metadata, const char *hash);

/* Writes the metadata as JSON: kind SnapshotMetadata, apiVersion etcd-backup/v1. */
int metadata_write(const struct metadata *metadata, struct buf *out, struct err *err);

/* As metadata_write, and signs it unless `by` is NULL.  -1: also CONFIG, `by` cannot sign. */
int metadata_write_signed(const struct metadata *metadata, const struct certificate *by,
			  struct buf *out, struct err *err);

/*
 * Parses and validates an untrusted metadata. Its strings live in the arena. -1: CONFIG.  A wrong
 * signature is no error here: the caller must look at out->wrong_signature.
 */
int metadata_read(struct arena *arena, const char *text, size_t len, struct metadata *out,
		  struct err *err);
