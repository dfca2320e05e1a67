/* What init makes of a store's catalog, and of a pod's status. */
#include "base/test/check.h"
#include "base/yaml.h"
#include "plugin/init/init.h"

enum { NOW = 1800000000, HOUR = 3600 };

static struct catalog_entry good_entry(void)
{
	return (struct catalog_entry){
		.name = "prod-1",
		.metadata = { .cluster = { .name = "prod", .id = 7 },
			      .cluster_uid = "ours",
			      .taken_at = NOW - HOUR,
			      .recipients = "key",
			      .stored.encryption = "age",
			      .control_plane_files.name = "prod-1.pki.tar.zst.age",
			      .fingerprints = { "ca", "proxy", "token", "none" } },
	};
}

static bool is_current(struct catalog_entry *entries, size_t count)
{
	const struct metadata own = good_entry().metadata;
	struct init_store store = { .catalog = { .entries = entries, .count = count } };

	init_store_survey(&store, &own);
	return init_store_is_current(&store, &own, "key", NOW);
}

static void test_current(void)
{
	struct catalog_entry stale[8], pair[] = { good_entry(), good_entry() };

	CHECK(!is_current(NULL, 0));
	CHECK(is_current(pair, 1));
	for (size_t i = 0; i < 8; i++)
		stale[i] = good_entry();
	stale[0].metadata.taken_at = NOW - 27 * HOUR;
	stale[1].metadata.cluster.id = 8; /* there was a restore since */
	stale[2].metadata.recipients = "another";
	stale[3].metadata.control_plane_files.name = NULL;
	stale[4].metadata.fingerprints[METADATA_TOKEN_KEY] = "earlier";
	stale[5].metadata.degraded = "no leader";
	stale[6].metadata.cluster_uid = "theirs";
	stale[7].state = CATALOG_MISSING;
	for (size_t i = 0; i < 8; i++)
		CHECK(!is_current(&stale[i], 1));

	/* the files of an earlier snapshot count, if our key opens them */
	pair[0].metadata.control_plane_files.name = NULL;
	CHECK(is_current(pair, 2));
	pair[1].metadata.recipients = "another";
	CHECK(!is_current(pair, 2));
}

static void test_survey(void)
{
	struct catalog_entry entries[] = { good_entry(), good_entry(), good_entry(), good_entry() };
	const struct metadata own = good_entry().metadata;
	struct init_store store = { .catalog = { .entries = entries, .count = 4 } };

	entries[0].metadata.cluster_uid = "theirs";
	entries[1].state = CATALOG_SIZE;
	entries[2].metadata.taken_at = NOW - 50 * HOUR;
	entries[3] = (struct catalog_entry){ .name = "notes", .state = CATALOG_UNREAD };
	CHECK(init_store_survey(&store, &own) == &entries[0]);
	CHECK_INT(store.count, 2);
	CHECK(store.newest == &entries[2]);
	CHECK_INT(store.oldest_at, NOW - 50 * HOUR);
	CHECK(store.is_encrypted);
}

static void test_pod_problem(void)
{
	static const struct {
		const char *metadata, *container, *problem;
	} cases[] = {
		{ "", "", "none" },
		{ "", "state: {running: {}}", "none" },
		{ "", "state: {waiting: {reason: ContainerCreating}}", "none" },
		{ "", "state: {waiting: {reason: ErrImagePull}}", "none" },
		{ "", "state: {terminated: {exitCode: 0, reason: Completed}}", "none" },
		{ "", "state: {waiting: {reason: ImagePullBackOff, message: no such image}}",
		  "ImagePullBackOff: no such image" },
		{ "", "state: {terminated: {exitCode: 1, reason: Error, message: \"denied\\n\"}}",
		  "Error: denied" },
		{ "", "state: {terminated: {exitCode: 137, reason: OOMKilled}}", "OOMKilled: " },
		{ "",
		  "state: {waiting: {reason: CrashLoopBackOff, message: back-off}}, "
		  "lastState: {terminated: {exitCode: 1, reason: Error, message: denied}}",
		  "Error: denied" },
		{ "deletionTimestamp: now", "state: {terminated: {exitCode: 143}}", "none" },
	};
	scoped(arena) struct arena *arena = arena_new();
	struct err err = ERR_INIT;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const char *text =
			arena_printf(arena, "{metadata: {%s}, status: {containerStatuses: [{%s}]}}",
				     cases[i].metadata, cases[i].container);
		const struct tree *pod = yaml_parse(arena, text, strlen(text), 4096, &err);
		const char *problem = init_pod_problem(arena, pod);
		CHECK(pod != NULL);
		CHECK_STR(problem ? problem : "none", cases[i].problem);
	}
}

TESTS(TEST(test_current), TEST(test_survey), TEST(test_pod_problem))
