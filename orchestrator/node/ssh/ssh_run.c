/*
 * ssh_run: runs one command, with input, on its own channel.  Commands without input run in the
 * root shell, which is cheaper: see ssh_shell.c.
 */
#include "base/mem.h"
#include "node/node.h"
#include "node/quote.h"
#include "node/ssh/ssh_session.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
	COMMAND_MAX = 512 * 1024,
	INPUT_MS = 250,
	/* exit status 0 is sent as this; see wrap_command() */
	SUCCESS = 77,
};

/* The state of sending a command's standard input. */
struct feed {
	const struct node_input *input;
	char chunk[SSH_CHUNK];
	size_t len, sent; /* of the chunk */
	uint64_t total;   /* bytes read from the input so far */
	bool at_end;      /* an input of unknown length reached EOF */
	bool closed;      /* EOF was sent, or the command stopped reading */
};

static int feed_read(struct feed *feed, struct err *err)
{
	const struct node_input *input = feed->input;
	uint64_t left = input->len - feed->total;
	size_t len = left < sizeof(feed->chunk) ? (size_t)left : sizeof(feed->chunk);

	if (input->fd < 0) {
		if (input->data)
			memcpy(feed->chunk, (const char *)input->data + feed->total, len);
	} else {
		ssize_t n = read(input->fd, feed->chunk, len);
		if (n < 0)
			return err_errno(err, ERR_FILE, "cannot read the data to upload");
		feed->at_end = n == 0 && input->len == UINT64_MAX;
		if (n == 0 && !feed->at_end)
			return err_set(err, ERR_FILE, "the data to upload ended early");
		len = (size_t)n;
	}
	feed->len = len;
	feed->sent = 0;
	feed->total += len;
	return 0;
}

static bool feed_is_done(const struct feed *feed)
{
	return feed->sent == feed->len && (feed->at_end || feed->total == feed->input->len);
}

/* Waits for input, but returns early when the socket needs attention or the user cancels. */
static bool input_is_ready(const struct ssh *ssh, const struct node_input *input)
{
	struct pollfd fds[] = { { input->fd, POLLIN, 0 },
				{ ssh->fd, ssh_events(ssh), 0 },
				{ ssh->cancel_fd, POLLIN, 0 } };

	return input->fd < 0 || (poll(fds, 3, INPUT_MS) > 0 && fds[0].revents);
}

/* Sends the next chunk.  1: progress, or we waited for input; 0: would block; -1: err. */
static int feed_send(struct ssh *ssh, LIBSSH2_CHANNEL *channel, struct feed *feed, struct err *err)
{
	if (ssh->unsent.len > SSH_BACKLOG_LIMIT)
		return 0;
	if (feed->sent == feed->len && !feed_is_done(feed)) {
		if (!input_is_ready(ssh, feed->input)) {
			feed->closed = libssh2_channel_eof(channel); /* the command has ended */
			return 1;
		}
		if (feed_read(feed, err))
			return -1;
	}
	if (feed_is_done(feed)) {
		long rc;
		SSH(ssh, err, rc, libssh2_channel_send_eof(channel));
		if (err->code)
			return -1;
		feed->closed = true;
		return 1;
	}
	ssize_t n = libssh2_channel_write_ex(channel, 0, feed->chunk + feed->sent,
					     feed->len - feed->sent);
	if (n == LIBSSH2_ERROR_EAGAIN || n == 0)
		return 0;
	if (n < 0) { /* the command has ended; its exit status and errors tell why */
		feed->closed = true;
		return 1;
	}
	feed->sent += (size_t)n;
	return 1;
}

int ssh_keep_output(struct buf *to, bool cut, const char *data, size_t len, struct err *err)
{
	size_t room = to ? to->max - to->len : 0;

	if (!to || !len)
		return 0;
	if (cut && len > room)
		len = room;
	return buf_add(to, data, len) ? err_set(err, ERR_REMOTE,
						"the command printed more than %zu bytes", to->max)
				      : 0;
}

/* Reads from an output, stream 0 or 1.  1: got some, 0: nothing now, -1: err. */
static int read_output(struct ssh *ssh, LIBSSH2_CHANNEL *channel, int stream, struct buf *out,
		       struct err *err)
{
	char chunk[16 * 1024];
	ssize_t n = libssh2_channel_read_ex(channel, stream, chunk, sizeof(chunk));

	if (n == LIBSSH2_ERROR_EAGAIN || n == 0)
		return 0;
	if (n < 0)
		return ssh_fail(ssh, err, "reading the command's output");
	/* stderr may be truncated: its beginning has the reason */
	int failed = ssh_keep_output(out, stream != 0, chunk, (size_t)n, err);
	mem_wipe(chunk, (size_t)n); /* the output may be a private key */
	return failed ? -1 : 1;
}

