/*
 * ssh_session: the session internals shared by ssh*.c.  Only they include this header, and only
 * this header includes libssh2.
 *
 * How libssh2 is called here: the session never blocks.  A call that cannot go on returns
 * LIBSSH2_ERROR_EAGAIN and has to be repeated, with the same arguments, when the socket is ready.
 * SSH() does that, and gives up at the deadline or when the user cancels:
 *
 *	long rc;
 *	SSH(ssh, err, rc, libssh2_channel_send_eof(channel));
 *	if (err->code || rc)
 *		return ssh_fail(ssh, err, "ending the input");
 *
 * err->code says that waiting failed, rc is what libssh2 answered.  For a call that returns a
 * pointer ssh_rc() makes an answer of it:
 *
 *	SSH(ssh, err, rc, ssh_rc(ssh, channel = libssh2_channel_open_session(ssh->session)));
 *	if (!channel)
 *		return ssh_fail(ssh, err, "opening a channel");
 */
#pragma once

#include "base/child.h"
#include "base/err.h"
#include "node/ssh/ssh.h"

#include <libssh2.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#ifndef MSG_NOSIGNAL
#define MSG_NOSIGNAL 0 /* macOS: there the program ignores SIGPIPE */
#endif

enum {
	SSH_CHUNK = 64 * 1024,            /* bytes that are read or sent at a time */
	SSH_BACKLOG_LIMIT = 4 * SSH_CHUNK /* above this backlog, streaming senders pause */
};

struct ssh_tunnel;
struct ssh_channel;

struct ssh {
	const struct ssh_driver *driver;
	LIBSSH2_SESSION *session; /* NULL with the ssh program */
	int fd;                   /* the socket to the host, or to `proxy` */
	struct child proxy; /* the program that connects us: ProxyJump, ProxyCommand, or `master` */
	/* a pipe from the proxy's standard error; -1: no proxy */
	int proxy_errors;
	int cancel_fd;              /* becomes readable on cancel; -1: none */
	uint64_t deadline;          /* of the call that is running */
	pthread_mutex_t in_use;     /* held by a call, or by the keepalive thread */
	pthread_t keepalive_thread; /* runs while stop_pipe[0] >= 0 */
	int stop_pipe[2];           /* EOF stops that thread */
	unsigned reads;             /* counts reads from the socket */
	bool broken;                /* a call failed half-way: the session can only be closed */
	struct ssh_tunnel *tunnel;  /* NULL: none is open */
	struct ssh_channel *shell;  /* NULL: none is open */
	const char *shell_program;  /* what has started it */
	struct buf host_key;        /* "ssh-ed25519 AAAA..." */
	const char *unsupported;    /* the feature libssh2 lacks, if the login failed on one */
	struct buf unsent;          /* bytes the socket has not taken yet; see send_all() */
	/*
	 * with the ssh program: a private directory, the master's socket in it, a shell line to use
	 * that
	 */
	char *directory, *socket, *share;
};

#define SSH_HINT_BLOCKED                                                             \
	"sshd 9.8 and later block an address for a few minutes after failed logins " \
	"(PerSourcePenalties): wait and retry, or check the sshd log on the node"

/* Makes ssh->session, which never blocks.  Nothing is sent. */
void ssh_start_session(struct ssh *ssh);

/* Sends as much of ssh->unsent as the socket takes without blocking.  0 or -errno. */
int ssh_flush(struct ssh *ssh);

/*
 * Begins a call: sets its deadline and clears err->code.  This is a declaration; it locks the
 * session until the end of the enclosing block.
 */
#define SSH_CALL(session, deadline, err)                                   \
	scoped(ssh_call) __attribute__((unused)) struct ssh *const begun = \
		ssh_begin_call((session), (deadline), (err))
struct ssh *ssh_begin_call(struct ssh *ssh, uint64_t deadline, struct err *err);
void ssh_call_scoped(struct ssh *const *call);

/* Repeats a libssh2 call until it has ended.  See the top of this file. */
#define SSH(ssh, err, rc, call) \
	do {                    \
		(rc) = (call);  \
	} while (ssh_wait((ssh), (long)(rc), (err)))

/* 0, or libssh2's last error when the call returned NULL. */
static inline int ssh_rc(const struct ssh *ssh, const void *returned)
{
	return returned ? 0 : libssh2_session_last_errno(ssh->session);
}

/*
 * Waits a moment for these descriptors, unless the first has revents already.  The last is
 * cancel_fd.  -1: TIMEOUT, CANCELLED, SSH.
 */
int ssh_poll(const struct ssh *ssh, struct pollfd fds[], nfds_t count, struct err *err);

/*
 * True: call libssh2 again.  False: the call has ended and rc is its answer; or err is set, as by
 * ssh_poll().
 */
bool ssh_wait(struct ssh *ssh, long rc, struct err *err);

/* For loops that never wait while data flows: -1 (CANCELLED, TIMEOUT) if they must stop. */
int ssh_check_limits(const struct ssh *ssh, struct err *err);

/*
 * After a call that failed: marks the session as broken, and puts `what` and libssh2's last error
 * into err, or `what` before the reason that err has.  Returns -1.
 */
int ssh_fail(struct ssh *ssh, struct err *err, const char *what);

/* --- the steps of ssh_open, in their order; 0 or -1 */

/* Connects a socket, or starts the proxy program.  SSH, TIMEOUT, CANCELLED, REMOTE (no program). */
int ssh_dial(struct ssh *ssh, const struct ssh_target *target, struct err *err);

/*
 * Negotiates ciphers and verifies the host key against known_hosts.  HOSTKEY, CONFIG (a file cannot
 * be read), SSH, TIMEOUT, CANCELLED.
 */
int ssh_handshake(struct ssh *ssh, const struct ssh_target *target, struct err *err);

/*
 * Logs in with a key from the agent or a file.  SSH (none was accepted), CONFIG, TIMEOUT,
 * CANCELLED.
 */
int ssh_login(struct ssh *ssh, const struct ssh_target *target, struct err *err);

/*
 * Replaces the three steps above: the ssh program (target->master) logs in.  SSH, HOSTKEY, TIMEOUT,
 * CANCELLED, REMOTE (no program).
 */
int ssh_login_by_program(struct ssh *ssh, const struct ssh_target *target, struct err *err);

/*
 * Starts a program, with prompts disabled.  Returns our end of its standard input and output.  Its
 * errors go to the pipe *errors_fd, which the caller closes even after a failure; what does not fit
 * there is lost.  Neither blocks.  -1: REMOTE, BUG.
 */
int ssh_start_program(const char *const *argv, struct child *child, int *errors_fd,
		      struct err *err);

/* Appends the proxy program's error message, if any, to err.  A refusal is CAUSE_DENIED. */
void ssh_add_proxy_error(const struct ssh *ssh, struct err *err);

/* Closes the socket and ends the proxy program. */
void ssh_disconnect(struct ssh *ssh);
