/*
 * log: what the program has to tell while it works.  Nothing in orchestrator/ prints: it hands
 * lines to a function that the program sets.  Never log a secret, at any level.
 */
#pragma once

/*
 * Levels above 0 are those of klog and kubectl's -v: 2 steps, 4 decisions, 6 requests.  The others
 * always reach the sink.
 */
enum {
	LOG_PROGRESS = -2, /* what is being done now; the sink may leave it out */
	LOG_NOTICE = -1,
	LOG_WARNING = 0,
};

typedef void log_sink(int level, const char *line);

/*
 * Call once, before any thread starts; until then nothing is logged. The sink receives lines up to
 * max_level, from any thread.
 */
void log_to(log_sink *sink, int max_level);

/* A line is cut after 4,095 bytes. */
void log_at(int level, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
#define log_progress(...) log_at(LOG_PROGRESS, __VA_ARGS__)
#define log_notice(...) log_at(LOG_NOTICE, __VA_ARGS__)
#define log_warning(...) log_at(LOG_WARNING, __VA_ARGS__)

/* A warning about a setting, which is left out if it has been given before.  It remembers 16. */
void log_warning_once(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
