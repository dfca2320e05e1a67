/*
 * data_needs: what an API server must have to serve a cluster's data: a Kubernetes that is not
 * older than the one in kubeadm-config, and each encryption key that a stored value names.
 */
#pragma once

#include "base/tree.h"
#include "db/etcd_db.h"

enum { DATA_NEEDS_MAX = 32, DATA_NEED_SIZE = 129 };

struct data_need {
	char name
		[DATA_NEED_SIZE]; /* a minor version, "v1.34"; or a key, "k8s:enc:aescbc:v1:key1" */
	uint64_t since;           /* the first revision that is known to have it */
};

/* All 0 at first.  Needs beyond DATA_NEEDS_MAX are left out. */
struct data_needs {
	struct data_need list[DATA_NEEDS_MAX];
	size_t count;
};

/*
 * Notes what a value needs that was written at that revision.  `prefix`: that of Kubernetes' keys.
 */
void data_needs_add(struct data_needs *needs, const char *prefix, struct bolt_slice key,
		    struct bolt_slice value, uint64_t revision);

/* Takes the revisions of `history`, such as a WAL, where that has seen the same need earlier. */
void data_needs_backdate(struct data_needs *needs, const struct data_needs *history);

struct data_server {
	const char *host;
	const char *version;           /* "v1.33.4"; NULL, or anything else: not known */
	const struct tree *encryption; /* its EncryptionConfiguration; NULL: it has none */
};

/* A need that is not met, and the server that it is about.  `need` NULL: all are met. */
struct data_misfit {
	const struct data_need *need;
	const struct data_server *server;
};

/*
 * The data's version, if all servers are older; `server` is then the newest.  One will do, because
 * in the middle of an upgrade the others are a version behind.
 */
struct data_misfit data_needs_check_version(const struct data_needs *needs,
					    const struct data_server servers[], size_t count);

/* The earliest of the keys that any server lacks.  Only names are compared. */
struct data_misfit data_needs_check_keys(const struct data_needs *needs,
					 const struct data_server servers[], size_t count);
