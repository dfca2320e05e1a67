/*
 * check: the test harness.  A test is a function; TESTS() makes main() out of a list of them, one
 * process a file.  A failed check prints both values and the test goes on; the last line counts.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

static int check_failures;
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
		if (!(condition)) {                                                     \
			check_failures++;                                               \
			fprintf(stderr, "%s:%d: %s\n", __FILE__, __LINE__, #condition); \
		}                                                                       \
	} while (0)

#define CHECK_INT(got, want)                                                                       \
	do {                                                                                       \
		int64_t got_ = (int64_t)(got), want_ = (int64_t)(want);                            \
		if (got_ != want_) {                                                               \
			check_failures++;                                                          \
			fprintf(stderr, "%s:%d: %s is %lld, not %lld\n", __FILE__, __LINE__, #got, \
				(long long)got_, (long long)want_);                                \
		}                                                                                  \
	} while (0)

#define CHECK_STR(got, want)                                                                     \
	do {                                                                                     \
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
};

#define TEST(function)              \
	{                           \
#function, function \
	}

#define TESTS(...)                                                                     \
	int main(void)                                                                 \
	{                                                                              \
		static const struct check_test tests[] = { __VA_ARGS__ };              \
		size_t count = sizeof(tests) / sizeof(tests[0]), failed = 0;           \
		for (size_t i = 0; i < count; i++) {                                   \
			int before = check_failures;                                   \
			tests[i].run();                                                \
			if (check_failures != before) {                                \
				failed++;                                              \
				printf("FAIL %s\n", tests[i].name);                    \
			}                                                              \
		}                                                                      \
		printf("%zu passed, %zu failed, %d skipped\n",                         \
		       count - failed - (size_t)check_skipped, failed, check_skipped); \
		return failed ? 1 : 0;                                                 \
	}
