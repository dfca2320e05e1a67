#include "base/test/check.h"
#include "base/yaml.h"
#include "kube/object_diff.h"

static const struct tree *parse(struct arena *arena, const char *text)
{
	struct err err = ERR_INIT;
	const struct tree *tree = yaml_parse(arena, text, strlen(text), 4096, &err);

	CHECK_STR(err.text, "");
	return tree;
}

static void each_difference_is_named(void)
{
	static const struct {
		const char *from, *to, *want;
		bool secret;
	} cases[] = {
		{ "{a: 1, b: 2}", "{b: 2, a: 1}", "", false },
		{ "{status: 1, metadata: {uid: a, generation: 1}}",
		  "{status: 2, metadata: {annotations: {deployment.kubernetes.io/revision: '2'}}}",
		  "", false },
		{ "{spec: {replicas: 3}}", "{spec: {replicas: 0}}", "spec.replicas changed -3 +0; ",
		  false },
		{ "{a: 1}", "{a: '1'}", "a changed -1 +1; ", false },
		{ "{spec: {}}", "{spec: {podSelector: {}}}", "spec.podSelector added +{}; ",
		  false },
		{ "{c: [{name: web, image: a}]}", "{c: [{name: web, image: b}]}",
		  "c[web].image changed -a +b; ", false },
		{ "{c: [a, b]}", "{c: [b, a]}", "c[0] changed -a +b; c[1] changed -b +a; ", false },
		{ "{c: [a, b, c]}", "{c: [a, c]}", "c removed -b; ", false },
		{ "{c: [a]}", "{c: [a, a]}", "c changed -[\"a\"] +[\"a\",\"a\"]; ", false },
		{ "{}", "{metadata: {finalizers: [hold]}}", "metadata.finalizers added +hold; ",
		  false },
		{ "{f: \"a\\nxb\\nc\\n\"}", "{f: \"a\\nyb\\nc\\n\"}", "f changed -xb\n +yb\n; ",
		  false },
		{ "{f: \"a\\nc\"}", "{f: \"a\\nb\\nc\"}", "f changed - +b\n; ", false },
		{ "{data: {a: old, b: x}}", "{data: {a: new, c: x}}",
		  "data.a changed; data.b removed; data.c added; ", true },
		{ "{}", "{data: {a: new}, metadata: {labels: {l: x}, annotations: {copy: new}}}",
		  "metadata.labels.l added +x; metadata.annotations.copy added; data.a added; ",
		  true },
	};
	scoped(arena) struct arena *arena = arena_new();

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct tree *from = parse(arena, cases[i].from),
				  *to = parse(arena, cases[i].to);
		const char *got = "";
		for (const struct tree *at = object_diff(arena, from, to, cases[i].secret)->first;
		     at; at = at->next) {
			const char *before = tree_string(at, "from"),
				   *after = tree_string(at, "to");
			got = arena_printf(arena, "%s%s %s%s%s%s%s; ", got,
					   tree_string(at, "field"), tree_string(at, "change"),
					   before ? " -" : "", before ? before : "",
					   after ? " +" : "", after ? after : "");
		}
		CHECK_STR(got, cases[i].want);
		CHECK_INT(object_same_content(arena, from, to), !*got);
	}
}

static void a_change_is_blamed_only_on_who_has_written(void)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *from = parse(
		arena, "metadata: {managedFields: [{manager: helm, time: '1', fieldsV1: ab}]}");
	const struct tree *removed = parse(
		arena, "metadata: {managedFields: [{manager: helm, time: '1', fieldsV1: a}]}");
	const struct tree *edited = parse(arena, "metadata: {managedFields: [{manager: edit, time: "
						 "'1'}, {manager: helm, time: '1'}]}");

	CHECK_STR(object_changed_by(NULL, from), "helm");
	CHECK_STR(object_changed_by(from, edited), "edit");
	CHECK(!object_changed_by(from, removed));
}

TESTS(TEST(each_difference_is_named), TEST(a_change_is_blamed_only_on_who_has_written))
