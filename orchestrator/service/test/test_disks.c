/* test_disks: when a snapshot shows that a mount is missing.  e2e/disks.bats has real disks. */
#include "base/test/check.h"
#include "service/disks.h"

static void test_lost_mount(void)
{
	static const struct {
		const char *then, *now, *directory, *key;
		bool is_lost;
	} rows[] = {
		{ "/var/lib/etcd", "/", "/var/lib/etcd", "ed25519 A", true },
		{ "/var/lib/etcd", "/var", "/var/lib/etcd", NULL, true },
		{ "/var", "/", "/var/lib/etcd", "ecdsa B", true },
		{ "/var", "/", "/var/lib/etcd", "ed25519 B", false },
		{ "/var", "/", "/data", NULL, false },
		{ "/var", "/var", "/var/lib/etcd", NULL, false },
		{ "/", "/", "/var/lib/etcd", NULL, false },
		{ "/", "/var", "/var/lib/etcd", NULL, false },
		{ "/disk10", "/disk1", "/var/lib/etcd", NULL, false },
		{ NULL, "/", "/var/lib/etcd", NULL, false },
	};

	for (size_t i = 0; i < LENGTH(rows); i++) {
		struct member saved = { "cp-1", .data_dir = "/var/lib/etcd",
					.data_mount = rows[i].then, .host_key = "ed25519 A" };
		struct member now = { "cp-1", .data_dir = rows[i].directory,
				      .data_mount = rows[i].now, .host_key = rows[i].key };
		CHECK(disks_lost_mount(&saved, &now) == (rows[i].is_lost ? rows[i].then : NULL));
	}
}

static void test_the_wal_has_a_disk_of_its_own(void)
{
	const struct member saved = { "cp-1", .wal_dir = "/wal/etcd", .wal_mount = "/wal" };
	const struct member now = { "cp-1", .wal_dir = "/wal/etcd", .wal_mount = "/" };

	CHECK_STR(disks_lost_mount(&saved, &now), "/wal");
}

TESTS(TEST(test_lost_mount), TEST(test_the_wal_has_a_disk_of_its_own))
