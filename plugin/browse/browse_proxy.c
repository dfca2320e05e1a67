/* kubectl opens a new connection for each command, and SSH logins are slow: sessions are reused. */
#include "plugin/browse/browse.h"

#include "base/file.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

enum { CONNECTIONS_MAX = 16, BUFFER_SIZE = 64 * 1024, OPEN_MS = 20 * 1000, BACKLOG = 64 };

/* Bytes that were read from one side and not yet written to the other. */
struct buffer {
	char data[BUFFER_SIZE];
	size_t start, end;
};

/* client <-> tunnel_fd <-> tunnel (of the SSH session) <-> the node's port */
struct connection {
	struct node node;
	int client, tunnel_fd; /* -1: not in use; the session may still be open */
	struct http_carrier tunnel;
	struct buffer to_node, to_client;
};

struct browse_proxy {
	int listen_fd;
	unsigned port, node_port;
	const char *name, *address;
	struct ssh_settings settings;
	struct connection *connections[CONNECTIONS_MAX]; /* NULL: never used */
};

static bool connection_in_use(const struct connection *c)
{
	return c && c->client >= 0;
}

static void connection_end(struct connection *c)
{
	file_close(&c->client);
	file_close(&c->tunnel_fd);
	node_tunnel_close(&c->node);
	mem_wipe(&c->to_node, sizeof(c->to_node));
	mem_wipe(&c->to_client, sizeof(c->to_client));
}

struct browse_proxy *browse_proxy_open(const char *name, const char *address,
				       const struct ssh_settings *settings, unsigned port,
				       struct err *err)
{
	struct browse_proxy *proxy = mem_zalloc(sizeof(*proxy));
	struct sockaddr_in in = { .sin_family = AF_INET,
				  .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(in);

