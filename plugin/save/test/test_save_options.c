/*
 * test_save_options: which flags of `save` are refused before anybody is asked.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "plugin/cli/options.h"

#include <string.h>

static int check_tag(const char *tag, struct err *err)
{
	struct options opts = { .arg_count = 1, .args = { "f" } };

	opts.save.tags.items[opts.save.tags.count++] = "good";
	opts.save.tags.items[opts.save.tags.count++] = tag;
	*err = ERR_INIT;
	return save_options_check(&opts, err);
}

static void test_tags(void)
{
	static const struct {
		const char *tag, *message;
	} cases[] = {
		{ "v1.32", NULL },
		{ "", NULL },
		{ "gr\xc3\xb6\xc3\x9f"
		  "er and \"quoted\"",
		  NULL },
		{ "a\nb", "has a control character" },
		{ "a\x1b[2J", "has a control character" },
		{ "a\x7f", "has a control character" },
		{ "gr\xf6\xdf", "is not UTF-8" },
		{ "\xc0\xaf", "is not UTF-8" },
		{ "\xed\xa0\x80", "is not UTF-8" },
	};
	scoped(mem) char *longest = mem_printf("%2048s", "x");
	scoped(mem) char *longer = mem_printf("%2049s", "x");
	struct err err;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		CHECK_INT(check_tag(cases[i].tag, &err), cases[i].message ? -1 : 0);
		if (!cases[i].message)
			continue;
		CHECK_ERR(err, ERR_USAGE, "--tag");
		CHECK_HAS(err.text, cases[i].message);
		CHECK_HAS(err.hint, "UTF-8");
	}
	/* --keep-tag a,b is for those that have both, and would never find it */
	CHECK_INT(check_tag("a,b", &err), -1);
	CHECK_INT(err.code, ERR_USAGE);
	CHECK_STR(err.text, "--tag \"a,b\" has a comma");
	CHECK_HAS(err.hint, "--tag a --tag b");
	CHECK_INT(check_tag(longest, &err), 0);
	CHECK_INT(check_tag(longer, &err), -1);
	CHECK_HAS(err.text, "is longer than 2048 bytes");
}

static void test_compare(void)
{
	struct options opts = { .arg_count = 1, .args = { "false" }, .save.compare = CHOICE_TRUE };
	struct err err = ERR_INIT;

	CHECK_INT(save_options_check(&opts, &err), -1);
	CHECK_INT(err.code, ERR_USAGE);
	CHECK_HAS(err.hint, "use --compare=false");
	opts.args[0] = "./false";
	CHECK_INT(save_options_check(&opts, &err), 0);
	opts.args[0] = "false";
	opts.save.compare = CHOICE_DEFAULT;
	CHECK_INT(save_options_check(&opts, &err), 0);
}

TESTS(TEST(test_compare), TEST(test_tags))
