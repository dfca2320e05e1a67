/*
 * proc: runs a command, an argv and never a shell line, and collects what it prints.  For a process
 * that runs while we do something else see child.h.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/sink.h"

#include <stdbool.h>
#include <stdint.h>

struct proc_request {
	const char *const *argv; /* NULL-terminated; argv[0] is looked up on the PATH */
	const char *const *env;  /* NULL: ours */
	const char *directory;   /* its working directory; NULL: ours */
	const void *input;       /* its standard input */
	size_t input_len;
	int input_fd; /* its standard input instead of `input`; -1: none */
	uint64_t deadline;
	int cancel_fd; /* -1: none */
	/* The command may prompt on the terminal: it shares our process group and stderr. */
	bool asks_user;
	struct sink *to;   /* gets its standard output instead of `out`; it is not ended */
	uint64_t stall_ms; /* TIMEOUT after this long without any output; 0: never */
};

/*
 * Runs the command to completion. Appends its stdout to `out` and its stderr to `errs` (NULL:
 * discard). Returns 0 and sets *status to the exit code, or 128 + signal.
 * -1: REMOTE (cannot be run, or overflows a buffer), TIMEOUT, CANCELLED, or the error of `to`; the
 * command and its process group are then killed.
 */
int proc_run(const struct proc_request *request, struct buf *out, struct buf *errs, int *status,
	     struct err *err);
