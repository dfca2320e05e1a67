/*
 * test_key_names: the names of encryption keys, in a configuration and in a stream.
 */
#include "base/test/check.h"
#include "kube/key_names.h"

static void test_config(void)
{
	static const char *const cases[][2] = {
		{ "resources: [providers: [identity: {}]]", "" },
		{ "resources: [providers: [aesgcm: {keys: [name: a, name: b c]}],"
		  " providers: [aesgcm: {keys: [name: a]}, secretbox: {keys: [name: a]}]]",
		  "k8s:enc:aesgcm:v1:a k8s:enc:aesgcm:v1:b_c k8s:enc:secretbox:v1:a" },
		{ "resources: [providers: [kms: {name: old}, kms: {name: new, apiVersion: v2}]]",
		  "k8s:enc:kms:v1:old k8s:enc:kms:v2:new" },
		{ "resources: [providers: [a, [b], {}]]", "" },
		{ "", NULL },
		{ "resources: [", NULL },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct key_names names = { .incomplete = false };
		CHECK_STR(key_names_add_config(&names, cases[i][0]) ? names.list : NULL,
			  cases[i][1]);
	}
}

static void test_stream_cut_anywhere(void)
{
	char data[700] = "k8s:enc:aescbc:v1:first:";
	static const char middle[] = "k8s:enc:cut\0k8s:enc:kms:v2:middle:",
			  last[] = "k8s:enc:aescbc:v1:last:";

	memcpy(data + 300, middle, sizeof(middle));
	memcpy(data + sizeof(data) - sizeof(last), last, sizeof(last));
	for (size_t step = 1; step <= sizeof(data); step++) {
		struct key_scan scan = { .held = 0 };
		for (size_t at = 0; at < sizeof(data); at += step)
			key_scan_add(&scan, data + at,
				     sizeof(data) - at < step ? sizeof(data) - at : step);
		CHECK_STR(scan.names.list,
			  "k8s:enc:aescbc:v1:first k8s:enc:kms:v2:middle k8s:enc:aescbc:v1:last");
	}
}

static void test_too_many(void)
{
	struct key_names names = { .incomplete = false };

	for (int i = 0; i < 100; i++) {
		scoped(mem) char *value = mem_printf("k8s:enc:aescbc:v1:key%d:", i);
		key_names_add(&names, bolt_text(value));
	}
	CHECK(names.incomplete);
	CHECK(key_names_has(names.list, "k8s:enc:aescbc:v1:key50"));
}

static void test_lack(void)
{
	static const char *const cases[][3] = {
		{ NULL, NULL, NULL }, { "a b", "b a", NULL }, { "a", "", NULL },
		{ "", "a", "a" },     { "ab b", "b a", "a" }, { "a", "a ab", "ab" },
	};
	char name[KEY_NAME_SIZE];

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CHECK_STR(key_names_lack(cases[i][0], cases[i][1], name) ? name : NULL,
			  cases[i][2]);
}

TESTS(TEST(test_config), TEST(test_stream_cut_anywhere), TEST(test_too_many), TEST(test_lack))