	*proxy = (struct browse_proxy){
		.listen_fd = file_socket(AF_INET),
		.node_port = port,
		.name = name,
		.address = address,
		.settings = *settings,
	};
	if (proxy->listen_fd < 0 || bind(proxy->listen_fd, (struct sockaddr *)&in, sizeof(in)) ||
	    listen(proxy->listen_fd, BACKLOG) ||
	    getsockname(proxy->listen_fd, (struct sockaddr *)&in, &len)) {
		err_errno(err, ERR_BUG, "cannot listen on 127.0.0.1");
		browse_proxy_close(proxy);
		return NULL;
	}
	proxy->port = ntohs(in.sin_port);
	if (node_ssh_is_local(address, settings)) { /* Clients reach the server by themselves. */
		file_close(&proxy->listen_fd);
		proxy->port = port;
	}
	return proxy;
}

unsigned browse_proxy_port(const struct browse_proxy *proxy)
{
	return proxy->port;
}

/* Prefers an idle connection, whose SSH session may still be open.  NULL: all are in use. */
static struct connection *find_free_connection(struct browse_proxy *proxy)
{
	for (size_t i = 0; i < CONNECTIONS_MAX; i++) {
		struct connection *c = proxy->connections[i];
		if (!c) { /* the slots fill in order, so no idle one follows */
			c = proxy->connections[i] = mem_zalloc(sizeof(*c));
			c->client = c->tunnel_fd = -1;
			node_ssh_init(&c->node, proxy->name, proxy->address, &proxy->settings);
		}
		if (!connection_in_use(c))
			return c;
	}
	return NULL;
}

static int open_tunnel(const struct browse_proxy *proxy, struct connection *c, struct err *err)
{
	/* the node may have closed an idle session: retry once, which logs in again */
	for (bool again = false;; again = true) {
		if (!node_tunnel(&c->node, "127.0.0.1", proxy->node_port, deadline_in(OPEN_MS),
				 &c->tunnel, err))
			return 0;
		if (again || err->code != ERR_SSH)
			return -1;
		*err = ERR_INIT;
	}
}

static int connect_tunnel(const struct http_carrier *tunnel)
{
	const struct sockaddr_in *to = &tunnel->local->address;
	int fd = local_socket_client(tunnel->local);

	if (fd >= 0 && connect(fd, (const struct sockaddr *)to, sizeof(*to)) &&
	    errno != EINPROGRESS)
		file_close(&fd);
	return fd;
}

static void accept_client(struct browse_proxy *proxy, int client)
{
	struct connection *c = find_free_connection(proxy);
	struct err err = ERR_INIT;
	int on = 1;

	if (!c) {
		close(client);
		return;
	}
	setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	if (open_tunnel(proxy, c, &err)) {
		print_warning("%s: %s", proxy->name, err.text);
		node_close(&c->node);
		close(client);
		return;
	}
	c->client = client;
	c->tunnel_fd = connect_tunnel(&c->tunnel);
	if (c->tunnel_fd < 0)
		connection_end(c);
}

/* Copies without waiting; sets *copied if there was anything.  False: a side closed, or failed. */
static bool copy_bytes(int from, int to, struct buffer *b, bool *copied)
{
	if (b->start == b->end) {
		ssize_t n = recv(from, b->data, sizeof(b->data), MSG_DONTWAIT);
		if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
			return false;
		b->start = 0;
		b->end = n > 0 ? (size_t)n : 0;
		*copied |= n > 0;
	}
	if (b->start != b->end) {
		ssize_t n = send(to, b->data + b->start, b->end - b->start, MSG_DONTWAIT);
		if (n < 0 && errno != EAGAIN && errno != EINTR)
			return false;
		b->start += n > 0 ? (size_t)n : 0;
		*copied |= n > 0;
	}
	return true;
}

static void forward_connection(const struct browse_proxy *proxy, struct connection *c)
{
	struct err err = ERR_INIT;
	bool copied;

	do {
		copied = false;
		const int failed = c->tunnel.step(c->tunnel.arg, &err);
		if (failed)
			print_warning("%s: %s", proxy->name, err.text);
		if (failed || !copy_bytes(c->tunnel_fd, c->client, &c->to_client, &copied) ||
		    !copy_bytes(c->client, c->tunnel_fd, &c->to_node, &copied)) {
			connection_end(c);
			return;
		}
	} while (copied);
}

void browse_proxy_step(struct browse_proxy *proxy)
{
	int client;

	while ((client = file_nonblocking(accept(proxy->listen_fd, NULL, NULL))) >= 0)
		accept_client(proxy, client);
	for (size_t i = 0; i < CONNECTIONS_MAX; i++)
		if (connection_in_use(proxy->connections[i]))
			forward_connection(proxy, proxy->connections[i]);
}

/* A side is read only when all that it sent before was passed on. */
static struct pollfd poll_side(int fd, const struct buffer *from_it, const struct buffer *to_it)
{
	bool can_read = from_it->start == from_it->end, must_write = to_it->start != to_it->end;

	return (struct pollfd){ fd, (short)((can_read ? POLLIN : 0) | (must_write ? POLLOUT : 0)),
				0 };
}

size_t browse_proxy_fds(const struct browse_proxy *proxy, struct pollfd fds[BROWSE_PROXY_FDS])
{
	size_t count = 0;

	fds[count++] = (struct pollfd){ proxy->listen_fd, POLLIN, 0 };
	for (size_t i = 0; i < CONNECTIONS_MAX; i++) {
		const struct connection *c = proxy->connections[i];
		struct pollfd of_tunnel[4];
		if (!connection_in_use(c))
			continue;
		size_t n = (size_t)c->tunnel.fds(c->tunnel.arg, of_tunnel);
		memcpy(fds + count, of_tunnel, n * sizeof(of_tunnel[0]));
		count += n;
		fds[count++] = poll_side(c->client, &c->to_node, &c->to_client);
		fds[count++] = poll_side(c->tunnel_fd, &c->to_client, &c->to_node);
	}
	return count;
}

void browse_proxy_close(struct browse_proxy *proxy)
{
	if (!proxy)
		return;
	for (size_t i = 0; i < CONNECTIONS_MAX; i++) {
		struct connection *c = proxy->connections[i];
		if (connection_in_use(c))
			connection_end(c);
		if (c)
			node_ssh_release(&c->node);
		free(c);
	}
	file_close(&proxy->listen_fd);
	free(proxy);
}
