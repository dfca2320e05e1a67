/*
 * file_repair: decides how the faults of file_faults.h are repaired, and makes the new files, in
 * memory.  Shared files are copied.  A manifest is copied with the host's own name and address.
 * Certificates and kubeconfigs are left to kubeadm, unless the CA's key is kept elsewhere.
 */
#pragma once

#include "kube/readdress.h"
#include "pki/file_faults.h"
#include "steps/repair.h"

/* What one host gets.  All is in the arena of its files. */
struct host_repair {
	/* set by the caller */
	bool wanted;
	bool named;                 /* by the user, so it gets what file_fault_is_optional(), too */
	bool downtime;              /* as in REPAIR_NOTES; for file_repair_finish() */
	bool no_quorum;             /* the same */
	const char *data_from;      /* the directory whose data etcd is to use; NULL: its own */
	const char *name, *address; /* of its Node; address NULL: not known */
	const char *members;        /* etcd's, as in --initial-cluster; NULL: not known */

	struct tree *changes;  /* map: each path, and where it comes from: "from cp-2" */
	struct tree *commands; /* list: those of kubeadm, as in REPAIR_NOTES */
	struct repair_node node;
	const char *restarts; /* as in REPAIR_NOTES */
	bool readdressed;
	const char *data_before; /* with data_from: the directory that its manifest has named */
	bool gets_flag;          /* its API server had lost --encryption-provider-config */
	const char
		*lost_key; /* the data needs that encryption key, and it will lack it; NULL: none */
};

struct repair_sources {
	/*
	 * Saved files for which file_fault_fits(): the host's own, or for a shared file or a
	 * manifest any host's.  *shown names them.  NULL: err says why there are none.
	 */
	const struct pki_host *(*stored)(void *arg, size_t host, const struct file_fault *fault,
					 const char **shown, struct err *err);
	/* Adds to the wanted hosts' files what their new manifests need, if the nodes have that. */
	int (*read_more)(void *arg, struct err *err);
	void *arg;
};

/*
 * Repairs the wanted hosts' faults in `facts`, and fills in the rest of repairs[], by host.
 * Expired certificates are renewed, too.  -1 (UNSAFE, or as `sources`): a fault cannot be repaired.
 */
int file_repair_restore(struct file_facts *facts, const struct repair_sources *sources,
			struct host_repair repairs[], struct err *err);

/*
 * Call it before: replaces addresses in the files of all hosts, and wants those that change.  Host
 * i has moved if moves[i].from is set, and then gets new certificates.  -1 (UNSAFE): it cannot.
 */
int file_repair_readdress(struct file_facts *facts, const struct replacement moves[],
			  struct host_repair repairs[], struct err *err);

/* What kubeadm's --config must be on that host, in its arena.  NULL: CONFIG. */
const char *file_repair_kubeadm_config(const struct pki_host *files,
				       const struct host_repair *repair, const char *config,
				       struct err *err);

/* The same for a renewal of all their certificates.  -1 (UNSAFE): kubeadm cannot do that. */
int file_repair_renew(struct file_facts *facts, struct host_repair repairs[], struct err *err);

/*
 * Completes repair->node.  config: the YAML of kubeadm's ClusterConfiguration; it may be NULL if
 * there are no commands.  at_once: as in REPAIR_NOTES.  -1: CONFIG.
 */
int file_repair_finish(const struct pki_host *files, struct host_repair *repair, const char *config,
		       bool at_once, struct err *err);
