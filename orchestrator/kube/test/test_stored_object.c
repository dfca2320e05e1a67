/* e2e/undelete.bats reads what a real API server has stored; here are the cases that it lacks. */
#include "base/test/check.h"
#include "base/yaml.h"
#include "kube/stored_object.h"

static void a_null_deletion_timestamp_is_none(void)
{
	static const char alive[] = "{\"metadata\": {\"deletionTimestamp\": null}}";
	static const char going[] =
		"{\"metadata\": {\"deletionTimestamp\": \"2026-01-01T00:00:00Z\"}}";
	scoped(arena) struct arena *arena = arena_new();

	CHECK(!stored_object_is_deleting(stored_object_read(arena, alive, strlen(alive))));
	CHECK(stored_object_is_deleting(stored_object_read(arena, going, strlen(going))));
}

static void the_first_entry_for_a_resource_says_what_can_be_read(void)
{
	static const char text[] =
		"resources:\n"
		"- {resources: [events], providers: [{identity: {}}]}\n"
		"- resources: [secrets, widgets.example.com]\n"
		"  providers: [{aesgcm: {keys: [{name: new}, {name: old}]}}]\n"
		"- resources: ['*.']\n"
		"  providers: [{kms: {apiVersion: v2, name: vault}}, {identity: {}}]\n"
		"- {resources: ['*.apps'], providers: [{kms: {name: legacy}}]}\n";
	static const struct {
		const char *resource, *group, *value;
		bool read;
	} cases[] = {
		{ "secrets", "", "k8s:enc:aesgcm:v1:old:x", true },
		{ "secrets", "", "k8s:enc:aesgcm:v1:older:x", false },
		{ "secrets", "", "k8s:enc:aescbc:v1:old:x", false },
		{ "secrets", "", "k8s:enc:kms:v2:vault:x", false },
		{ "secrets", "", "{}", false },
		{ "widgets", "example.com", "k8s:enc:aesgcm:v1:new:x", true },
		{ "widgets", "example.org", "k8s:enc:aesgcm:v1:new:x", false },
		{ "widgets", "example.org", "{}", true },
		{ "configmaps", "", "k8s:enc:kms:v2:vault:x", true },
		{ "configmaps", "", "{}", true },
		{ "events", "", "k8s:enc:kms:v2:vault:x", false },
		{ "deployments", "apps", "k8s:enc:kms:v1:legacy:x", true },
	};
	scoped(arena) struct arena *arena = arena_new();
	struct err err = ERR_INIT;
	const struct tree *config = yaml_parse(arena, text, strlen(text), sizeof(text), &err);

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const char *value = cases[i].value;
		CHECK_INT(stored_object_has_provider(config, cases[i].resource, cases[i].group,
						     value, strlen(value)),
			  cases[i].read);
		CHECK_INT(stored_object_has_provider(NULL, cases[i].resource, cases[i].group, value,
						     strlen(value)),
			  value[0] == '{');
	}
}

TESTS(TEST(a_null_deletion_timestamp_is_none),
      TEST(the_first_entry_for_a_resource_says_what_can_be_read))
