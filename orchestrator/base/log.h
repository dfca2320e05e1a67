/*
 * log: lines about what the program does, given to a function that the program sets.  Levels are
 * those of klog and kubectl's -v: 2 steps, 4 decisions, 6 requests.  Level 0 is for warnings, which
 * are always shown.  Never log a secret, at any level.
 */
#pragma once

typedef void log_sink(int level, const char *line);

/*
 * Call once, before any thread starts; until then nothing is logged. The sink receives lines up to
 * max_level, from any thread.
 */
void log_to(log_sink *sink, int max_level);

void log_at(int level, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
