#include "base/clock.h"

#include "base/mem.h"

#include <limits.h>
#include <stdio.h>
#include <time.h>

uint64_t now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

uint64_t deadline_in(uint64_t ms)
{
	return now_ms() + ms;
}

uint64_t deadline_sooner(uint64_t deadline, uint64_t ms)
{
	uint64_t own = deadline_in(ms);

	return own < deadline ? own : deadline;
}

int ms_until(uint64_t deadline)
{
	uint64_t now = now_ms();

	if (deadline <= now)
		return 0;
	return deadline - now > INT_MAX ? INT_MAX : (int)(deadline - now);
}

uint64_t now_unix(void)
{
	return (uint64_t)time(NULL);
}

char *time_text(uint64_t unix_seconds, char out[21])
{
	time_t when = (time_t)unix_seconds;
	struct tm tm;

	if (!gmtime_r(&when, &tm) || tm.tm_year > 8099 ||
	    strftime(out, 21, "%Y-%m-%dT%H:%M:%SZ", &tm) == 0)
		memcpy(out, "0000-00-00T00:00:00Z", 21);
	return out;
}

int parse_time(const char *text, uint64_t *unix_seconds)
{
	struct tm tm = { 0 };
	const char *end = strptime(text, "%Y-%m-%dT%H:%M:%SZ", &tm);
	time_t seconds = end && !*end ? timegm(&tm) : -1;

	if (seconds < 0)
		return -1;
	*unix_seconds = (uint64_t)seconds;
	return 0;
}

int parse_duration(const char *text, uint64_t *out)
{
	static const struct {
		const char *unit;
		uint64_t ms;
	} units[] = {
		{ "ms", 1 }, { "d", 86400000 }, { "h", 3600000 }, { "m", 60000 }, { "s", 1000 }
	};
	uint64_t total = 0, n;

	if (!parse_uint(text, UINT64_MAX / 1000000, out)) {
		*out *= 1000;
		return 0;
	}
	if (!*text)
		return -1;
	while (*text) {
		size_t len = strspn(text, "0123456789"), i = 0;
		scoped(mem) char *digits = mem_printf("%.*s", (int)len, text);
		if (parse_uint(digits, UINT32_MAX, &n))
			return -1;
		text += len;
		while (i < 5 && strncmp(text, units[i].unit, strlen(units[i].unit)) != 0)
			i++;
		if (i == 5)
			return -1;
		text += strlen(units[i].unit);
		total += n * units[i].ms;
	}
	*out = total;
	return 0;
}

enum { MINUTE = 60, HOUR = 60 * MINUTE, DAY = 24 * HOUR };

static const unsigned long long LONGEST = 365000ull * DAY; /* more would not fit into 16 bytes */

char *time_ago(uint64_t now, uint64_t before, char out[16])
{
	unsigned long long s = now > before ? now - before : 0;

	if (s > LONGEST)
		s = LONGEST;
	if (s < 2 * MINUTE)
		snprintf(out, 16, "%llus", s);
	else if (s < 10 * MINUTE && s % MINUTE)
		snprintf(out, 16, "%llum%llus", s / MINUTE, s % MINUTE);
	else if (s < 3 * HOUR)
		snprintf(out, 16, "%llum", s / MINUTE);
	else if (s < 8 * HOUR && s % HOUR >= MINUTE)
		snprintf(out, 16, "%lluh%llum", s / HOUR, s % HOUR / MINUTE);
	else if (s < 2 * DAY)
		snprintf(out, 16, "%lluh", s / HOUR);
	else if (s < 8 * DAY && s % DAY >= HOUR)
		snprintf(out, 16, "%llud%lluh", s / DAY, s % DAY / HOUR);
	else
		snprintf(out, 16, "%llud", s / DAY);
	return out;
}
