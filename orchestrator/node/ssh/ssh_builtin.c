/* ssh_builtin: channels by libssh2. */
#include "node/ssh/ssh_channel.h"

enum {
	WINDOW = 2 * 1024 * 1024, /* bytes that sshd may send before we have read them */
	PACKET = 32 * 1024,
};

static enum ssh_opened builtin_open(struct ssh_channel *channel, enum ssh_kind kind,
				    const char *what, unsigned port, struct err *err)
{
	struct ssh *ssh = channel->ssh;
	const char *request = kind == SSH_SUBSYSTEM ? "subsystem" : "exec";
	char *message = NULL;
	long rc;

	if (kind == SSH_TCP)
		SSH(ssh, err, rc,
		    ssh_rc(ssh, channel->builtin = libssh2_channel_direct_tcpip_ex(
					ssh->session, what, (int)port, "127.0.0.1", 22)));
	else
		SSH(ssh, err, rc,
		    ssh_rc(ssh, channel->builtin = libssh2_channel_open_ex(
					ssh->session, "session", 7, WINDOW, PACKET, NULL, 0)));
	if (rc == LIBSSH2_ERROR_CHANNEL_FAILURE) {
		libssh2_session_last_error(ssh->session, &message, NULL, 0);
		return kind != SSH_TCP || strstr(message, "prohibited") ? SSH_REFUSED : SSH_NOBODY;
	}
	if (channel->builtin && kind != SSH_TCP)
		SSH(ssh, err, rc,
		    libssh2_channel_process_startup(channel->builtin, request,
						    (unsigned)strlen(request), what,
						    (unsigned)strlen(what)));
	if (rc == LIBSSH2_ERROR_CHANNEL_REQUEST_DENIED && kind == SSH_SUBSYSTEM)
		return SSH_NOBODY;
	return rc || !channel->builtin ? SSH_FAILED : SSH_OPENED;
}

/* libssh2 answers 0 at the end of a channel, but also when nothing can be read now. */
static ssize_t builtin_read(struct ssh_channel *channel, int stream, void *out, size_t size,
			    struct err *err)
{
	ssize_t n = libssh2_channel_read_ex(channel->builtin, stream, out, size);

	(void)err;
	if (n && n != LIBSSH2_ERROR_EAGAIN)
		return n > 0 ? n : -1;
	return libssh2_channel_eof(channel->builtin) ? SSH_ENDED : 0;
}

static ssize_t builtin_write(struct ssh_channel *channel, const void *data, size_t len)
{
	if (channel->ssh->unsent.len > SSH_BACKLOG_LIMIT)
		return 0;
	ssize_t n = libssh2_channel_write_ex(channel->builtin, 0, data, len);
	return n >= 0                                                               ? n
	       : n == LIBSSH2_ERROR_EAGAIN || libssh2_channel_eof(channel->builtin) ? 0
										    : -1;
}

static int builtin_end_input(struct ssh_channel *channel, struct err *err)
{
	long rc;

	SSH(channel->ssh, err, rc, libssh2_channel_send_eof(channel->builtin));
	return err->code ? -1 : 0;
}

/* A writer waits for input, too: for sshd to widen the window.  Any call may have buffered data. */
static struct pollfd builtin_events(struct ssh_channel *channel, bool reading, bool writing)
{
	bool buffered = libssh2_poll_channel_read(channel->builtin, 1) > 0 ||
			libssh2_channel_eof(channel->builtin);

	return (struct pollfd){ channel->ssh->fd,
				(short)((reading || writing ? POLLIN : 0) |
					(channel->ssh->unsent.len ? POLLOUT : 0)),
				reading && buffered ? POLLIN : 0 };
}

/* On a broken session it does nothing: ssh_close() frees libssh2's channel then. */
static void builtin_close(struct ssh_channel *channel)
{
	struct err err = ERR_INIT;
	long rc;

	if (!channel->builtin || channel->ssh->broken)
		return;
	SSH(channel->ssh, &err, rc, libssh2_channel_free(channel->builtin));
	channel->ssh->broken = rc != 0;
}

const struct ssh_driver ssh_builtin_driver = {
	.open = builtin_open,
	.read = builtin_read,
	.write = builtin_write,
	.end_input = builtin_end_input,
	.events = builtin_events,
	.close = builtin_close,
};
