/*
 * unlisted_members: members that were removed may come back with an upgrade of etcd.  etcd 3.5
 * keeps its list of members twice, and may leave a removed one in the database; etcd 3.6 reads the
 * list from there (etcd issue 20967).
 */
#pragma once

#include "etcd/cluster.h"
#include "etcd/etcd_api.h"

/*
 * The members in a snapshot's database that the running cluster does not list: "cp-9
 * (https://10.0.0.9:2380)", in the arena.  NULL: there are none, an id in `listed` is not known, or
 * this version of etcd is not concerned.
 */
const char *unlisted_members(struct arena *arena, const struct etcd_members *in_database,
			     const struct member listed[], size_t count, const char *etcd_version);

/* What to do about these members, as a sentence without a full stop. */
const char *unlisted_advice(struct arena *arena, const char *members);

/*
 * Returns upgrade advice for this etcd version, or NULL if there is none.  `serves` means that the
 * member is running, so advice about startup failures does not apply.
 */
const char *unlisted_version_advice(struct arena *arena, const char *etcd_version, bool serves);
