/*
 * start_check: what would keep etcd or the API server from starting, whatever the data is.  A
 * process that runs does not show it: it read its flags and files long ago.
 */
#pragma once

#include "service/service.h"

/*
 * Checks the settings of its next start, and changes nothing: flags
 * that act at a start or are refused, missing files, the certificates by the node's clock, and the
 * addresses and ports to listen on.  *certificate_end: when the first of its certificates expires,
 * in seconds since 1970; 0: not known.  It is set also on failure.
 *
 * -1: UNSAFE, with the cure as its hint, and with CAUSE_MISSING if the host lacks an address;
 * or as node_run.
 */
int start_check(const struct service *service, uint64_t deadline, uint64_t *certificate_end,
		struct err *err);
