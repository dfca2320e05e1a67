/*
 * node_ssh: a node over SSH.
 */
#pragma once

#include "node/node.h"
#include "node/ssh/ssh_config.h"

/*
 * Name, address and the settings' strings are borrowed.  Nothing is sent before node_open.
 * node_ssh_release() ends the session and frees what the node holds.
 */
void node_ssh_init(struct node *node, const char *name, const char *address,
		   const struct ssh_settings *settings);
void node_ssh_release(struct node *node);
