/*
 * growth: how fast a cluster's database grows, by the metadata files of its snapshots.
 */
#pragma once

#include "snapshot/metadata.h"

enum { GROWTH_S = 30 * 24 * 3600 }; /* the period over which growth is measured */

struct growth {
	uint64_t used;      /* bytes of the database without its free pages, where they are known */
	uint64_t quota;     /* bytes: the smallest quota of any member */
	bool known;         /* the snapshots are a day apart, or more */
	int64_t per_day;    /* bytes */
	uint64_t days_left; /* until the quota is reached; UINT64_MAX: never */
};

/* Both metadata files must belong to the same cluster. */
struct growth growth_between(const struct metadata *before, const struct metadata *newest);

/* "1Mi/d", "-12Ki/d" */
enum { GROWTH_TEXT = 24 };
char *growth_text(int64_t per_day, char out[GROWTH_TEXT]);
