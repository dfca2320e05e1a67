#include "cluster/member_health.h"

#include <stdio.h>

unsigned member_health(const struct etcd_status *status)
{
	unsigned health = 0;

	if (!status->leader || (status->error_flags & ETCD_NO_LEADER))
		health |= HEALTH_NO_LEADER;
	if (status->learner)
		health |= HEALTH_LEARNER;
	if (status->error_flags & ETCD_OTHER_ERROR)
		health |= HEALTH_OTHER_ERROR;
	if (status->error_flags & ETCD_CORRUPT)
		health |= HEALTH_CORRUPT;
	return health;
}

void member_health_text(unsigned health, char out[HEALTH_WORDS])
{
	static const struct {
		unsigned bit;
		const char *message;
	} problems[] = {
		{ HEALTH_CORRUPT, "has a CORRUPT alarm" },
		{ HEALTH_DOWN,
		  "does not answer: this is its database file, which may lack the last writes" },
		{ HEALTH_LEARNER, "is a learner" },
		{ HEALTH_NO_LEADER, "has no leader" },
		{ HEALTH_NO_READ, "cannot serve a linearizable read" },
		{ HEALTH_OTHER_ERROR, "reports an error" },
	};
	size_t len = 0;

	out[0] = '\0';
	for (size_t i = 0; i < LENGTH(problems) && len < HEALTH_WORDS; i++)
		if (health & problems[i].bit)
			len += (size_t)snprintf(out + len, HEALTH_WORDS - len, "%s%s",
						len ? ", " : "", problems[i].message);
}

bool member_wastes_space(const struct etcd_status *status)
{
	const uint64_t size = status->db_size;
	const uint64_t unused = size > status->db_in_use ? size - status->db_in_use : 0;

	return unused >= 100 << 20 && unused * 100 >= size * 45;
}
