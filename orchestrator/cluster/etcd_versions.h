/*
 * etcd_versions: which versions of etcd this program supports, and which can read a snapshot.
 */
#pragma once

#include "cluster/discover.h"

/* -1 (UNSAFE): a member runs etcd before 3.5.  For a stopped member, the image tag decides. */
int etcd_versions_check_supported(const struct discovery *d, struct err *err);

/* -1 (UNSAFE): that etcd is newer than 3.7, so its files may have another format.  NULL passes. */
int etcd_versions_check_known(const char *version, struct err *err);

/*
 * The same for every member.  If neither it nor its image tag tells its version, the storage
 * version of its database does, or else `of_data`, that of the data which it is to get.
 */
int etcd_versions_check_writable(const struct discovery *d, const char *of_data, struct err *err);

/*
 * Warns if members run another minor version than `then`, the etcd ("3.5.16") that a snapshot was
 * taken from; NULL: not known.
 */
void etcd_versions_compare(struct discovery *d, const char *before);

/* The text of that warning, in the arena; `here` names what runs: "cp-1 3.6.1, cp-2 3.6.1". */
char *etcd_versions_warning(struct arena *arena, const char *before, const char *here);

/*
 * Whether every member can read a database with this storage version: "3.6.0", or "" from an etcd
 * before 3.6, which all can read.  -1 (UNSAFE): names the first member that cannot; its etcd would
 * exit at once after the restore.  An etcd before 3.6 reads everything, but may then lack an
 * upgrade path: that is a warning.
 */
int etcd_versions_check_storage(struct discovery *d, const char *version, struct err *err);

/*
 * Checks that online defragmentation is safe.  If etcd 3.5.0 to 3.5.5 crashes during it, the member
 * applies some writes twice and diverges (etcd CHANGELOG-3.5, 3.5.6).  -1: UNSAFE.
 */
int etcd_versions_check_defrag(const char *version, struct err *err);
