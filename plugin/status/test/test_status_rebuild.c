/*
 * test_status_rebuild: a store with the right keys that still could not rebuild the cluster.
 */
#include "base/test/check.h"
#include "plugin/status/status.h"

static const struct metadata saved = {
	.cluster = { .name = "prod", .ca_fingerprint = "e", .kubernetes_version = "v1.37.2" },
	.fingerprints[METADATA_CLUSTER_CA] = "c",
	.control_plane_files.name = "one.pki.tar.age",
};

static bool is_ready(const struct metadata *now)
{
	scoped(arena) struct arena *arena = arena_new();
	struct catalog_entry entry = { .name = "one", .metadata = saved };
	struct backup_status b = { .url = "/store", .newest = &entry };

	status_find_rebuild(arena, now, &(struct catalog){ .entries = &entry, .count = 1 }, &b);
	CHECK(!b.no_rebuild == !b.for_rebuild);
	return !b.no_rebuild;
}

static void test_upgrade(void)
{
	struct metadata now = saved;

	now.cluster.kubernetes_version = "v1.37.3";
	CHECK(is_ready(&now));
	now.cluster.kubernetes_version = "v1.38.0";
	CHECK(!is_ready(&now));
}

static void test_external_etcd(void)
{
	struct metadata now = saved;

	now.cluster.members[0].unit = "etcd.service";
	CHECK(!is_ready(&now));
}

static void test_keys_not_read(void)
{
	struct metadata now = saved;

	now.fingerprints[METADATA_CLUSTER_CA] = NULL;
	CHECK(!is_ready(&now));
}

TESTS(TEST(test_upgrade), TEST(test_external_etcd), TEST(test_keys_not_read))
