#include "plugin/catalog/growth.h"

#include "steps/step.h"

#include <stdio.h>
#include <stdlib.h>

enum { DAY = 24 * 3600 };

static uint64_t used_bytes(const struct metadata *metadata)
{
	return metadata->db_in_use ? metadata->db_in_use : metadata->db_size;
}

struct growth growth_between(const struct metadata *before, const struct metadata *newest)
{
	struct growth g = { .used = used_bytes(newest), .days_left = UINT64_MAX };
	const uint64_t seconds =
		newest->taken_at > before->taken_at ? newest->taken_at - before->taken_at : 0;

	for (size_t i = 0; i < newest->cluster.count; i++) {
		const uint64_t quota = etcd_quota(&newest->cluster.members[i]);
		g.quota = !g.quota || quota < g.quota ? quota : g.quota;
	}
	g.known = seconds >= DAY;
	if (g.known)
		g.per_day =
			((int64_t)g.used - (int64_t)used_bytes(before)) * DAY / (int64_t)seconds;
	if (g.per_day > 0)
		g.days_left = g.used < g.quota ? (g.quota - g.used) / (uint64_t)g.per_day : 0;
	return g;
}

char *growth_text(int64_t per_day, char out[GROWTH_TEXT])
{
	snprintf(out, GROWTH_TEXT, "%s%s/d", per_day < 0 ? "-" : "",
		 SIZE_TEXT((uint64_t)llabs(per_day)));
	return out;
}
