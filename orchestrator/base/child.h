/*
 * child: a background process, such as a server. On Linux it dies with this program, however this
 * program exits. To run a command and wait for its output, see proc.h.
 */
#pragma once

#include "base/err.h"
#include "base/mem.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct child_request {
	const char *program;     /* path, see child_program(); NULL: use argv[0] */
	const char *const *argv; /* NULL-terminated */
	const char *const *env;  /* NULL-terminated, see child_environment(); NULL: ours */
	const char *directory;   /* its working directory; NULL: ours */
	int input_fd;            /* its standard input; -1: /dev/null */
	int output_fd;           /* its standard output and error */
	int error_fd;            /* its standard error; 0: output_fd */
	uint64_t memory_max; /* on Linux: bytes of heap that it may have (RLIMIT_DATA); 0: as we */
	bool no_terminal;    /* in a session of its own: it cannot use our terminal */
	bool asks_user;      /* it may use our terminal: it stays in our process group */
};

struct child {
	pid_t pid;      /* 0: not started, or exited */
	int status;     /* exit code, or 128 + signal, once it has ended */
	bool asks_user; /* copied from the request: the child shares our process group */
};

/*
 * Starts the child. Unless asks_user is set, it gets its own process group, out of reach of Ctrl-C.
 * Linux kills it when the calling thread ends, even by kill -9.
 * -1: REMOTE (the program cannot be run), BUG.
 */
int child_start(const struct child_request *request, struct child *out, struct err *err);

/* Whether the child has exited; if so, child->status is set. Does not block. */
bool child_ended(struct child *child);

/*
 * Waits for the child to exit. -1: TIMEOUT, or CANCELLED when cancel_fd (-1: none) becomes
 * readable; the child is then still running.
 */
int child_wait(struct child *child, uint64_t deadline, int cancel_fd, struct err *err);

/* Sends SIGTERM to the child and its group, then SIGKILL after grace_ms (0: at once). */
void child_stop(struct child *child, uint64_t grace_ms);

/*
 * Our environment with changes: "NAME=value" sets a variable, "NAME" removes it.  `changes` ends
 * with NULL.  The list lives in the arena; its strings are borrowed from the environment and the
 * changes.
 */
const char *const *child_environment(struct arena *arena, const char *const changes[]);

/*
 * Returns the path of an executable, or NULL if not found. A name without a slash is looked up on
 * the PATH. The caller frees the result.
 */
char *child_program(const char *name);