/* Sends the input and reads both outputs until the command closes them. */
static int exchange_bytes(struct ssh *ssh, LIBSSH2_CHANNEL *channel, struct feed *feed,
			  struct buf *out, struct buf *errs, struct err *err)
{
	for (;;) {
		bool moved = false;
		if (!feed->closed) {
			int n = feed_send(ssh, channel, feed, err);
			if (n < 0)
				return -1;
			moved = n > 0;
		}
		for (int stream = 0; stream < 2; stream++) {
			int n = read_output(ssh, channel, stream, stream ? errs : out, err);
			if (n < 0)
				return -1;
			moved |= n > 0;
		}
		if (!moved && libssh2_channel_eof(channel))
			return 0;
		/* reading one stream may have buffered the other's last bytes */
		moved |= libssh2_poll_channel_read(channel, 0) > 0 ||
			 libssh2_poll_channel_read(channel, 1) > 0;
		if (ssh_next_round(ssh, moved, err))
			return -1;
	}
}

/*
 * libssh2 also reports exit status 0 for a channel that closed without one.  So the command line
 * maps 0 to SUCCESS, and SUCCESS to another value.  It uses `sh -c` because the user's shell may
 * not be a POSIX shell.
 */
static int wrap_command(const char *command, struct buf *out, struct err *err)
{
	scoped(buf) struct buf script = BUF_INIT(COMMAND_MAX);

	if (buf_addf(&script, "%s; s=$?; case $s in 0) s=%d;; %d) s=%d;; esac; exit $s", command,
		     SUCCESS, SUCCESS, SUCCESS - 1) ||
	    buf_adds(out, "sh -c ") || quote_word(buf_str(&script), out))
		return err_set(err, ERR_BUG, "the command is too long");
	return 0;
}

int ssh_no_exit_status(struct ssh *ssh, struct err *err)
{
	ssh->broken = true;
	err_set(err, ERR_SSH, "the connection ended before the command's exit status arrived");
	return err_hint(err, "sshd closed the channel early, or ran something else: look for "
			     "ForceCommand in its sshd_config and command= in "
			     "authorized_keys");
}

static int read_exit_status(struct ssh *ssh, LIBSSH2_CHANNEL *channel, int *status, struct err *err)
{
	char *signal_name = NULL;
	int code = libssh2_channel_get_exit_status(channel);

	libssh2_channel_get_exit_signal(channel, &signal_name, NULL, NULL, NULL, NULL, NULL);
	if (signal_name) {
		libssh2_free(ssh->session, signal_name);
		code = 128 + 15;
	}
	if (code == 0)
		return ssh_no_exit_status(ssh, err);
	*status = code == SUCCESS ? 0 : code;
	return 0;
}

static int run_on_channel(struct ssh *ssh, LIBSSH2_CHANNEL *channel, const char *command,
			  const struct node_input *input, struct buf *out, struct buf *errs,
			  int *status, struct err *err)
{
	static const struct node_input nothing = { .fd = -1 };
	long rc;

	SSH(ssh, err, rc,
	    libssh2_channel_process_startup(channel, "exec", 4, command,
					    (unsigned)strlen(command)));
	if (err->code || rc)
		return ssh_fail(ssh, err, "starting a command");

	struct feed *feed = mem_zalloc(sizeof(*feed));
	feed->input = input ? input : &nothing;
	int failed = exchange_bytes(ssh, channel, feed, out, errs, err);
	mem_wipe(feed, sizeof(*feed));
	free(feed);
	if (failed) {
		ssh->broken = true;
		return -1;
	}
	SSH(ssh, err, rc, libssh2_channel_close(channel));
	if (err->code || rc)
		return ssh_fail(ssh, err, "ending a command");
	SSH(ssh, err, rc, libssh2_channel_wait_closed(channel));
	if (err->code || rc)
		return ssh_fail(ssh, err, "ending a command");
	return read_exit_status(ssh, channel, status, err);
}

int ssh_run(struct ssh *ssh, const char *command, const struct node_input *input, uint64_t deadline,
	    struct buf *out, struct buf *errs, int *status, struct err *err)
{
	scoped(buf) struct buf line = BUF_INIT(COMMAND_MAX);
	SSH_CALL(ssh, deadline, err);

	if (wrap_command(command, &line, err))
		return -1;
	LIBSSH2_CHANNEL *channel = ssh_open_channel(ssh, err);
	if (!channel)
		return -1;
	int failed = run_on_channel(ssh, channel, buf_str(&line), input, out, errs, status, err);
	ssh_free_channel(ssh, channel);
	return failed;
}
