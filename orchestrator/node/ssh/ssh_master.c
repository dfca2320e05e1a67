/*
 * ssh_master: a session opened by the user's own `ssh`, for what libssh2 lacks: certificates,
 * hardware keys and some algorithms.  ssh runs as a control master, one process per host.
 *
 * In proxy mode (OpenSSH's PROTOCOL.mux, section 9; since 7.4) ssh relays packets of the SSH
 * connection protocol without encryption or padding.  libssh2 does not encrypt until its handshake
 * completes.  So we never complete one, and the rest of the session code works unchanged.
 */
#include "base/file.h"
#include "base/mem.h"
#include "node/ssh/ssh_session.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { POLL_MS = 20, MESSAGE_MAX = 1024 };
enum { HELLO = 1, VERSION = 4, PROXY = 0x1000000f }; /* PROTOCOL.mux */
#define PROXY_GRANTED 0x8000000fu

/* Sets err to the reason why ssh exited.  There is no hint if ssh could not connect. */
static int explain_exit(const struct ssh *ssh, const struct ssh_target *target, struct err *err)
{
	static const char *const silence[] = { "Connection timed out", "No route to host",
					       "Host is down" };
	scoped(mem) char *connecting =
		mem_printf("ssh: connect to host %s port %u: ", target->host, target->port);

	err_set(err, ERR_SSH, "the ssh program could not log in");
	ssh_add_proxy_error(ssh, err);
	const char *why = strstr(err->text, connecting);
	for (size_t i = 0; why && i < sizeof(silence) / sizeof(silence[0]); i++)
		if (strstr(why, silence[i]))
			err->code = ERR_TIMEOUT;
	if (why)
		return err_because(err, CAUSE_UNREACHABLE);
	if (strstr(err->text, ": Connection reset by ") ||
	    strstr(err->text, ": Connection closed by "))
		return err_hint(err, SSH_HINT_BLOCKED);
	if (strstr(err->text, "Host key verification failed"))
		err->code = ERR_HOSTKEY;
	return err_hint(err, "check with: %s -o BatchMode=yes true", target->ssh_command);
}

/* Waits up to POLL_MS.  -1: ssh has exited, the deadline has passed, or the user cancelled. */
static int wait_for_program(struct ssh *ssh, const struct ssh_target *target, struct err *err)
{
	struct pollfd fds[] = { { ssh->fd, POLLIN, 0 }, { ssh->cancel_fd, POLLIN, 0 } };

	if (child_ended(&ssh->proxy))
		return explain_exit(ssh, target, err);
	poll(fds, 2, POLL_MS);
	if (!ssh_check_limits(ssh, err))
		return 0;
	return err_hint(err, "check with: %s -o BatchMode=yes true", target->ssh_command);
}

/* ssh creates its control socket only after it has logged in. */
static int connect_to_program(struct ssh *ssh, const struct ssh_target *target, const char *path,
			      struct err *err)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };

	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	for (;;) {
		int fd = file_socket(AF_UNIX);
		if (fd < 0)
			return err_errno(err, ERR_BUG, "socket");
		if (!connect(fd, (struct sockaddr *)&address, sizeof(address)))
			return ssh->fd = fd, 0;
		close(fd);
		if (wait_for_program(ssh, target, err))
			return -1;
	}
}

static int receive_all(struct ssh *ssh, const struct ssh_target *target, void *out, size_t len,
		       struct err *err)
{
	for (size_t got = 0; got < len;) {
		ssize_t n = recv(ssh->fd, (char *)out + got, len - got, 0);
		if (n == 0)
			return err_set(err, ERR_SSH, "the ssh program is older than OpenSSH 7.4");
		if (n < 0 && wait_for_program(ssh, target, err))
			return -1;
		got += n > 0 ? (size_t)n : 0;
	}
	return 0;
}

