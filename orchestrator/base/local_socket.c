#include "base/local_socket.h"

#include "base/file.h"
#include "base/mem.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

/* Returns a socket bound to a free port, or -1. */
static int open_on_loopback(struct sockaddr_in *address)
{
	int fd = file_socket(AF_INET);
	socklen_t len = sizeof(*address);

	*address = (struct sockaddr_in){ .sin_family = AF_INET,
					 .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	if (!bind(fd, (struct sockaddr *)address, len) &&
	    !getsockname(fd, (struct sockaddr *)address, &len))
		return fd;
	fd_scoped(&fd);
	return -1;
}

int local_socket_open(struct local_socket *listening, struct err *err)
{
	listening->fd = open_on_loopback(&listening->address);
	if (!listen(listening->fd, 4))
		return 0;
	err_errno(err, ERR_SSH, "cannot listen on 127.0.0.1");
	local_socket_close(listening);
	return -1;
}

int local_socket_client(struct local_socket *listening)
{
	return open_on_loopback(&listening->client);
}

int local_socket_accept(struct local_socket *listening, int *fd, struct err *err)
{
	const struct sockaddr_in *client = &listening->client;
	struct sockaddr_in peer;
	socklen_t len = sizeof(peer);
	int accepted = file_nonblocking(accept(listening->fd, (struct sockaddr *)&peer, &len));
	int on = 1;

	if (accepted < 0)
		return errno == EAGAIN || errno == EINTR || errno == ECONNABORTED
			       ? 0
			       : err_errno(err, ERR_SSH, "cannot accept a connection on 127.0.0.1");
	if (peer.sin_port != client->sin_port || peer.sin_addr.s_addr != client->sin_addr.s_addr) {
		close(accepted); /* somebody else on the local machine */
		return 0;
	}
	setsockopt(accepted, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	local_socket_close(listening);
	*fd = accepted;
	return 0;
}

void local_socket_close(struct local_socket *listening)
{
	file_close(&listening->fd);
}
