/*
 * probe_own_process: finds the node's own etcd or API server.  Any pod may have a process of that
 * name, with the same arguments.  Programs and files of a process must not be used as root before
 * it is proved to be the right one.
 */
#pragma once

#include "base/err.h"
#include "node/node.h"
#include "service/probe.h"
#include "steps/step.h"

#include <stdint.h>

/*
 * program: "etcd", which must have the member's database open, or "kube-apiserver", which must
 * listen on its port.  Both must be in the node's own network.  out->count 0: it does not run.
 */
int probe_own_process(struct node *node, const struct play_ctx *ctx, const char *program,
		      uint64_t deadline, struct pids *out, struct err *err);
