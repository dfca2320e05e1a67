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

/*
 * By host: the newest database with a cluster's data that the member does not use (path NULL: none
 * was found), and the error of the search.  The paths are in the hosts' arenas.
 */
void database_files_find_aside(const struct discovery *d,
			       struct database_file out[CLUSTER_MEMBERS_MAX],
			       struct err errs[CLUSTER_MEMBERS_MAX]);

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
