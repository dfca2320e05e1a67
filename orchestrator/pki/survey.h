/*
 * survey: reads the files of the control planes, and says what is missing, wrong or expired among
 * them.  file_faults.h decides that.  Nothing here changes a node, or may be called on a worker.
 */
#pragma once

#include "cluster/discover.h"
#include "pki/file_faults.h"
#include "store/catalog.h"

/*
 * What a diagnosis needs of one host.  The sentences do not name it.  All NULL: nothing is known.
 */
struct host_files {
	const char *wrong; /* "/etc/kubernetes/pki/ca.crt is missing, and 12 more files are ..." */
	/* Where repair files would take all of them from: "cp-2", "the store", "kubeadm". */
	const char *source;
	/*
	 * A clause: "kube-scheduler may have been stopped on purpose".  It is set with `wrong`,
	 * unless it is proved that repair files loses nothing and undoes nobody's decision.
	 */
	const char *risk;
	const char *advice;   /* what to do if there is no `source` because a person must decide */
	const char *lost_key; /* the first encryption key that the data needs and it lacks */
	const char *expired;  /* "/etc/kubernetes/pki/apiserver.crt has expired on ..." */
	const char *no_renewal; /* why repair certs cannot help with that */
	const char *unread;     /* why its files could not be read */
};

/*
 * Fills out[] by host, with strings in d's arena.  Nodes may have failed, and `catalog` may be
 * NULL.  A healthy node costs two commands.  Only if an API server lacks a key that another one or
 * the store has, all values in etcd are read.  A node that was reset, or is not kubeadm's, has no
 * findings.  API servers are asked for their keys, and parked manifests are sought, only after a
 * fault was found.
 */
void pki_survey(const struct discovery *d, const struct catalog *catalog,
		struct host_files out[CLUSTER_MEMBERS_MAX]);

/* The same with all details, for a repair.  It borrows its arguments; data_dir may be NULL. */
struct file_facts *file_facts_read(const struct discovery *d, const struct catalog *catalog,
				   const char *data_dir);
void file_facts_scoped(struct file_facts **facts); /* wipes them; NULL is allowed */

/*
 * Whether kubeadm has made a host with these files a control plane.  One that has lost etcd's
 * manifest must be known to have its data.  external_etcd: the cluster's members run on hosts of
 * their own.
 */
bool survey_is_control_plane(const struct pki_host *files, const struct host *found,
			     bool external_etcd);

/*
 * Whether a snapshot seems to be of this cluster: by its CA, or by the nodes' addresses if none of
 * them has a good CA.  That is no proof.
 */
bool file_facts_match(const struct file_facts *facts, const struct discovery *d,
		      const struct catalog_entry *entry);
