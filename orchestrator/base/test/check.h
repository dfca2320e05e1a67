/*
 * check: the test harness.  A test is a function; TESTS() makes main() out of a list of them, one
 * process a file.  A failed check prints both values and the test goes on; the last line counts.
 * A test that has made no check has failed.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

static int check_failures;
static _Atomic unsigned check_count;
static int check_skipped; /* tests */

/* Ends a test that cannot be made here. */
#define SKIP(why)                                       \
	do {                                            \
		check_skipped++;                        \
		printf("SKIP %s: %s\n", __func__, why); \
		return;                                 \
	} while (0)

#define CHECK(condition)                                                                \
	do {                                                                            \
		check_count++;                                                          \
		if (!(condition)) {                                                     \
			check_failures++;                                               \
			fprintf(stderr, "%s:%d: %s\n", __FILE__, __LINE__, #condition); \
		}                                                                       \
	} while (0)

#define CHECK_INT(got, want)                                                                       \
	do {                                                                                       \
		check_count++;                                                                     \
		int64_t got_ = (int64_t)(got), want_ = (int64_t)(want);                            \
		if (got_ != want_) {                                                               \
			check_failures++;                                                          \
			fprintf(stderr, "%s:%d: %s is %lld, not %lld\n", __FILE__, __LINE__, #got, \
				(long long)got_, (long long)want_);                                \
		}                                                                                  \
	} while (0)

#define CHECK_STR(got, want)                                                                     \
	do {                                                                                     \
		check_count++;                                                                   \
		const char *got_ = (got), *want_ = (want);                                       \
		if (!got_ || !want_ ? got_ != want_ : strcmp(got_, want_) != 0) {                \
			check_failures++;                                                        \
			fprintf(stderr, "%s:%d: %s is \"%s\", not \"%s\"\n", __FILE__, __LINE__, \
				#got, got_ ? got_ : "(null)", want_ ? want_ : "(null)");         \
		}                                                                                \
	} while (0)

static inline bool check_begins(const char *text, const char *part)
{
	const char *gap = strstr(part, "...");
	size_t len = gap ? (size_t)(gap - part) : strlen(part);

	if (strncmp(text, part, len) != 0)
		return false;
	if (!gap)
		return true;
	for (text += len; !check_begins(text, gap + 3); text++)
		if (!*text || *text == '\n')
			return false;
	return true;
}

static inline bool check_contains(const char *text, const char *part)
{
	for (; !check_begins(text, part); text++)
		if (!*text)
			return false;
	return true;
}

/*
 * text has part in it.  "..." in part stands for anything within a line, so that a test can name
 * the facts of a message without the words between them: "cp-1: ...319 MiB free...320 MiB".
 */
#define CHECK_HAS(text, part)                                                                \
	do {                                                                                 \
		check_count++;                                                               \
		const char *text_ = (text), *part_ = (part);                                 \
		if (!text_ || !check_contains(text_, part_)) {                               \
			check_failures++;                                                    \
			fprintf(stderr, "%s:%d: \"%s\" has no \"%s\"\n", __FILE__, __LINE__, \
				text_ ? text_ : "(null)", part_);                            \
		}                                                                            \
	} while (0)

/* a struct err has that code, and its text has part in it */
#define CHECK_ERR(err, want, part)           \
	do {                                 \
		CHECK_INT((err).code, want); \
		CHECK_HAS((err).text, part); \
	} while (0)

struct check_test {
	const char *name;
	void (*run)(void);
	bool is_fixture;
};

#define TEST(function)                             \
	{                                          \
		.name = #function, .run = function \
	}
/* Prepares what the tests need, or cleans up after them.  It is counted only if it fails. */
#define FIXTURE(function)                                              \
	{                                                              \
		.name = #function, .run = function, .is_fixture = true \
	}

/* Runs the tests, prints their sum, and returns the exit status. */
static inline int check_run(const struct check_test *tests, size_t count)
{
	size_t passed = 0, failed = 0, skipped = 0;

	for (size_t i = 0; i < count; i++) {
		const int failures = check_failures, skips = check_skipped;
		const unsigned checks = check_count;
		tests[i].run();
		if (check_failures != failures) {
			failed++;
			printf("FAIL %s\n", tests[i].name);
		} else if (check_skipped != skips) {
			skipped++;
		} else if (tests[i].is_fixture) {
			continue;
		} else if (check_count != checks) {
			passed++;
		} else {
			failed++;
			printf("FAIL %s: it has checked nothing\n", tests[i].name);
		}
	}
	printf("%zu passed, %zu failed, %zu skipped\n", passed, failed, skipped);
	return failed ? 1 : 0;
}

#define TESTS(...)                                                         \
	int main(void)                                                     \
	{                                                                  \
		static const struct check_test tests[] = { __VA_ARGS__ };  \
		return check_run(tests, sizeof(tests) / sizeof(tests[0])); \
	}
