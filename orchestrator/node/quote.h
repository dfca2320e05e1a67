/*
 * quote: turns an argv into a command line for a remote POSIX shell.  Nothing else in the program
 * quotes for a shell on a node.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <stdbool.h>

struct quote_how {
	bool nice, ionice;
	unsigned seconds; /* limit for timeout(1); 0 counts as 1 */
};

/*
 * Adds the command line.  `timeout` ends a command that outlives its connection.  -1 (BUG): argv is
 * empty, or the line does not fit.
 */
int quote_command(const char *const argv[], const struct quote_how *how, struct buf *out,
		  struct err *err);

/*
 * Adds a line for the standard input of a shell, which runs the command with an empty input, and
 * then writes the mark, a colon and the exit status in three digits to both outputs.  If the
 * connection breaks and only a part of the line arrives, that is a syntax error and nothing runs.
 * -1: it does not fit.
 */
int quote_line(const char *command, const char *mark, struct buf *out);

/*
 * As quote_line, for a command that reads the rest of the shell's input.  The shell first writes
 * the marks, with status 0; nothing may be sent before that, for it reads ahead.  Then it waits for
 * an empty line, runs the command and exits: what the command has not read is never run.
 */
int quote_last_line(const char *command, const char *mark, struct buf *out);

/*
 * Adds a command for quote_line(), which runs `command` and sends it SIGTERM if the shell's input
 * ends first.  A command that hangs never gets SIGPIPE.  Nothing may be sent to the shell
 * meanwhile.
 */
int quote_watched(const char *command, struct buf *out);

/* Adds one word, in single quotes if it needs them.  -1: it does not fit. */
int quote_word(const char *word, struct buf *out);
