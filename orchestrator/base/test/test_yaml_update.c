#include "base/buf.h"
#include "base/test/check.h"
#include "base/yaml.h"

static void test_update(void)
{
	static const struct {
		const char *text, *target, *result;
	} cases[] = {
		{ "", "{a: {b: 1}}", "a:\n  b: 1\n" },
		{ "# only this", "{a: 1}", "# only this\na: 1\n" },
		{ "# top\na:\n", "{a: {b: 1}}", "# top\na:\n  b: 1\n" },
		/* order, quotes, indentation and comments stay */
		{ "a:\n    z: 'x' # why\n    l:\n    - 1\n    - 2\n\n# next\nb: [1]",
		  "{b: [1], a: {l: [3], z: x, new: 4}}",
		  "a:\n    z: 'x' # why\n    l:\n    - 3\n\n# next\n    new: 4\nb: [1]\n" },
		{ "a: 1\n# of b\nb: 2\n", "{b: 2}", "# of b\nb: 2\n" },
		{ "# top\na: {b: 1}\n", "{a: {b: 2}}", "# top\na:\n  b: 2\n" },
		/* where lines cannot be replaced, the content is right nevertheless */
		{ "{a: 1, b: 2} # lost", "{a: 1, b: 3}", "a: 1\nb: 3\n" },
		{ "a: &x\n  k: 1\nb: *x\n", "{a: {k: 2}, b: {k: 1}}", "a:\n  k: 2\nb:\n  k: 1\n" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		scoped(buf) struct buf out = BUF_INIT(1000);
		struct err err = ERR_INIT;
		const struct tree *target =
			yaml_parse(arena, cases[i].target, strlen(cases[i].target), 1000, &err);
		CHECK_INT(yaml_update(cases[i].text, target, &out, &err), 0);
		CHECK_STR(buf_str(&out), cases[i].result);
	}
}

TESTS(TEST(test_update))
