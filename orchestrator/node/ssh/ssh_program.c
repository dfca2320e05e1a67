/*
 * ssh_program: channels by the user's own `ssh`, for what libssh2 lacks: certificates, hardware
 * keys and some algorithms.  One ssh logs in and holds the connection (ControlMaster in
 * ssh_config(5)).  Each channel is the standard input and output of one more ssh that shares it:
 * `ssh HOST COMMAND`, `ssh -s HOST sftp` or `ssh -W`.
 */
#include "base/file.h"
#include "node/ssh/ssh_channel.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

enum { POLL_MS = 10, EXIT_MS = 500, LOG_MAX = 128 * 1024, SSH_ERROR = 255 };

/*
 * If the master fails it, ssh silently logs in by itself.  So it gets no host that exists, and no
 * way to one.  It needs nothing of the user's configuration: the master has applied that.
 */
#define SHARE "exec %s -F /dev/null -S \"$0\" -vT -oProxyCommand=false \"$@\""
#define NO_HOST "--", "shared.invalid"

/* Sets err to the reason why the master exited without a login. */
static int explain_exit(const struct ssh *ssh, const struct ssh_target *target, struct err *err)
{
	static const char *const silence[] = { "Connection timed out", "Operation timed out",
					       "No route to host", "Host is down" };
	scoped(mem) char *connecting =
		mem_printf("ssh: connect to host %s port %u: ", target->host, target->port);

	err_set(err, ERR_SSH, "the ssh program could not log in");
	ssh_add_proxy_error(ssh, err);
	const char *why = strstr(err->text, connecting);
	for (size_t i = 0; why && i < LENGTH(silence); i++)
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

static bool master_ends(struct ssh *ssh, uint64_t ms)
{
	return !child_wait(&ssh->proxy, deadline_in(ms), -1, NO_ERR);
}

int ssh_login_by_program(struct ssh *ssh, const struct ssh_target *target, struct err *err)
{
	char directory[] = "/tmp/etcd-backup-XXXXXX"; /* a socket path is limited to 104 bytes */

	if (!mkdtemp(directory))
		return err_errno(err, ERR_SSH, "%s", directory);
	ssh->directory = mem_strdup(directory);
	ssh->socket = mem_printf("%s/ssh", directory);
	ssh->share = mem_printf(SHARE, target->program);
	const char *const argv[] = { "/bin/sh", "-c", target->master, ssh->socket, NULL };
	ssh->fd = ssh_start_program(argv, &ssh->proxy, &ssh->proxy_errors, err);
	while (!err->code && access(ssh->socket, F_OK)) /* ssh creates it after the login */
		if (master_ends(ssh, POLL_MS))
			explain_exit(ssh, target, err);
		else if (ssh_check_limits(ssh, err))
			err_hint(err, "check with: %s -o BatchMode=yes true", target->ssh_command);
	return err->code ? err_in(err, "%s", target->host) : 0;
}

static int connection_lost(const struct ssh *ssh, struct err *err)
{
	err_set(err, ERR_SSH, "the connection was lost");
	ssh_add_proxy_error(ssh, err);
	return err_because(err, CAUSE_NO_ANSWER);
}

static ssize_t program_read(struct ssh_channel *channel, int stream, void *out, size_t size,
			    struct err *err)
{
	ssize_t n = read(stream ? channel->errors_fd : channel->fd, out, size);

	if (n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR)))
		return n > 0 ? n : 0;
	if (stream)
		return SSH_ENDED;
	/* has only this channel ended, or is the master about to exit? */
	child_wait(&channel->program, deadline_in(EXIT_MS), -1, NO_ERR);
	return master_ends(channel->ssh, channel->program.status == SSH_ERROR ? EXIT_MS : 0)
		       ? connection_lost(channel->ssh, err)
		       : SSH_ENDED;
}

/* Whether the master has logged that since the last call. */
static bool master_logged(const struct ssh *ssh, const char *words)
{
	scoped(buf) struct buf log = BUF_INIT(LOG_MAX);

	file_read(ssh->proxy_errors, &log);
	return strstr(buf_str(&log), words);
}

/* Only ssh's log (-v) tells that a channel is open, and only the master's log why it is not. */
static enum ssh_opened wait_until_open(struct ssh_channel *channel, struct err *err)
{
	struct buf *log = &channel->errors;

	for (;;) {
		struct pollfd fds[] = { { channel->errors_fd, POLLIN, 0 },
					{ channel->ssh->cancel_fd, POLLIN, 0 } };
		if (ssh_poll(channel->ssh, fds, 2, err))
			return SSH_FAILED;
		const bool ended = ssh_channel_read_errors(channel, err) == SSH_ENDED;
		const char *open = strstr(buf_str(log), "master session id: ");
		if (open && strchr(open, '\n')) {
			buf_drop(log, (size_t)(strchr(open, '\n') + 1 - log->data));
			return SSH_OPENED;
		}
		if (strstr(buf_str(log), "refused by peer"))
			return master_logged(channel->ssh, "open failed: connect failed")
				       ? SSH_NOBODY
				       : SSH_REFUSED;
		if (ended && master_ends(channel->ssh, EXIT_MS))
			return connection_lost(channel->ssh, err);
		if (ended) {
			err_set(err, ERR_SSH, "the ssh program has exited");
			return err_add_last_line(err, buf_str(log));
		}
	}
}

static enum ssh_opened program_open(struct ssh_channel *channel, enum ssh_kind kind,
				    const char *what, unsigned port, struct err *err)
{
	const struct ssh *ssh = channel->ssh;
	scoped(mem) char *address = mem_printf("[%s]:%u", what, port);
	const char *const argv[][9] = {
		[SSH_COMMAND] = { "/bin/sh", "-c", ssh->share, ssh->socket, NO_HOST, what },
		[SSH_SUBSYSTEM] = { "/bin/sh", "-c", ssh->share, ssh->socket, "-s", NO_HOST, what },
		[SSH_TCP] = { "/bin/sh", "-c", ssh->share, ssh->socket, "-W", address, NO_HOST },
	};

	if (kind == SSH_TCP)
		master_logged(ssh, ""); /* forget what was before */
	channel->fd = ssh_start_program(argv[kind], &channel->program, &channel->errors_fd, err);
	enum ssh_opened opened = channel->fd < 0 ? SSH_FAILED : wait_until_open(channel, err);
	/* sshd calls one session too many a failed connect, too */
	return opened == SSH_NOBODY && kind != SSH_TCP ? SSH_REFUSED : opened;
}

static ssize_t program_write(struct ssh_channel *channel, const void *data, size_t len)
{
	ssize_t n = send(channel->fd, data, len, MSG_NOSIGNAL);

	return n > 0 ? n : 0;
}

static int program_end_input(struct ssh_channel *channel, struct err *err)
{
	(void)err;
	shutdown(channel->fd, SHUT_WR);
	return 0;
}

static struct pollfd program_events(struct ssh_channel *channel, bool reading, bool writing)
{
	return (struct pollfd){ channel->fd,
				(short)((reading ? POLLIN : 0) | (writing ? POLLOUT : 0)), 0 };
}

static void program_close(struct ssh_channel *channel)
{
	fd_scoped(&channel->fd);
	fd_scoped(&channel->errors_fd);
	child_stop(&channel->program, 0);
}

const struct ssh_driver ssh_program_driver = {
	.open = program_open,
	.read = program_read,
	.write = program_write,
	.end_input = program_end_input,
	.events = program_events,
	.close = program_close,
};
