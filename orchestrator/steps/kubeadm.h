/*
 * kubeadm: runs it on a node so that a power cut does no lasting harm.  kubeadm rewrites files in
 * place and syncs none, so a cut can leave them empty, and then it refuses to go on from them.
 */
#pragma once

#include "steps/step.h"

/*
 * Runs kubeadm with these words, at most 8 and a NULL, and syncs what it has written.
 * `certificates` is a path on the file system of its certificatesDir; NULL: the usual one.
 * -1: as node_run, with kubeadm's own error.
 */
int kubeadm_run(struct node *node, const char *const words[], const char *certificates,
		uint64_t deadline, struct err *err);

/*
 * Records the files in the list `paths` (NULL: none) that kubeadm will write, or that they are
 * missing.  A run records each only once.  -1: as node_run.
 */
int kubeadm_keep(struct node *node, const struct play_ctx *ctx, const struct tree *paths,
		 uint64_t deadline, struct err *err);

/* Brings back what was recorded, so that kubeadm begins as it did the first time. */
step_fn kubeadm_rewind;
