/*
 * err: what went wrong, as a code, a text and a hint.
 *
 * The function that knows what failed sets it.  Each caller that knows where puts that in front
 * with err_in().  Only the program prints it.  The size is fixed, so that an error path never
 * allocates.  Text from outside is stored as it came, and escaped when it is printed.
 */
#pragma once

#include <stdarg.h>
#include <stdbool.h>

/* code, exit status when nothing was changed, meaning */
#define ERR_LIST(X)                                       \
	X(NONE, 0, "no error")                            \
	X(USAGE, 2, "bad arguments")                      \
	X(CONFIG, 1, "bad kubeconfig or settings")        \
	X(KUBE, 1, "the API server returned an error")    \
	X(SSH, 1, "cannot reach a node")                  \
	X(HOSTKEY, 1, "host key not trusted")             \
	X(REMOTE, 1, "a command on a node failed")        \
	X(ETCD, 1, "etcd returned an error")              \
	X(FILE, 1, "a file could not be read or written") \
	X(STORE, 1, "the store returned an error")        \
	X(TIMEOUT, 1, "no answer in time")                \
	X(CANCELLED, 130, "interrupted")                  \
	X(CORRUPT, 6, "the snapshot is damaged")          \
	X(UNSAFE, 1, "refused: it would lose data")       \
	X(TAKEN, 5, "another process owns the run")       \
	X(ALARM, 3, "a check found a problem")            \
	X(BUG, 70, "a bug in this program")

enum err_code {
#define X(name, status, about) ERR_##name,
	ERR_LIST(X)
#undef X
};

/*
 * Finer than the code, for callers that decide by it.  Whoever reads the outside world's answer
 * sets it.  No decision may read the text or the hint.
 */
enum err_cause {
	CAUSE_NONE,
	/*
	 * The host did not take the connection.  With TIMEOUT nothing answered at all, and the host
	 * counts as switched off.  So never set it once the host has answered, nor for a bad
	 * setting.
	 */
	CAUSE_UNREACHABLE,
	/* A connection broke or stalled, or a name server or proxy failed.  The host may be on. */
	CAUSE_NO_ANSWER,
	CAUSE_DENIED,      /* we lack the permission */
	CAUSE_MISSING,     /* what was asked for does not exist */
	CAUSE_BLANK,       /* a host has neither etcd nor any sign of a control plane */
	CAUSE_NO_DATA_DIR, /* etcd's manifest is missing, or its --data-dir is on no hostPath */
	CAUSE_UNFINISHED,  /* a repair has given its locks back, but still needs a resume */
	CAUSE_NO_SPACE,    /* a disk is too full */
	CAUSE_COMPACTED,   /* etcd no longer has that revision */
	CAUSE_BEHIND,      /* the cache of the API server has not reached that revision */
	CAUSE_UNREADABLE,  /* the API server cannot decrypt or decode what is stored */
	CAUSE_CONVERSION,  /* the API server needs a conversion webhook, and that failed */
	CAUSE_OUTDATED,    /* the cluster has changed since the plan was made */
};

struct err {
	enum err_code code;
	enum err_cause cause;
	bool lasts; /* permanent: retries fail until settings or permissions change */
	char text[640];
	char hint[400];
};

#define ERR_INIT ((struct err){ .code = ERR_NONE })
/* The last argument of a call whose error nobody reads.  It lives until the end of the block. */
#define NO_ERR (&ERR_INIT)

/* Sets code and text, and clears cause and hint.  Returns -1, for `return err_set(...)`. */
int err_set(struct err *err, enum err_code code, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* As err_set, with ": " and the text for errno at the end. */
int err_errno(struct err *err, enum err_code code, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* Puts "fmt: " in front of the text; code, cause and hint stay.  Returns -1. */
int err_in(struct err *err, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/*
 * Appends ": " and the last non-empty line of a program's log. Keeps the end of a long line, where
 * JSON logs have the message. If the log ends with a value of several lines, which Kubernetes' klog
 * puts between "=<" and " >", it appends the first line of that. Returns -1.
 */
int err_add_last_line(struct err *err, const char *log);

/*
 * For retry loops, where the deadline may cut the last attempt short and hide the real cause. If
 * `err` is a TIMEOUT, appends the previous attempt's error `before` (unless its code is NONE).
 */
void err_add_earlier(struct err *err, const struct err *before);

/* Sets or replaces the hint, which tells the user what to do next. Returns -1. */
int err_hint(struct err *err, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Sets the cause, after err_set().  Returns -1. */
static inline int err_because(struct err *err, enum err_cause cause)
{
	err->cause = cause;
	return -1;
}

/* Whether trying again is useless: the user has cancelled, or another process has taken over. */
static inline bool err_is_final(const struct err *err)
{
	return err->code == ERR_CANCELLED || err->code == ERR_TAKEN;
}

/* The exit status for a code when nothing was changed, and its meaning. */
int err_status(enum err_code code);
const char *err_about(enum err_code code);
