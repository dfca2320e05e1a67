/*
 * node_local: the local machine as a node, for an etcd that we have started ourselves.  Commands
 * run as our own user, and connections need no tunnel.
 */
#pragma once

#include "node/node.h"

/* Nothing has to be released. */
void node_local_init(struct node *node, const char *name);

/* The same for root on a control plane.  It behaves as a node over SSH does, errors included. */
void node_local_init_host(struct node *node, const char *name, const char *address);

/* Whether an interface has that IP address.  Loopback does not count: it may lead into a tunnel. */
bool node_local_has_address(const char *address);
