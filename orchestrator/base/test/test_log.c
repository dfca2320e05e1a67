/*
 * test_log: what reaches the sink.
 */
#include "base/log.h"
#include "base/test/check.h"

static int warnings;

static void count_warning(int level, const char *line)
{
	(void)line;
	warnings += level == LOG_WARNING;
}

static void test_a_setting_is_warned_of_once(void)
{
	log_to(count_warning, 0);
	for (int i = 0; i < 6; i++)
		log_warning_once("store %d", i % 2);
	CHECK_INT(warnings, 2);
	for (int i = 2; i < 40; i++)
		log_warning_once("store %d", i);
	CHECK_INT(warnings, 40);
}

TESTS(TEST(test_a_setting_is_warned_of_once))
