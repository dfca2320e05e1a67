/*
 * member_health: the problems that make a member a poor source for a snapshot.
 */
#pragma once

#include "etcd/etcd_api.h"

/* Worse problems have higher values: of two members the one with the lower sum is better. */
enum {
	HEALTH_NO_READ = 1 << 0,   /* a linearizable read failed */
	HEALTH_NO_LEADER = 1 << 1, /* it may be cut off from the others */
	HEALTH_LEARNER = 1 << 2,
	HEALTH_OTHER_ERROR = 1 << 3, /* it reports an unknown error */
	HEALTH_DOWN = 1 << 4,        /* etcd is down: only its database file can be read */
	HEALTH_CORRUPT = 1 << 5,
};

enum { HEALTH_WORDS = 160 };

/* Returns HEALTH_* bits, or 0 if healthy.  NOSPACE is ignored: it does not harm a snapshot. */
unsigned member_health(const struct etcd_status *status);

/* Writes e.g. "has a CORRUPT alarm, is a learner", or "" if healthy. */
void member_health_text(unsigned health, char out[HEALTH_WORDS]);

/* Whether defragmenting is worth the pause: at least 100 MiB and 45% are unused. */
bool member_wastes_space(const struct etcd_status *status);
