/* e2e/undelete.bats reads what a real API server has stored; here are the cases that it lacks. */
#include "base/test/check.h"
#include "base/yaml.h"
#include "kube/stored_object.h"
#include "wal/test/make_wal.h"

static struct bolt_slice of_kind(const char *kind, struct bolt_slice object)
{
	return JOIN({ (const uint8_t *)"k8s", 4 }, bytes(1, bytes(2, text(kind))),
		    bytes(2, object));
}

static const struct tree *tree_of(struct bolt_slice value)
{
	return stored_object_read(made(), value.data, value.len);
}

static const char *uid_of(const char *uid)
{
	return stored_object_uid(tree_of(envelope(bytes(1, bytes(5, text(uid))))));
}

static void a_uid_is_whole_and_harmless_or_none(void)
{
	const struct bolt_slice value = envelope(bytes(1, bytes(5, text("0b83-b2c2"))));

	CHECK_STR(stored_object_uid(tree_of(value)), "0b83-b2c2");
	CHECK_STR(stored_object_uid(tree_of(text("{\"metadata\":{\"uid\":\"a-1\"}}"))), "a-1");
	for (size_t cut = 0; cut < value.len; cut++) {
		scoped(mem) char *copy = mem_alloc(cut); /* for the sanitizer */
		memcpy(copy, value.data, cut);
		CHECK(!stored_object_uid(stored_object_read(made(), copy, cut)));
	}
	CHECK(!uid_of(""));
	CHECK(!uid_of("a\x1b[0m"));
	CHECK(!uid_of(arena_printf(made(), "%0*d", KUBE_UID_SIZE, 0)));
	CHECK(!tree_of(text("k8s:enc:aescbc:v1:key1:xxxxxxxxxx")));
}

static void a_config_map_is_read_in_both_forms(void)
{
	const struct bolt_slice values[] = {
		of_kind("ConfigMap",
			JOIN(bytes(2, JOIN(bytes(1, text("empty")), bytes(2, text("")))),
			     bytes(2,
				   JOIN(bytes(1, text("config")), bytes(2, text("kind: X\n")))))),
		text("{\"data\":{\"empty\":\"\",\"config\":\"kind: X\\n\"}}"),
	};

	for (size_t i = 0; i < 2; i++) {
		const struct tree *object = tree_of(values[i]);
		CHECK_STR(stored_config(object, "empty"), "");
		CHECK_STR(tree_string(stored_config_yaml(made(), object, "config"), "kind"), "X");
		CHECK(!stored_config(object, "conf"));
	}
}

static void fields_come_alike_from_both_forms(void)
{
	const struct bolt_slice values[] = {
		envelope(bytes(
			1, JOIN(bytes(2, text("not in the table")), bytes(9, text("")),
				bytes(14, text("a,]")), bytes(14, text("b")),
				bytes(17, bytes(4, number(1, 60))),
				bytes(17, bytes(4, JOIN(number(1, 61), number(2, 250000000))))))),
		text("{\"a\":[[],{\"metadata\":\"\\\"\"}],\"metadata\":{\"deletionTimestamp\":null,"
		     "\"ownerReferences\":[],\"finalizers\":[\"a,]\",\"b\"],\"managedFields\":["
		     "{\"time\":\"1970-01-01T00:01:00Z\"},{\"time\":\"1970-01-01T00:01:01."
		     "250000Z\"}]},"
		     "\"spec\":{}}"),
	};

	for (size_t i = 0; i < 2; i++) {
		struct stored_field meta =
			stored_field_get(stored_object_open(values[i], NULL), "metadata");
		const char *seen = "";
		for (struct stored_field f; stored_field_next(&meta, &f);) {
			const int ms = (int)stored_field_time_ms(stored_field_get(f, "time"));
			seen = arena_printf(made(), "%s%s=%s ", seen, bolt_strdup(made(), f.name),
					    ms ? arena_printf(made(), "%d", ms)
					       : bolt_strdup(made(), f.bytes));
		}
		CHECK_STR(seen,
			  "finalizers=a,] finalizers=b managedFields=60000 managedFields=61250 ");
	}
}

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

TESTS(TEST(a_uid_is_whole_and_harmless_or_none), TEST(a_config_map_is_read_in_both_forms),
      TEST(fields_come_alike_from_both_forms), TEST(a_null_deletion_timestamp_is_none),
      TEST(the_first_entry_for_a_resource_says_what_can_be_read))
