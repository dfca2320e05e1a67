/*
 * found: discover() for tests of commands: the members are those of a lab, asked as the plugin
 * does.
 */
#pragma once

#include "e2e/programs/etcd/lab.h"

struct found_lab {
	struct lab *lab;
	struct etcd *members[8];
	size_t count;
	unsigned slow_us; /* of every tunnel, see tcp_node_slow */
	bool one_hangs;   /* so it is not waited for; otherwise a busy machine gets all the time */
};

/* What the next discover() finds. */
extern struct found_lab found_lab;
