/*
 * pki_host: the files of one control-plane host, in memory that is wiped.  collect.h reads them
 * from the host, and snapshot/pki_archive.h from a store.
 */
#pragma once

#include "kube/static_pod.h"
#include "snapshot/tar.h"

#define KUBERNETES_DIR "/etc/kubernetes"
#define PKI_DIR KUBERNETES_DIR "/pki"

enum { PKI_HOST_BYTES_MAX = 64 * 1024 * 1024, PKI_HOST_FILES_MAX = 4096 };

struct pki_host {
	struct arena *arena;
	const char *name;
	/*
	 * Sorted by path, so a directory comes before what is in it; but not every directory has an
	 * entry.  Paths are those on the host: absolute, clean, each only once.  A NUL follows a
	 * file's data.
	 */
	struct tar_entry *files;
	size_t count, bytes;
	/* The rest is set by pki_host_finish. */
	bool has_api, has_etcd; /* it has that manifest, which was read into `api` or `member` */
	struct apiserver api;
	struct member member; /* without node and address */
};

void pki_host_init(struct pki_host *host, const char *name);
void pki_host_release(struct pki_host *host); /* a zeroed struct is allowed */
#define pki_host_scoped pki_host_release

/*
 * Copies an entry, unless its path is there already.  Other entries move.  -1 (CORRUPT): a bad
 * path, or a limit is exceeded.
 */
int pki_host_add(struct pki_host *host, const struct tar_entry *entry, struct err *err);

/* As pki_host_add(), through a link, but it replaces a file that is there. */
int pki_host_put(struct pki_host *host, const struct tar_entry *entry, struct err *err);

/*
 * Call it after the last entry.  -1 (CORRUPT): something lies below a file or a link, or a link's
 * target is not one of the host's directories.
 */
int pki_host_finish(struct pki_host *host, struct err *err);

/* Whether a clean path is `place`, or below it. */
bool pki_path_within(const char *path, const char *place);

/* Where a path leads through a link, in the host's arena. */
const char *pki_host_resolve(const struct pki_host *host, const char *path);

/* The file or directory at a path, through a link.  NULL: there is none, or the path is NULL. */
const struct tar_entry *pki_host_find(const struct pki_host *host, const char *path);

/* The contents of a file, through a link.  NULL: there is no such file, or it is empty. */
const char *pki_host_text(const struct pki_host *host, const char *path);

/* Parses a manifest into the host's arena.  NULL: there is no such file, or it is not YAML. */
const struct tree *pki_host_pod(const struct pki_host *host, const char *path);

/* The path on the host that a flag of "kube-apiserver" or its like names.  NULL: none. */
const char *pki_host_flag(const struct pki_host *host, const char *program, const char *flag);

/* No setting names a CA's key.  Installers put it beside ca.crt or ca.pem.  NULL if `ca` is. */
const char *pki_key_beside(struct arena *arena, const char *ca, const char *ending);
#define PKI_KEY_ENDING ".key"
#define PKI_KEY_ENDING_CFSSL "-key.pem"
