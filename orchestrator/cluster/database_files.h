/*
 * database_files: etcd's database files as they lie on the nodes: those of members that are down,
 * and the copies that restores, kubeadm and people have left.
 */
#pragma once

#include "cluster/discover.h"
#include "snapshot/database_copy.h"

/*
 * Sets file_revision, file_fault and cluster_id of each member that does not answer, and whose node
 * was read.  A database without kubeadm-config is a fault, unless `empty_will_do`.
 */
void database_files_survey(struct discovery *d, bool empty_will_do);

/* Notes that the database of that host has turned out to be damaged, so that it is not picked. */
void database_files_distrust(struct discovery *d, size_t host);

/*
 * Checks the WAL and the database of the same members as database_files_survey(), and sets their
 * fields from data_fault to history, and cluster_id.  One database at a time is read into memory;
 * one of more than `size_max` bytes is not checked.
 */
void cluster_examine_silent(struct discovery *d, uint64_t size_max);

/* The databases with a cluster's data on one host that its member does not use. */
struct aside_files {
	struct database_file newest; /* by revision, as a restore makes a new file of old data */
	struct tree *all;            /* a list with a sentence on each */
};

/* Finds them by host, with the error of each search.  The texts live as long as `d`. */
void database_files_find_aside(const struct discovery *d,
			       struct aside_files out[CLUSTER_MEMBERS_MAX],
			       struct err errs[CLUSTER_MEMBERS_MAX]);

/* 0 if it has a database with kubeadm's objects.  -1: CORRUPT, UNSAFE, or the node's. */
int database_files_check(struct node *node, const char *data_dir, struct err *err);

/* The last entry that the database in a data dir has applied; both 0 if that cannot be read. */
void database_files_applied(struct node *node, const char *data_dir, uint64_t *index,
			    uint64_t *term);

/* The highest revision in the files that no running member serves; 0: none can be read. */
uint64_t database_files_highest_revision(const struct discovery *d);

/*
 * Prints to stderr the databases that are left on the nodes and have a cluster's data, with a
 * command that saves the newest.  `nodes`: the value of --nodes, or NULL.  Returns how many.
 */
size_t database_files_print(const struct discovery *d, const char *nodes);
