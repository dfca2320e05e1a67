/*
 * prompt: asks the user to type a word before something is changed.
 */
#pragma once

#include "base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Whether standard input is a terminal. */
bool prompt_possible(void);

/* Asks on stderr and reads a line.  0: it is `expected`; -1: UNSAFE, also after Ctrl-D. */
int prompt_typed(const char *question, const char *expected, struct err *err);

/* Asks on stderr and reads a line, without its end.  -1: UNSAFE, Ctrl-D. */
int prompt_line(const char *question, char *out, size_t size, struct err *err);

/*
 * How long the user has waited for us: the ms from the program's start to `at`, less the time at
 * prompts.  `at` is a now_ms() after the last prompt.
 */
void prompt_clock_start(void);
uint64_t prompt_clock_at(uint64_t at);

/* An ssh_confirm_fn. */
bool prompt_host_key(const char *host, const char *type, const char *fingerprint);
