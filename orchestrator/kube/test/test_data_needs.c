/*
 * test_data_needs: whether API servers can serve some data, and since which revision they cannot.
 */
#include "kube/data_needs.h"

#include "base/test/check.h"
#include "base/yaml.h"
#include "kube/stored_object.h"

#define KEY_1 "k8s:enc:aescbc:v1:key1"
#define KEY_2 "k8s:enc:aescbc:v1:key2"
#define KMS "k8s:enc:kms:v2:vault"
#define CONFIG(providers) "resources: [{resources: [secrets], providers: [" providers "]}]"
#define HAS_1 CONFIG("{aescbc: {keys: [{name: key1}]}}, {identity: {}}")
#define HAS_1_2 CONFIG("{aescbc: {keys: [{name: key2}, {name: key1}]}}")
#define KUBEADM(version) \
	"{\"data\": {\"ClusterConfiguration\": \"kubernetesVersion: " version "\"}}"

static void add(struct data_needs *needs, const char *key, const char *value, uint64_t revision)
{
	data_needs_add(needs, "/registry", bolt_text(key), bolt_text(value), revision);
}

static void test_collect(void)
{
	struct data_needs needs = { .count = 0 }, wal = { .count = 0 };

	add(&needs, "/registry/secrets/a/plain", "{}", 2);
	add(&needs, "/other/secrets/a/b", KEY_2 ":xx", 3);
	add(&needs, "/registry/configmaps/a/kubeadm-config", KUBEADM("v1.40.0"), 4);
	add(&needs, "/registry/secrets/a/b", KEY_1 ":xx", 9);
	add(&needs, "/registry/secrets/a/c", KEY_1 ":y:y", 7);
	add(&needs, "/registry" KUBEADM_CONFIG_KEY, KUBEADM("v1.34.3"), 20);
	CHECK_INT(needs.count, 2);
	CHECK_STR(needs.list[0].name, KEY_1);
	CHECK_INT(needs.list[0].since, 7);
	CHECK_STR(needs.list[1].name, "v1.34");

	/* the WAL has values that were replaced since, and needs that are gone */
	add(&wal, "/registry" KUBEADM_CONFIG_KEY, KUBEADM("v1.34.1"), 15);
	add(&wal, "/registry/secrets/a/d", KEY_2 ":xx", 16);
	add(&wal, "/registry/secrets/a/d", KEY_1 ":xx", 17);
	data_needs_backdate(&needs, &wal);
	CHECK_INT(needs.count, 2);
	CHECK_INT(needs.list[0].since, 7);
	CHECK_INT(needs.list[1].since, 15);
}

static void test_version(void)
{
	static const struct {
		const char *data, *a, *b, *too_old;
	} cases[] = {
		{ "v1.34", "v1.34.0", "v1.34.3", NULL }, { "v1.33", "v1.34.3", "v1.34.3", NULL },
		{ "v1.34", "v1.33.4", "v1.34.3", NULL }, /* in the middle of an upgrade */
		{ "v1.34", "v1.33.4", "v1.33.4", "a" },  { "v1.34", "v1.32.1", "v1.33.4", "b" },
		{ "v1.10", "v1.9.0", "v1.9.0", "a" },    { "v1.34", "v1.33.4", NULL, NULL },
		{ "v1.34", "latest", "v1.33.4", NULL },  { KEY_1, "v1.33.4", "v1.33.4", NULL },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct data_needs needs = { .count = 1 };
		const struct data_server servers[] = { { "a", cases[i].a, NULL },
						       { "b", cases[i].b, NULL } };
		snprintf(needs.list[0].name, DATA_NEED_SIZE, "%s", cases[i].data);
		const struct data_misfit got = data_needs_check_version(&needs, servers, 2);
		CHECK_STR(got.need ? got.server->host : NULL, cases[i].too_old);
	}
}

static void test_keys(void)
{
	static const struct {
		struct data_needs needs;
		const char *configs[2], *key, *host;
	} cases[] = {
		{ { { { "v1.34", 1 } }, 1 }, { NULL, NULL }, NULL, NULL },
		{ { { { KEY_1, 5 }, { KEY_2, 9 } }, 2 }, { HAS_1_2, HAS_1_2 }, NULL, NULL },
		{ { { { KEY_1, 5 }, { KEY_2, 9 } }, 2 }, { HAS_1, HAS_1 }, KEY_2, "a" },
		{ { { { KEY_1, 5 }, { KEY_2, 9 } }, 2 }, { HAS_1_2, HAS_1 }, KEY_2, "b" },
		{ { { { KEY_2, 9 }, { KEY_1, 5 } }, 2 }, { HAS_1, NULL }, KEY_1, "b" },
		{ { { { KEY_1 "0", 5 } }, 1 }, { HAS_1, HAS_1 }, KEY_1 "0", "a" },
		{ { { { KEY_1, 5 } }, 1 },
		  { HAS_1, CONFIG("{aesgcm: {keys: [{name: key1}]}}") },
		  KEY_1,
		  "b" },
		{ { { { KMS, 5 } }, 1 },
		  { CONFIG("{kms: {apiVersion: v2, name: vault}}"),
		    CONFIG("{kms: {name: vault}}") },
		  KMS,
		  "b" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		struct data_server servers[] = { { .host = "a" }, { .host = "b" } };
		struct err err = ERR_INIT;
		for (size_t k = 0; k < 2; k++) {
			const char *text = cases[i].configs[k];
			servers[k].encryption =
				text ? yaml_parse(arena, text, strlen(text), 4096, &err) : NULL;
		}
		const struct data_misfit got = data_needs_check_keys(&cases[i].needs, servers, 2);
		CHECK_STR(err.text, "");
		CHECK_STR(got.need ? got.need->name : NULL, cases[i].key);
		CHECK_STR(got.need ? got.server->host : NULL, cases[i].host);
	}
}

TESTS(TEST(test_collect), TEST(test_version), TEST(test_keys))
