/*
 * test_template: lines that come once, several times, and not at all; and items that would break
 * out of their quotes.
 */
#include "plugin/schedule/template.h"

#include "base/test/check.h"
#include "base/yaml.h"

static void test_lines(void)
{
	const struct template_value values[] = { { "one", { "x" }, 1 },
						 { "none", { NULL }, 0 },
						 { "key", { "a", "b" }, 2 },
						 { "value", { "1", "2" }, 2 },
						 { .name = NULL } };
	scoped(buf) struct buf out = BUF_INIT(4096);
	struct err err = ERR_INIT;

	CHECK_INT(template_fill("m@x.org @\n@none@ is gone\n@one@: @key@=@value@\nend", values,
				&out, &err),
		  0);
	CHECK_STR(buf_str(&out), "m@x.org @\nx: a=1\nx: b=2\nend");
}

static void test_quotes(void)
{
	const char *hostile = "a\", b: \"c\\\n# $x";
	const struct template_value values[] = { { "item", { hostile }, 1 }, { .name = NULL } };
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf out = BUF_INIT(4096);
	struct err err = ERR_INIT;

	CHECK_INT(template_fill("{a: \"@item@\"}\n", values, &out, &err), 0);
	const struct tree *tree = yaml_parse(arena, buf_str(&out), out.len, 4096, &err);
	CHECK_STR(tree_string(tree, "a"), hostile);
	CHECK_INT(tree_count(tree), 1);
}

TESTS(TEST(test_lines), TEST(test_quotes))
