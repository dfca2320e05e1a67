/*
 * data_directory: a copy of a member's data directory on the local machine, such as the one that
 * `kubeadm upgrade` leaves in /etc/kubernetes/tmp.
 */
#pragma once

#include "base/err.h"
#include "base/mem.h"

#include <stdint.h>

/*
 * The path of its directory "member", in the arena.  `path` may be that directory, the data
 * directory above it, or kubeadm's backup, which has the data directory as "etcd".  NULL: it is
 * none of these.
 */
const char *data_directory_find(struct arena *arena, const char *path);

/* Counts the committed writes after that index, if `member` has a WAL.  -1: CORRUPT, FILE. */
int data_directory_read_wal(const char *member, uint64_t after, uint64_t *writes, struct err *err);
