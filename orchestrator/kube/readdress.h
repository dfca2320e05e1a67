/*
 * readdress: replaces the addresses of old hosts with those of new ones, in any text: a manifest, a
 * kubeconfig, a load balancer's configuration.  All other bytes stay the same.
 */
#pragma once

#include "base/mem.h"

struct replacement {
	const char *from, *to; /* from NULL or "": it is passed over */
};

/*
 * The new text, in the arena.  Only whole words are replaced: 10.0.0.1 is no part of 10.0.0.11.
 * All are replaced at once, so two may change places.  Of those that fit at one place the first
 * counts.
 */
char *readdress(struct arena *arena, const char *text, const struct replacement list[],
		size_t count);