/* ssh sends its hello and a reply to our request; each starts with a length and a type. */
static int enter_proxy_mode(struct ssh *ssh, const struct ssh_target *target, struct err *err)
{
	const uint32_t ours[] = { htonl(8), htonl(HELLO), htonl(VERSION),
				  htonl(8), htonl(PROXY), htonl(0) };
	uint32_t len, theirs[MESSAGE_MAX / 4] = { 0 };

	if (send(ssh->fd, ours, sizeof(ours), 0) != sizeof(ours))
		return err_errno(err, ERR_SSH, "the ssh program");
	for (int i = 0; i < 2; i++) {
		if (receive_all(ssh, target, &len, sizeof(len), err))
			return -1;
		if (ntohl(len) > sizeof(theirs))
			return err_set(err, ERR_SSH, "invalid response from the ssh program");
		if (receive_all(ssh, target, theirs, ntohl(len), err))
			return -1;
	}
	return ntohl(theirs[0]) == PROXY_GRANTED
		       ? 0
		       : err_set(err, ERR_SSH, "the ssh program is older than OpenSSH 7.4");
}

/* libssh2's send callback.  A packet starts with its length, then the length of its padding. */
static ssize_t send_without_padding(libssh2_socket_t fd, const void *data, size_t len, int flags,
				    void **arg)
{
	uint8_t *head = (uint8_t *)(uintptr_t)data; /* libssh2's own buffer, so it is writable */
	const size_t padding = head[4];
	const uint32_t rest = htonl((uint32_t)(len - 4 - padding));

	(void)fd, (void)flags;
	memcpy(head, &rest, sizeof(rest));
	head[4] = 0;
	ssize_t n = ssh_send(*arg, data, len - padding);
	return n < 0 ? n : (ssize_t)len;
}

/* ssh answers sshd's keepalives only while no channel is open; otherwise it is up to us. */
void ssh_master_keep_alive(struct ssh *ssh)
{
	static const char ignore[] = { 0, 0, 0, 6, 0, 2, 0, 0, 0, 0 }; /* SSH_MSG_IGNORE of "" */

	ssh_send(ssh, ignore, sizeof(ignore));
}

/*
 * libssh2 learns its socket only from a handshake, and offers SFTP only after a login.  So we start
 * a handshake on a socket pair, abandon it, and fake the server's reply to a login without a key.
 * Then the socket to ssh replaces the pair.
 */
static int begin_session(struct ssh *ssh, struct err *err)
{
	static const char success[] = { 0, 0, 0, 2, 0, 52 }; /* SSH_MSG_USERAUTH_SUCCESS */
	const int program = ssh->fd;
	int ends[2];
	long rc;

	if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends))
		return err_errno(err, ERR_BUG, "socketpair");
	ssh->fd = file_nonblocking(ends[0]);
	ssh_start_session(ssh);
	libssh2_session_handshake(ssh->session, ssh->fd);
	libssh2_session_callback_set(ssh->session, LIBSSH2_CALLBACK_SEND,
				     __extension__(void *) send_without_padding);
	(void)!send(ends[1], success, sizeof(success), 0);
	SSH(ssh, err, rc, ssh_rc(ssh, libssh2_userauth_list(ssh->session, "", 0)));
	dup2(program, ssh->fd);
	file_nonblocking(ssh->fd);
	close(program);
	close(ends[1]);
	return err->code || rc ? ssh_fail(ssh, err, "the ssh program") : 0;
}

static int log_in(struct ssh *ssh, const struct ssh_target *target, const char *socket_path,
		  struct err *err)
{
	const char *const argv[] = { "/bin/sh", "-c", target->master, socket_path, NULL };
	int input = ssh_start_program(ssh, argv, err);

	if (input < 0)
		return -1;
	close(input);
	if (connect_to_program(ssh, target, socket_path, err))
		return -1;
	return enter_proxy_mode(ssh, target, err);
}

int ssh_login_by_command(struct ssh *ssh, const struct ssh_target *target, struct err *err)
{
	char folder[] = "/tmp/etcd-backup-XXXXXX"; /* a socket path is limited to 104 bytes */

	if (!mkdtemp(folder))
		return err_errno(err, ERR_SSH, "%s", folder);
	scoped(mem) char *socket_path = mem_printf("%s/ssh", folder);
	int failed = log_in(ssh, target, socket_path, err);
	if (failed)
		child_stop(&ssh->proxy, POLL_MS);
	unlink(socket_path); /* no other process may connect */
	rmdir(folder);
	return failed ? err_in(err, "%s", target->host) : begin_session(ssh, err);
}
