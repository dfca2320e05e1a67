/*
 * local_socket: a loopback port that accepts one connection, and only from this process. libcurl
 * connects to it to reach a tunnel. Connections from any other source port are rejected.
 */
#pragma once

#include "base/err.h"

#include <netinet/in.h>

struct local_socket {
	int fd; /* listening; -1: closed */
	struct sockaddr_in address, client;
};

int local_socket_open(struct local_socket *listening, struct err *err);

/* Creates the one non-blocking socket that may connect to listening->address. -1 with errno. */
int local_socket_client(struct local_socket *listening);

/*
 * Accepts our client, if it is waiting: sets *fd (non-blocking; the caller closes it) and stops
 * listening. Otherwise returns 0 with *fd unchanged. -1: SSH.
 */
int local_socket_accept(struct local_socket *listening, int *fd, struct err *err);

void local_socket_close(struct local_socket *listening);
