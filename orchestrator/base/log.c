/* The sink is set before the first thread starts, and only read after that. */
#include "base/log.h"

#include "base/format.h"
#include "base/mem.h"

#include "base/crc32c.h"

#include <stdatomic.h>

static struct {
	log_sink *sink;
	int max_level;
} the_log;

void log_to(log_sink *sink, int max_level)
{
	the_log.sink = sink;
	the_log.max_level = max_level;
}

void log_at(int level, const char *fmt, ...)
{
	char line[4096];

	if (!the_log.sink || level > the_log.max_level)
		return;
	FORMAT_ARGUMENTS(line, fmt);
	the_log.sink(level, line);
}

void log_warning_once(const char *fmt, ...)
{
	static _Atomic uint32_t given[16]; /* their checksums; 0: a free place */
	char line[4096];

	FORMAT_ARGUMENTS(line, fmt);
	const uint32_t sum = crc32c(0, line, strlen(line)) | 1;
	for (size_t i = 0; i < LENGTH(given); i++) {
		uint32_t there = 0;
		if (atomic_compare_exchange_strong(&given[i], &there, sum))
			break;
		if (there == sum)
			return;
	}
	log_warning("%s", line);
}
