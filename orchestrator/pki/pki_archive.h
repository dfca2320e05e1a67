/*
 * pki_archive: the control plane's files that belong to a snapshot.  They are only held in memory,
 * which is wiped.  `save` stores them as NAME.pki.tar, compressed and encrypted like the snapshot:
 *
 *   kubeadm-config.yaml   kubeadm's ClusterConfiguration, if etcd had one
 *   HOST/PATH             the file /PATH of each host that was read; collect.h says which
 */
#pragma once

#include "pki/pki_host.h"
#include "store/open_snapshot.h"

/* Begin with a zeroed struct, and always release it. */
struct pki_archive {
	struct arena *arena;
	const char *shown;   /* its name in messages */
	const char *earlier; /* the snapshot that it was saved with; NULL: the given one */
	struct pki_host hosts[CLUSTER_MEMBERS_MAX]; /* finished; one without files is ignored */
	size_t count;
	const char *kubeadm_config; /* YAML; NULL: not saved.  A directory has none */
	/* The rest is set by pki_archive_check. */
	size_t with_keys;       /* the host to take the keys from: it has an API server */
	const char *cluster_ca; /* the fingerprint of the certificate that ca.key belongs to */
	const char *etcd_ca;    /* as certificate_fingerprints(); NULL: etcd has no TLS */
	const char *lacks;      /* keys of CAs that are kept elsewhere: "/a/ca.key"; NULL: none */
};

void pki_archive_release(struct pki_archive *archive);
#define pki_archive_scoped pki_archive_release

/*
 * Opens the snapshot's own files, or else the newest earlier ones in its store that still count
 * (store/stored_keys.h), and checks that a control plane can be made of them: as pki_archive_check,
 * and `lacks` is an error too.  With a `directory` they come from there: see pki_files_read_dir;
 * with --ignore-check pki that is not compared with the metadata.
 *
 * -1: CONFIG (there are none: CAUSE_MISSING; no key opens them; a CA's key is lacking), CORRUPT,
 * UNSAFE, FILE, or the store's error.  In pki_archive_open.c.
 */
int pki_archive_open(const struct snapshot_settings *settings, const struct snapshot *snapshot,
		     const char *directory, struct pki_archive *out, struct err *err);

/*
 * Reads the archive that a metadata file names, without pki_archive_check.  -1: CORRUPT (also if it
 * is missing), CONFIG (it has the metadata's SHA-256, but no key opens it), or the store's error.
 */
int pki_archive_load(struct store *store, const struct metadata *metadata,
		     const struct snapshot_keys *keys, struct pki_archive *out, struct err *err);

/* Takes the files from a plain tar archive.  -1: CORRUPT. */
int pki_archive_parse(const void *tar, size_t len, struct pki_archive *out, struct err *err);

/* Writes a plain tar archive, and ends the sink.  -1: as tar_add. */
int pki_archive_write(const struct pki_archive *archive, struct sink *to, struct err *err);

/*
 * Looks for a host that has an API server's manifest, its CAs with their keys, the key that signs
 * tokens, and the encryption configuration; all with the fingerprints in the metadata, unless that
 * is NULL.  A CA's key that no manifest names may be kept elsewhere: see `lacks`.  -1: CORRUPT
 * (something is missing), UNSAFE (a fingerprint differs).
 */
int pki_archive_check(struct pki_archive *archive, const struct metadata *metadata,
		      struct err *err);
