/*
 * node_ssh: a node over SSH.
 */
#pragma once

#include "node/node.h"
#include "node/node_local.h"
#include "node/ssh/ssh_config.h"

/*
 * Name, address and the settings' strings are borrowed.  Nothing is sent before node_open.
 * node_ssh_release() ends the session and frees what the node holds.
 */
void node_ssh_init(struct node *node, const char *name, const char *address,
		   const struct ssh_settings *settings);
void node_ssh_release(struct node *node);

/* Whether node_ssh_init() gives the local machine for that address. */
static inline bool node_ssh_is_local(const char *address, const struct ssh_settings *settings)
{
	return settings->includes_local && node_local_has_address(address);
}

/* As node_open(), within `ms` and before `end`; but the user may accept an unknown host key. */
int node_ssh_open_asking(struct node *node, uint64_t end, uint64_t ms, struct err *err);
