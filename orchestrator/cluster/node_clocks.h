/*
 * node_clocks: compares the hosts' clocks with the local one.  The times in the WAL are by theirs,
 * and a time that the user types is by this one.
 */
#pragma once

#include "cluster/discover.h"
#include "wal/joined.h"

/*
 * Asks each host that was reached (`d` NULL: there is none), and warns of each clock that is off by
 * two seconds or more.  A host that does not answer only counts as not asked.
 */
struct clock_offsets node_clocks_ask(const struct discovery *d);
