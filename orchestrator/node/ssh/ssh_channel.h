/*
 * ssh_channel: a stream to one program or port on the host.  Commands, tunnels and SFTP are built
 * on it, and do not know which driver carries it: libssh2 (ssh_builtin.c) or the user's ssh
 * (ssh_program.c).  All calls belong inside an SSH_CALL, which sets their deadline.
 */
#pragma once

#include "node/ssh/ssh_session.h"

enum ssh_kind { SSH_COMMAND, SSH_SUBSYSTEM, SSH_TCP };

enum ssh_opened {
	SSH_FAILED = -1,
	SSH_OPENED,
	SSH_REFUSED, /* sshd allows no more sessions, or no forwarding */
	SSH_NOBODY,  /* nobody listens at that port, or there is no such subsystem */
};

enum { SSH_ENDED = -2 }; /* from a read: that output has ended */

struct ssh_channel {
	struct ssh *ssh;
	struct buf errors;        /* the end of its standard error; see ssh_channel_read() */
	LIBSSH2_CHANNEL *builtin; /* with libssh2 */
	struct child program;     /* with the user's ssh */
	int fd, errors_fd;        /* that program's input and output, and its errors; -1: none */
};

/*
 * Only `open`, `end_input` and `close` wait.  After -1 call ssh_fail(): it completes err, which a
 * driver need not set.
 */
struct ssh_driver {
	/* `what`: a command line, the name of a subsystem, or the host that has the port */
	enum ssh_opened (*open)(struct ssh_channel *channel, enum ssh_kind kind, const char *what,
				unsigned port, struct err *err);
	/*
	 * From stream 0, the output, or 1, the errors.  How many bytes (0: none now), or SSH_ENDED.
	 */
	ssize_t (*read)(struct ssh_channel *channel, int stream, void *out, size_t size,
			struct err *err);
	/* How many bytes it took.  0: none now, or the other side has ended, which `read` tells. */
	ssize_t (*write)(struct ssh_channel *channel, const void *data, size_t len);
	int (*end_input)(struct ssh_channel *channel, struct err *err);
	/* What to poll for.  If revents is set already, there is no need to wait. */
	struct pollfd (*events)(struct ssh_channel *channel, bool reading, bool writing);
	void (*close)(struct ssh_channel *channel);
};

extern const struct ssh_driver ssh_builtin_driver, ssh_program_driver;

/*
 * Sets *out if it is SSH_OPENED.  If sshd allows only one session (MaxSessions), the shell is
 * closed first; so only SSH_TCP can be SSH_REFUSED.  SSH_FAILED: SSH, TIMEOUT, CANCELLED; the
 * session is broken.
 */
enum ssh_opened ssh_channel_open(struct ssh *ssh, enum ssh_kind kind, const char *what,
				 unsigned port, struct ssh_channel **out, struct err *err);

/* As the driver's `read` of stream 1, into channel->errors.  Old errors make room for new ones. */
ssize_t ssh_channel_read_errors(struct ssh_channel *channel, struct err *err);

/* As the driver's `read` of stream 0.  It reads the errors too, or they would block the channel. */
ssize_t ssh_channel_read(struct ssh_channel *channel, void *out, size_t size, struct err *err);

/*
 * Waits a moment for something to read there or from other_fd (-1: none), or for room if `writing`.
 * -1: TIMEOUT, CANCELLED, SSH.
 */
int ssh_channel_wait(struct ssh_channel *channel, bool writing, int other_fd, struct err *err);

/* Ends and frees *channel, unless it is NULL, and sets it to NULL.  That may break the session. */
void ssh_channel_close(struct ssh_channel **channel);

/*
 * Opens a channel that connects from the host to host:port.  NULL: SSH (nobody listens there),
 * CONFIG (the host forbids it), TIMEOUT, CANCELLED.
 */
struct ssh_channel *ssh_connect_onward(struct ssh *ssh, const char *host, unsigned port,
				       struct err *err);
