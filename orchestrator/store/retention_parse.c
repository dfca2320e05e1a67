/* retention_parse: reads the rules of retention.h from text. */
#include "store/retention.h"

#include "base/text.h"

#include <stdlib.h>
#include <string.h>

enum { COUNT_MAX = 1000000, SPAN_MAX = 100000, DIGITS_MAX = 15 };

static int refuse_span(const char *text, struct err *err)
{
	err_set(err, ERR_USAGE, "invalid duration '%.100s'", text);
	return err_hint(err, "use years, months, days and hours, as in 1y2m3d4h or 14d");
}

int retention_span_parse(const char *text, struct retention_span *out, struct err *err)
{
	static const char units[] = "ymdh";
	unsigned values[4] = { 0, 0, 0, 0 }, sum = 0;
	bool seen[4] = { false, false, false, false };

	for (const char *at = text; *at; at++) {
		size_t len = strspn(at, "0123456789");
		const char *unit = at[len] ? strchr(units, at[len]) : NULL;
		const uint64_t value = strtoull(at, NULL, 10);
		if (!unit || len == 0 || len > DIGITS_MAX || seen[unit - units] || value > SPAN_MAX)
			return refuse_span(text, err);
		seen[unit - units] = true;
		values[unit - units] = (unsigned)value;
		sum += (unsigned)value;
		at += len;
	}
	if (sum == 0)
		return refuse_span(text, err);
	*out = (struct retention_span){ values[0], values[1], values[2], values[3] };
	return 0;
}

int retention_count_parse(const char *text, int *out, struct err *err)
{
	uint64_t value;

	if (strcmp(text, "-1") == 0) {
		*out = RETENTION_ALL;
		return 0;
	}
	if (parse_uint(text, COUNT_MAX, &value)) {
		err_set(err, ERR_USAGE, "invalid number of snapshots '%.100s'", text);
		return err_hint(err, "use a number, or -1 for all");
	}
	*out = (int)value;
	return 0;
}
