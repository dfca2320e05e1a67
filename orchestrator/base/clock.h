/*
 * clock: deadlines, which are monotonic milliseconds, and the time of day.
 */
#pragma once

#include <stdint.h>

/* Monotonic milliseconds, and a deadline `ms` from now. */
uint64_t now_ms(void);
uint64_t deadline_in(uint64_t ms);

/* `deadline`, or `ms` from now if that is sooner. */
uint64_t deadline_sooner(uint64_t deadline, uint64_t ms);

/* Milliseconds until a deadline, as poll(2) takes them: 0 when it has passed, at most INT_MAX. */
int ms_until(uint64_t deadline);

/* The time of day in seconds since 1970, and as text in UTC: "2026-12-24T18:00:00Z". */
uint64_t now_unix(void);
char *time_text(uint64_t unix_seconds, char out[21]);

/* Parses the format of time_text(). -1: invalid, or before 1970. */
int parse_time(const char *text, uint64_t *unix_seconds);

/* Parses "500ms", "2s", "1m30s", "1h", "2d", "90" (seconds) into milliseconds.  -1: invalid. */
int parse_duration(const char *text, uint64_t *out);

/* Formats now - then (in seconds) as "45s", "3m12s", "5h" or "2d4h"; "0s" if negative. */
char *time_ago(uint64_t now, uint64_t before, char out[16]);

/* Both return `out`.  These are for an argument of a call: the text lives until the block ends. */
#define TIME_TEXT(unix_seconds) time_text(unix_seconds, (char[21]){ "" })
#define TIME_AGO(now, before) time_ago(now, before, (char[16]){ "" })
