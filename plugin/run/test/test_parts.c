/* test_parts: the names and hosts of the parts of a run, and what follows when one fails. */
#include "base/test/check.h"
#include "plugin/run/parts.h"

static void test_names(void)
{
	struct play_ctx whole, part;

	run_name_new_in(&whole, NULL);
	run_name_new_in(&part, whole.run);
	CHECK(is_run_name(part.run) && run_is_part(part.run));
	CHECK(!run_is_part(whole.run) && !run_is_part("undelete-7f3a11c0"));
	CHECK_STR(RUN_WHOLE(part.run), whole.run);
	CHECK(run_belongs_to(part.run, whole.run) && !run_belongs_to(whole.run, part.run));
	CHECK(!run_belongs_to("20261121t104107-7f3a-0001", "20261121t104107-7f3a-0002"));
}

static void test_a_newer_address_wins(void)
{
	static const struct {
		const char *newer, *want;
	} rows[] = {
		{ NULL, "a=1,ab=2" },
		{ "ab=3", "a=1,ab=3" },
		{ "ab=1,a=2", "a=2,ab=1" },
		{ "c=3,a", "a=1,ab=2" },
	};
	scoped(arena) struct arena *arena = arena_new();

	for (size_t i = 0; i < LENGTH(rows); i++)
		CHECK_STR(find_run_readdress("a=1,ab=2", rows[i].newer, arena), rows[i].want);
	CHECK(!find_run_readdress(NULL, "a=1", arena));
}

static void test_only_a_part_that_was_cut_off_keeps_the_locks(void)
{
	static const struct {
		int status;
		enum err_code code;
		bool keeps;
	} rows[] = {
		{ -1, ERR_UNSAFE, false }, { 4, ERR_ETCD, false },   { 3, ERR_ALARM, false },
		{ -1, ERR_SSH, true },     { 4, ERR_TIMEOUT, true }, { 4, ERR_CANCELLED, true },
		{ 5, ERR_REMOTE, true },
	};

	for (size_t i = 0; i < LENGTH(rows); i++)
		CHECK_INT(parts_was_cut_off(rows[i].status, rows[i].code), rows[i].keeps);
}

TESTS(TEST(test_names), TEST(test_a_newer_address_wins),
      TEST(test_only_a_part_that_was_cut_off_keeps_the_locks))
