/*
 * test_etcd_versions: versions of etcd that are refused, or cannot read a snapshot.
 */
#include "base/test/check.h"
#include "cluster/etcd_versions.h"

static void test_etcd(void)
{
	scoped(arena) struct arena *arena = arena_new();
	static const struct {
		const char *before, *members[2], *others; /* others NULL: nothing is said */
	} cases[] = {
		{ "3.5.16", { "3.5.16", "3.5.21" }, NULL },
		{ "3.5.16", { "3.5.16", "3.7.4" }, "3.5.16...: cp-2 3.7.4;" },
		{ "3.5.16", { "3.6.1", "3.50.1" }, ": cp-1 3.6.1, cp-2 3.50.1;" },
		{ "3.6.1", { "3.5.16-0", "4.6.0" }, ": cp-1 3.5.16-0, cp-2 4.6.0;" },
		/* what is no version is not compared */
		{ NULL, { "3.5.16", "3.7.4" }, NULL },
		{ "latest", { "3.5.16", "3.7.4" }, NULL },
		{ "3.5.16", { NULL, "v.x" }, NULL },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct discovery d = { .arena = arena, .cluster = { .count = 2 } };
		d.cluster.members[0].name = "cp-1";
		d.cluster.members[1].name = "cp-2";
		for (size_t k = 0; k < 2; k++)
			d.cluster.members[k].version = cases[i].members[k];
		etcd_versions_compare(&d, cases[i].before);
		CHECK_INT(d.warning_count, cases[i].others ? 1 : 0);
		if (d.warning_count)
			CHECK_HAS(d.warnings[0], cases[i].others);
	}
}

static void test_oldest(void)
{
	static const struct {
		const char *version;
		bool old;
	} cases[] = { { "3.4.38", true },
		      { "3.5.0", false },
		      { "3.10.0", false },
		      /* the tag of somebody's own image */
		      { "1.4", false },
		      { "latest", false },
		      { NULL, false } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct discovery d = { .cluster = { .count = 2 } };
		struct err err = ERR_INIT;
		d.cluster.members[0].version = "3.5.16";
		d.cluster.members[1].version = cases[i].version;
		d.hosts[1].node.name = "cp-2";
		CHECK_INT(etcd_versions_check_supported(&d, &err), cases[i].old ? -1 : 0);
		if (cases[i].old)
			CHECK_HAS(err.text, "cp-2 runs etcd 3.4.38");
	}
}

static void test_storage(void)
{
	static const struct {
		const char *version, *members[2], *refused; /* refused NULL: it is not */
		size_t warnings;
	} cases[] = {
		{ "", { "3.5.16", "3.6.1" }, NULL, 0 },
		{ "3.6.0", { "3.6.1", "3.7.0" }, NULL, 0 },
		{ "3.6.0", { NULL, "3.6.4-0" }, NULL, 0 },
		{ "3.6.0", { "3.50.1", "4.0.0" }, NULL, 0 },
		{ "3.6.0", { "3.6.1", "3.5.21" }, NULL, 0 },
		{ "3.7.0", { "3.5.36", "3.5.36" }, NULL, 1 },
		{ "3.7.0", { "3.5.36", "3.6.17" }, "cp-2 runs etcd 3.6.17, which cannot", 1 },
		{ "3.10.0", { "3.9.9", "3.10.0" }, "cp-1 runs etcd 3.9.9", 0 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		struct discovery d = { .arena = arena, .cluster = { .count = 2 } };
		struct err err = ERR_INIT;
		d.cluster.members[0].name = "cp-1";
		d.cluster.members[1].name = "cp-2";
		for (size_t k = 0; k < 2; k++)
			d.cluster.members[k].version = cases[i].members[k];
		CHECK_INT(etcd_versions_check_storage(&d, cases[i].version, &err),
			  cases[i].refused ? -1 : 0);
		CHECK_INT(d.warning_count, cases[i].warnings);
		if (!cases[i].refused)
			continue;
		CHECK_ERR(err, ERR_UNSAFE, cases[i].refused);
		CHECK_HAS(err.hint, "etcdctl downgrade enable 3.");
	}
}

static void test_defrag(void)
{
	static const char *const good[] = { "3.5.6", "3.5.10", "3.5.36", "3.6.0", "3.7.4", "" };
	struct err err = ERR_INIT;

	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++)
		CHECK_INT(etcd_versions_check_defrag(good[i], &err), 0);
	CHECK_INT(etcd_versions_check_defrag("3.5.0", &err), -1);
	CHECK_INT(etcd_versions_check_defrag("3.5.5", &err), -1);
	CHECK_INT(err.code, ERR_UNSAFE);
}

TESTS(TEST(test_etcd), TEST(test_oldest), TEST(test_storage), TEST(test_defrag))
