/*
 * ssh_tunnel: a connection from the host to another address (see ssh_onward.c), behind a local
 * socket that libcurl can use.  One thread serves both: the loop of the HTTP request calls
 * tunnel_step(), which moves bytes between the socket and the channel until both would block.
 */
#include "base/file.h"
#include "base/local_socket.h"
#include "node/ssh/ssh_channel.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>

enum { ROUNDS_MAX = 256 }; /* per step, so that the HTTP request gets its turn */

/* Bytes that have left one side and not yet reached the other. */
struct pipe_buf {
	char data[SSH_CHUNK];
	size_t at, end;
};

struct ssh_tunnel {
	struct ssh *ssh;
	struct ssh_channel *channel;
	struct local_socket listener;   /* where curl connects */
	int local;                      /* the connection to curl; -1 until it connects */
	struct pipe_buf down, up;       /* to curl, to the host */
	bool remote_ended, local_ended; /* that side has sent EOF */
	bool end_passed_on;             /* the host's EOF was passed on to curl */
	struct pollfd remote;           /* what the last step left to wait for at the channel */
};

/* channel -> down.  1: moved, 0: not now, -1: err. */
static int read_channel(struct ssh_tunnel *t, struct err *err)
{
	if (t->remote_ended || t->down.at != t->down.end)
		return 0;
	ssize_t n = ssh_channel_read(t->channel, t->down.data, sizeof(t->down.data), err);
	if (n == -1)
		return ssh_fail(t->ssh, err, "the tunnel");
	t->remote_ended = n == SSH_ENDED;
	if (n <= 0)
		return t->remote_ended;
	t->down.at = 0;
	t->down.end = (size_t)n;
	return 1;
}

/* up -> channel.  As read_channel. */
static int write_channel(struct ssh_tunnel *t, struct err *err)
{
	if (t->remote_ended || t->up.at == t->up.end)
		return 0;
	ssize_t n = t->ssh->driver->write(t->channel, t->up.data + t->up.at, t->up.end - t->up.at);
	if (n < 0)
		return ssh_fail(t->ssh, err, "the tunnel");
	t->up.at += (size_t)n;
	return n > 0;
}

/* down -> curl.  Whether something moved. */
static bool write_local(struct ssh_tunnel *t)
{
	if (t->down.at == t->down.end) {
		if (!t->remote_ended || t->end_passed_on)
			return false;
		shutdown(t->local, SHUT_WR);
		t->end_passed_on = true;
		return true;
	}
	ssize_t n =
		send(t->local, t->down.data + t->down.at, t->down.end - t->down.at, MSG_DONTWAIT);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	if (n < 0) { /* the request has ended, and reads no more */
		t->down.at = t->down.end;
		t->remote_ended = t->end_passed_on = true;
		return true;
	}
	t->down.at += (size_t)n;
	return true;
}

/* curl -> up.  Whether something moved. */
static bool read_local(struct ssh_tunnel *t)
{
	if (t->local_ended || t->up.at != t->up.end)
		return false;
	ssize_t n = recv(t->local, t->up.data, sizeof(t->up.data), MSG_DONTWAIT);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	t->local_ended = n <= 0;
	t->up.at = 0;
	t->up.end = n > 0 ? (size_t)n : 0;
	return true;
}

static int tunnel_step(void *arg, struct err *err)
{
	struct ssh_tunnel *t = arg;
	SSH_CALL(t->ssh, t->ssh->deadline, err);

	if (t->local < 0 && local_socket_accept(&t->listener, &t->local, err))
		return -1;
	if (t->local < 0)
		return 0;
	ssh_flush(t->ssh); /* a failure shows up on the channel */
	for (int round = 0; round < ROUNDS_MAX; round++) {
		int sent = write_channel(t, err);
		int got = sent < 0 ? -1 : read_channel(t, err);
		if (got < 0)
			return -1;
		bool moved = sent || got;
		moved |= write_local(t);
		moved |= read_local(t);
		if (!moved)
			break;
	}
	t->remote =
		t->ssh->driver->events(t->channel, !t->remote_ended && t->down.at == t->down.end,
				       !t->remote_ended && t->up.at != t->up.end);
	return 0;
}

static int tunnel_fds(void *arg, struct pollfd fds[4])
{
	struct ssh_tunnel *t = arg;
	short local_events = 0;
	int count = 0;

	if (t->local < 0) {
		fds[0] = (struct pollfd){ t->listener.fd, POLLIN, 0 };
		return 1;
	}
	if (t->down.at != t->down.end)
		local_events |= POLLOUT;
	if (!t->local_ended && t->up.at == t->up.end)
		local_events |= POLLIN;
	if (t->remote.events)
		fds[count++] = t->remote;
	if (local_events)
		fds[count++] = (struct pollfd){ t->local, local_events, 0 };
	return count;
}

int ssh_tunnel(struct ssh *ssh, const char *host, unsigned port, uint64_t deadline,
	       struct http_carrier *carrier, struct err *err)
{
	struct local_socket listener;
	SSH_CALL(ssh, deadline, err);

	if (ssh->tunnel)
		return err_set(err, ERR_BUG, "a tunnel is already open");
	struct ssh_channel *channel = ssh_connect_onward(ssh, host, port, err);
	if (!channel)
		return -1;
	if (local_socket_open(&listener, err)) {
		ssh_channel_close(&channel);
		return -1;
	}
	struct ssh_tunnel *t = mem_alloc(sizeof(*t));
	*t = (struct ssh_tunnel){ ssh, channel, listener, .local = -1 };
	ssh->tunnel = t;
	*carrier = (struct http_carrier){ &t->listener, t, tunnel_step, tunnel_fds };
	return 0;
}

void ssh_tunnel_close(struct ssh *ssh)
{
	struct ssh_tunnel *t = ssh->tunnel;

	if (!t)
		return;
	SSH_CALL(ssh, deadline_in(5000), NO_ERR);
	ssh->tunnel = NULL;
	local_socket_close(&t->listener);
	file_close(&t->local);
	ssh_channel_close(&t->channel);
	mem_wipe(t, sizeof(*t));
	free(t);
}
