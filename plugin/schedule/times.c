#include "plugin/schedule/times.h"

#include <stdio.h>

enum { HOUR = 60, DAY = 24 * HOUR, WEEK = 7 * DAY };

int times_read(uint64_t every_ms, const char *at, struct times *out, struct err *err)
{
	/* in minutes; 0 if it is not a whole number of minutes */
	const uint64_t every = !every_ms ? DAY : every_ms % 60000 ? 0 : every_ms / 60000;
	const unsigned hours = (unsigned)(every / HOUR);
	unsigned hour = 2, minute = 15;
	char extra;

	if (at &&
	    (sscanf(at, "%2u:%2u%c", &hour, &minute, &extra) != 2 || hour >= 24 || minute >= 60))
		return err_set(err, ERR_USAGE, "--time-of-day %s: expected a time like 02:15", at);
	if (every && every < HOUR && HOUR % every == 0) {
		unsigned first = minute % (unsigned)every;
		snprintf(out->cron, sizeof(out->cron), "%u-59/%u * * * *", first, (unsigned)every);
		snprintf(out->calendar, sizeof(out->calendar), "*:%02u/%u", first, (unsigned)every);
	} else if (every && every < DAY && every % HOUR == 0 && DAY % every == 0) {
		snprintf(out->cron, sizeof(out->cron), "%u %u-23/%u * * *", minute,
			 (unsigned)(hour * HOUR % every / HOUR), hours);
		snprintf(out->calendar, sizeof(out->calendar), "*-*-* %02u/%u:%02u",
			 (unsigned)(hour * HOUR % every / HOUR), hours, minute);
	} else if (every == DAY || every == WEEK) {
		snprintf(out->cron, sizeof(out->cron), "%u %u * * %s", minute, hour,
			 every == DAY ? "*" : "1");
		snprintf(out->calendar, sizeof(out->calendar), "%s*-*-* %02u:%02u",
			 every == DAY ? "" : "Mon ", hour, minute);
	} else {
		err_set(err, ERR_USAGE,
			"--every must divide an hour or a day evenly, or be 1d or 7d");
		return err_hint(err, "for example 15m or 6h; use --cron for other schedules");
	}
	return 0;
}
