#include "cluster/unlisted_members.h"

#include <stdlib.h>

enum {
	FIXED_3_5 = 26, /* etcd CHANGELOG-3.5: forgets removed members */
	FIXED_3_7 = 4,  /* etcd CHANGELOG-3.7: starts over a WAL with v2 entries */
};

/* The last number of "3.5.24", if `minor` is "3.5"; else -1. */
static long patch_number(const char *version, const char *minor)
{
	size_t len = text_minor_len(version);

	return len == strlen(minor) && memcmp(version, minor, len) == 0 && version[len] == '.'
		       ? strtol(version + len + 1, NULL, 10)
		       : -1;
}

static bool is_listed(uint64_t id, const struct member listed[], size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (listed[i].id == id || !listed[i].id)
			return true;
	return false;
}

const char *unlisted_members(struct arena *arena, const struct etcd_members *in_database,
			     const struct member listed[], size_t count, const char *etcd_version)
{
	const char *names = NULL;

	if (!count || patch_number(etcd_version, "3.5") < 0)
		return NULL;
	for (size_t i = 0; i < in_database->count; i++) {
		const struct etcd_member *m = &in_database->list[i];
		/* a member without a name was added, but not started yet */
		if (m->name[0] && !is_listed(m->id, listed, count))
			names = arena_join_list(
				arena, names, ", ",
				arena_printf(arena, "%s (%s)", m->name, m->peer_urls));
	}
	return names;
}

const char *unlisted_advice(struct arena *arena, const char *members)
{
	return arena_printf(
		arena,
		"etcd's database still has members that were removed: %s; 3.6 would bring "
		"them back: upgrade to etcd 3.5.%d or later first, which forgets them",
		members, FIXED_3_5);
}

const char *unlisted_version_advice(struct arena *arena, const char *etcd_version, bool serves)
{
	long patch_3_5 = patch_number(etcd_version, "3.5");
	long patch_3_7 = patch_number(etcd_version, "3.7");

	if (patch_3_5 >= 0 && patch_3_5 < FIXED_3_5)
		return arena_printf(arena,
				    "etcd %s: upgrade to 3.5.%d or later before 3.6, which may "
				    "bring back members that were removed",
				    etcd_version, FIXED_3_5);
	if (!serves && patch_3_7 >= 0 && patch_3_7 < FIXED_3_7)
		return arena_printf(arena,
				    "etcd %s: if it fails to start on a WAL written by etcd 3.5, "
				    "upgrade to 3.7.%d or later",
				    etcd_version, FIXED_3_7);
	return NULL;
}
