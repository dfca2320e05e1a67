/*
 * rebuild: the plan of a rebuild: which blank host takes the place of which old control plane, and
 * the files that it gets.  Nothing here changes a host, but for the workers in rebuild_end().
 */
#pragma once

#include "pki/pki_archive.h"
#include "plugin/restore/plan.h"
#include "steps/rebuild.h"

struct rebuild_settings {
	const struct plan_settings *plan;
	const char *pki;              /* a copy of /etc/kubernetes; NULL: the snapshot's archive */
	const char *workers;          /* "NAME=ADDRESS,..."; NULL: none */
	const char *admin_kubeconfig; /* a file to create; NULL: none */
	bool ignores_pods, is_rehearsal;
};

/* A control plane that is gone. */
struct old_host {
	const char *name, *address;
	const char *now; /* the address that replaces its own */
};

struct rebuild {
	struct arena *arena; /* of all texts here; it is wiped */
	struct pki_archive archive;
	/* set by rebuild_open */
	const char *kubeadm_config; /* YAML of the ClusterConfiguration */
	const char *kubelet_config; /* YAML, from the snapshot; NULL: it has none */
	const char *old_server;     /* the URL by which workers know the API */
	struct old_host old[CLUSTER_MEMBERS_MAX];
	size_t old_count;
	struct tree *old_leases;  /* list: the names of those in kube-system that they hold */
	struct tree *backup_jobs; /* list: the keys, after the prefix, of what `schedule` runs */
	bool is_rehearsal;
	bool files_of_peer; /* the files are those of a control plane that stays */
	/* set by rebuild_make_nodes */
	const struct old_host *replaces[CLUSTER_MEMBERS_MAX]; /* by node */
	const char *server;                                   /* old_server at its new address */
	struct play_rebuild play;
	/* set by rebuild_plan */
	const char *ca_voucher; /* who has the same CA: "the kubeconfig"; NULL: nobody */
};

void rebuild_release(struct rebuild *rebuild); /* a zeroed struct is allowed */
#define rebuild_scoped rebuild_release

/*
 * Begins the plan with that snapshot, as plan_open and plan_read_keys, and opens the control
 * plane's files.  Only --at asks a host, to replay the WAL there, and only with `may_ask`.  -1: as
 * those, pki_archive_open and rebuild_check_ca; UNSAFE, its etcd was external.
 */
int rebuild_open(const struct rebuild_settings *settings, const char *name, bool may_ask,
		 struct plan *plan, struct rebuild *out, struct err *err);

/*
 * For a host that joins a cluster that works: takes the files and kubeadm's configuration from that
 * control plane.  `old` is the one that is gone; its strings are borrowed.  prefix: of the API
 * server's keys.  -1: as pki_files_read, pki_archive_check and etcd_get_value; CONFIG, there is no
 * kubeadm-config.
 */
int rebuild_open_peer(struct node *node, const struct member *member, const char *prefix,
		      struct old_host old, struct rebuild *out, struct err *err);

/*
 * Compares the files' CA with that of the profile or else the kubeconfig, and sets ca_voucher.
 * -1: UNSAFE (they differ), or as kube_new.
 */
int rebuild_check_ca(const struct rebuild_settings *settings, struct rebuild *rebuild,
		     struct err *err);

/* Whether a Lease's holderIdentity is an old host: its name, maybe with "_" and a random id. */
bool rebuild_is_old_holder(const struct rebuild *rebuild, const char *holder);

/*
 * Gives each of the cluster's members, which have a node and an address, an old host to replace.
 * Then makes its files, and reads the member and apis[i] from them.  -1: USAGE (a name or address
 * will not do), CONFIG (the old manifests cannot be understood).
 */
int rebuild_make_nodes(struct rebuild *rebuild, struct cluster *cluster, struct apiserver apis[],
		       struct err *err);

/*
 * Completes the plan's context for the hosts of --nodes, and makes the checks that need none of
 * them; what fails there is noted in *checks.  -1: no plan could be made.
 */
int rebuild_plan(const struct rebuild_settings *settings, struct rebuild *rebuild,
		 struct plan *plan, struct discovery *discovery, struct preflight *checks,
		 struct err *err);

/* Adds the checks that ask somebody: the kubeconfig's server, the workers, and every host. */
void rebuild_check(const struct rebuild_settings *settings, struct rebuild *rebuild,
		   struct plan *plan, const struct discovery *discovery,
		   const struct playbook *book, struct preflight *checks);

/* Prints the plan to stderr.  asked: rebuild_check has logged in to the hosts. */
void rebuild_show(const struct rebuild *rebuild, const struct plan *plan,
		  struct discovery *discovery, bool asked, bool wide);

/*
 * After a rebuild that has succeeded, whoever began it: fixes the workers or says how, and writes
 * the kubeconfig.  What fails here is a warning, with the way by hand.
 */
void rebuild_end(const struct plan *plan, const struct discovery *discovery);

/* For kubelets_call().  -1 (UNSAFE): its CA is not among the fingerprints in the argument. */
node_fn rebuild_check_worker;
