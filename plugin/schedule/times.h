/*
 * times: converts --every and --time-of-day to a cron expression and a systemd OnCalendar value.
 */
#pragma once

#include "base/err.h"

#include <stdint.h>

struct times {
	char cron[32];     /* "15 2-23/6 * * *" */
	char calendar[40]; /* "*-*-* 02/6:15" */
};

/*
 * every_ms is the interval (0: one day), aligned to `at` ("HH:MM"; NULL: 02:15).  -1 (USAGE): `at`
 * is invalid, or cron cannot space the runs evenly.
 */
int times_read(uint64_t every_ms, const char *at, struct times *out, struct err *err);
