/*
 * node_local: the local machine as a node, for an etcd that we have started ourselves.  Commands
 * run as our own user, and connections need no tunnel.
 */
#pragma once

#include "node/node.h"

/* Nothing has to be released. */
void node_local_init(struct node *node, const char *name);
