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
#include <libssh2_sftp.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

enum {
	SSH_CHUNK = 64 * 1024,            /* bytes that are read or sent at a time */
	SSH_BACKLOG_LIMIT = 4 * SSH_CHUNK /* above this backlog, streaming senders pause */
};

struct ssh_tunnel;
struct ssh_shell;

struct ssh {
	LIBSSH2_SESSION *session;
	int fd;             /* the socket to the host, or to `proxy` */
	struct child proxy; /* the program that connects us: ProxyJump, ProxyCommand, or `master` */
	/* a pipe from the proxy's standard error; -1: no proxy */
	int proxy_errors;
	int cancel_fd;              /* becomes readable on cancel; -1: none */
	uint64_t deadline;          /* of the call that is running */
	pthread_mutex_t in_use;     /* held by a call, or by the keepalive thread */
	pthread_t keepalive_thread; /* runs while stop_read_fd >= 0 */
	int stop_read_fd;           /* a pipe's read end; EOF stops that thread */
	int stop_write_fd;          /* the pipe's write end */
	unsigned reads;             /* counts reads from the socket */
	bool broken;                /* a call failed half-way: the session can only be closed */
	struct ssh_tunnel *tunnel;  /* NULL: none is open */
	struct ssh_shell *shell;    /* NULL: none is open */
	struct buf host_key;        /* "ssh-ed25519 AAAA..." */
	const char *unsupported;    /* the feature libssh2 lacks, if the login failed on one */
	bool by_command;            /* see ssh_master.c */
	struct buf unsent;          /* bytes the socket has not taken yet; see ssh_send() */
};

#define SSH_HINT_BLOCKED                                                             \
	"sshd 9.8 and later block an address for a few minutes after failed logins " \
	"(PerSourcePenalties): wait and retry, or check the sshd log on the node"

/* Makes ssh->session, which never blocks.  Nothing is sent. */
void ssh_start_session(struct ssh *ssh);

/*
 * Queues whatever the socket does not take at once in ssh->unsent, so libssh2 never sees a
 * half-sent packet.  After one it accepts only a repeat of the same call, yet it replies to sshd's
 * keepalives (ClientAliveInterval) in the middle of other calls.  Returns len, or -errno.
 */
ssize_t ssh_send(struct ssh *ssh, const void *data, size_t len);

/* Sends as much of ssh->unsent as the socket takes without blocking.  0 or -errno. */
int ssh_flush(struct ssh *ssh);

/* What to wait for at the socket, for poll(2). */
static inline short ssh_events(const struct ssh *ssh)
{
	return ssh->unsent.len ? POLLIN | POLLOUT : POLLIN;
}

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

/* libssh2 answers 0 at the end of a channel, but also when nothing can be read or written now. */
static inline long ssh_again_unless_ended(LIBSSH2_CHANNEL *channel, long rc)
{
	return rc == 0 && !libssh2_channel_eof(channel) ? LIBSSH2_ERROR_EAGAIN : rc;
}

/*
 * The one place that waits.  True: call libssh2 again.  False: the call has ended and rc is its
 * answer; or err is set (TIMEOUT, CANCELLED, SSH).
 */
bool ssh_wait(struct ssh *ssh, long rc, struct err *err);

/* For loops that never wait while data flows: -1 (CANCELLED, TIMEOUT) if they must stop. */
int ssh_check_limits(const struct ssh *ssh, struct err *err);

/*
 * Between two rounds of a loop that sends and receives: waits for the socket if this round has
 * `moved` nothing.  -1: TIMEOUT, CANCELLED, SSH; the session is broken.
 */
int ssh_next_round(struct ssh *ssh, bool moved, struct err *err);

/*
 * After a call that failed: marks the session as broken, and puts `what` and libssh2's last error
 * into err, or `what` before the reason that err has.  Returns -1.
 */
int ssh_fail(struct ssh *ssh, struct err *err, const char *what);

/*
 * Opens a channel for a program.  If sshd allows only one (MaxSessions), the root shell is closed
 * first.  NULL: SSH, TIMEOUT, CANCELLED.
 */
LIBSSH2_CHANNEL *ssh_open_channel(struct ssh *ssh, struct err *err);

/* Frees a channel.  On a broken session it does nothing: ssh_close() frees the channel then. */
void ssh_free_channel(struct ssh *ssh, LIBSSH2_CHANNEL *channel);

/* Shuts the socket down, so that freeing libssh2's objects neither sends nor waits. */
void ssh_shut_down(struct ssh *ssh);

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
 * Replaces the three steps above: the ssh program (target->master) logs in, and ssh->session speaks
 * through it.  SSH, HOSTKEY, TIMEOUT, CANCELLED, REMOTE (no program).
 */
int ssh_login_by_command(struct ssh *ssh, const struct ssh_target *target, struct err *err);

/* Sends a packet that sshd ignores, to keep the ssh program's session open. */
void ssh_master_keep_alive(struct ssh *ssh);

/*
 * Starts a proxy program, with prompts disabled.  Returns our end of its standard input and output;
 * its errors go to ssh->proxy_errors.  -1: REMOTE, BUG.
 */
int ssh_start_program(struct ssh *ssh, const char *const *argv, struct err *err);

/* Appends the proxy program's error message, if any, to err.  A refusal is CAUSE_DENIED. */
void ssh_add_proxy_error(const struct ssh *ssh, struct err *err);

/* Closes the socket and ends the proxy program. */
void ssh_disconnect(struct ssh *ssh);

/* --- running commands */

/*
 * Adds what a command printed to `to` (NULL: thrown away).  What does not fit is thrown away if
 * `cut` is set; else it is an error (REMOTE).
 */
int ssh_keep_output(struct buf *to, bool cut, const char *data, size_t len, struct err *err);

/* Fails (-1) for a channel that closed without an exit status; marks the session as broken. */
int ssh_no_exit_status(struct ssh *ssh, struct err *err);

/*
 * Opens a channel that connects from the host to host:port.  NULL: SSH (nobody listens there),
 * CONFIG (the host forbids it), TIMEOUT, CANCELLED.
 */
LIBSSH2_CHANNEL *ssh_connect_onward(struct ssh *ssh, const char *host, unsigned port,
				    struct err *err);

/* Ends the root shell. */
void ssh_shell_close(struct ssh *ssh);

/*
 * Renames a file over an existing one (posix-rename@openssh.com).  0 with *status: the server's
 * answer, LIBSSH2_FX_OK or why not.  If `from` is NULL, it only checks that the server responds.
 * -1: SSH, TIMEOUT, CANCELLED, and the session is broken.
 */
int ssh_posix_rename(struct ssh *ssh, const char *from, const char *to, unsigned long *status,
		     struct err *err);
