/*
 * step_drill_local: the steps of `drill --local`, where the local machine is the node.  Each member's
 * data is in a scratch directory.  Its etcd is our child, so the kernel kills it however we exit.
 */
#pragma once

#include "steps/step.h"

/*
 * Returns the local version of a step in playbooks/drill.yaml; NULL if only a control-plane node
 * needs the step.  The steps expect drill->local, the paths drill->etcd and ctx->etcdutl, and for
 * every member a data_dir that does not exist yet.
 */
const struct step_type *step_drill_local(const char *name);

/* Returns the first of the ports (0 ends the list) that is in use on 127.0.0.1; 0: none. */
unsigned step_drill_local_busy_port(const unsigned ports[]);

/* Whether any member's etcd has exited.  If so, err names it and has its last log line. */
bool step_drill_local_died(const struct play_ctx *ctx, struct err *err);
