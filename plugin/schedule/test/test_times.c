/*
 * test_times: --every and --time-of-day as cron and as systemd have them.
 */
#include "plugin/schedule/times.h"

#include "base/test/check.h"

enum { MINUTE = 60 * 1000, HOUR = 60 * MINUTE };

static void test_times_are_equally_far_apart(void)
{
	static const struct {
		uint64_t every;
		const char *at, *cron, *calendar;
	} cases[] = {
		{ 0, NULL, "15 2 * * *", "*-*-* 02:15" },
		{ 24 * HOUR, "23:05", "5 23 * * *", "*-*-* 23:05" },
		{ 6 * HOUR, "14:30", "30 2-23/6 * * *", "*-*-* 02/6:30" },
		{ HOUR, "02:15", "15 0-23/1 * * *", "*-*-* 00/1:15" },
		{ MINUTE, NULL, "0-59/1 * * * *", "*:00/1" },
		{ 20 * MINUTE, "00:50", "10-59/20 * * * *", "*:10/20" },
		{ 7ull * 24 * HOUR, "03:00", "0 3 * * 1", "Mon *-*-* 03:00" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct err err = ERR_INIT;
		struct times times;
		CHECK_INT(times_read(cases[i].every, cases[i].at, &times, &err), 0);
		CHECK_STR(times.cron, cases[i].cron);
		CHECK_STR(times.calendar, cases[i].calendar);
	}
}

static void test_others_are_refused(void)
{
	static const uint64_t every[] = { 7 * MINUTE,   90 * MINUTE, 5 * HOUR,
					  48ull * HOUR, 30 * 1000,   24 * HOUR + 1000 };
	static const char *const at[] = { "24:00", "2:60", "2", "", "02:15x", "-1:10" };
	struct times times;

	for (size_t i = 0; i < sizeof(every) / sizeof(every[0]); i++) {
		struct err err = ERR_INIT;
		CHECK_INT(times_read(every[i], NULL, &times, &err), -1);
		CHECK_INT(err.code, ERR_USAGE);
	}
	for (size_t i = 0; i < sizeof(at) / sizeof(at[0]); i++) {
		struct err err = ERR_INIT;
		CHECK_INT(times_read(0, at[i], &times, &err), -1);
		CHECK_INT(err.code, ERR_USAGE);
	}
}

TESTS(TEST(test_times_are_equally_far_apart), TEST(test_others_are_refused))
