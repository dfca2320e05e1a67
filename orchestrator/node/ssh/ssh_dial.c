/*
 * ssh_dial: the socket that a session uses: a TCP connection, or one end of a pair whose other end
 * is the standard input and output of a proxy program (ProxyJump, ProxyCommand).
 */
#include "base/child.h"
#include "base/file.h"
#include "node/ssh/ssh_session.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

enum { CONNECT_MS = 10 * 1000, ERRORS_MAX = 64 * 1024, GRACE_MS = 500 };

/*
 * TCP keepalives detect a powered-off node after two minutes, however long the step may take.
 * Behind a jump host only the step's timeout does.
 */
static void set_keepalive(int fd)
{
	static const struct {
		int level, option, value;
	} options[] = { { SOL_SOCKET, SO_KEEPALIVE, 1 },
#ifdef __APPLE__
			{ IPPROTO_TCP, TCP_KEEPALIVE, 60 },
			{ IPPROTO_TCP, TCP_RXT_CONNDROPTIME, 120 },
#else
			{ IPPROTO_TCP, TCP_KEEPIDLE, 60 },
			{ IPPROTO_TCP, TCP_USER_TIMEOUT, 120 * 1000 },
#endif
			{ IPPROTO_TCP, TCP_KEEPINTVL, 15 },
			{ IPPROTO_TCP, TCP_KEEPCNT, 4 } };

	for (size_t i = 0; i < LENGTH(options); i++)
		setsockopt(fd, options[i].level, options[i].option, &options[i].value, sizeof(int));
}

/* Connects to one address: the socket, or -1. */
static int connect_to_address(const struct addrinfo *ai, const struct ssh_target *target,
			      uint64_t deadline, struct err *err)
{
	int fd = file_socket(ai->ai_family);
	struct pollfd fds[] = { { fd, POLLOUT, 0 }, { target->cancel_fd, POLLIN, 0 } };
	int one = 1, n = 1;

	if (fd < 0)
		return err_errno(err, ERR_SSH, "socket");
	int error = connect(fd, ai->ai_addr, ai->ai_addrlen) && errno != EINPROGRESS ? errno : 0;
	socklen_t len = sizeof(error);
	while (!error && (n = poll(fds, 2, ms_until(deadline))) < 0 && errno == EINTR)
		;
	if (n > 0 && fds[1].revents) {
		err_set(err, ERR_CANCELLED, "interrupted");
	} else if (n <= 0) {
		err_set(err, ERR_TIMEOUT, "connect to %s port %u: no answer in time", target->host,
			target->port);
	} else if (error || getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) || error) {
		/* A host that refuses the connection is up. */
		bool silent = error == EHOSTUNREACH || error == EHOSTDOWN || error == ETIMEDOUT;

		errno = error;
		err_errno(err, silent ? ERR_TIMEOUT : ERR_SSH, "connect to %s port %u",
			  target->host, target->port);
	} else {
		setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
		set_keepalive(fd);
		return fd;
	}
	close(fd);
	return err->code == ERR_CANCELLED ? -1 : err_because(err, CAUSE_UNREACHABLE);
}

/* A DNS lookup, shared by the caller and the resolver thread.  The last user frees it. */
struct lookup {
	atomic_int users;
	int done[2]; /* a pipe; readable: there is an answer */
	char *host, port[16];
	struct addrinfo *list;
	int rc;
};

static void lookup_unref(struct lookup *lookup)
{
	if (atomic_fetch_sub(&lookup->users, 1) > 1)
		return;
	if (lookup->list)
		freeaddrinfo(lookup->list);
	close(lookup->done[0]);
	close(lookup->done[1]);
	free(lookup->host);
	free(lookup);
}

static void *resolver_thread(void *arg)
{
	static const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	struct lookup *lookup = arg;

	lookup->rc = getaddrinfo(lookup->host, lookup->port, &hints, &lookup->list);
	(void)!write(lookup->done[1], "x", 1);
	lookup_unref(lookup);
	return NULL;
}

static int wait_for_lookup(const struct ssh *ssh, const struct lookup *lookup, struct err *err)
{
	struct pollfd fds[] = { { lookup->done[0], POLLIN, 0 }, { ssh->cancel_fd, POLLIN, 0 } };
	char done;

	while (poll(fds, 2, ms_until(ssh->deadline)) < 0 && errno == EINTR)
		;
	if (fds[0].revents && read(lookup->done[0], &done, 1) == 1)
		return 0;
	return fds[1].revents ? err_set(err, ERR_CANCELLED, "interrupted")
			      : err_set(err, ERR_TIMEOUT, "no answer in time");
}

/*
 * Resolves the host on a thread that we can abandon: getaddrinfo() cannot be interrupted, and may
 * wait minutes for a dead name server.
 */
static struct addrinfo *resolve_host(const struct ssh *ssh, const struct ssh_target *target,
				     struct err *err)
{
	struct addrinfo *list = NULL;
	int done[2];
	pthread_t thread;

	if (file_pipe(done))
		return err_errno(err, ERR_SSH, "pipe"), NULL;
	struct lookup *lookup = mem_zalloc(sizeof(*lookup));
	lookup->users = 2;
	memcpy(lookup->done, done, sizeof(done));
	lookup->host = mem_strdup(target->host);
	snprintf(lookup->port, sizeof(lookup->port), "%u", target->port);
	if (pthread_create(&thread, NULL, resolver_thread, lookup)) {
		lookup->users = 1;
		lookup_unref(lookup);
		return err_set(err, ERR_SSH, "cannot start a thread"), NULL;
	}
	pthread_detach(thread);
	if (wait_for_lookup(ssh, lookup, err)) {
		err_in(err, "looking up %s", target->host);
	} else if (lookup->rc) {
		err_set(err, ERR_SSH, "looking up %s: %s", target->host, gai_strerror(lookup->rc));
	} else {
		list = lookup->list;
		lookup->list = NULL;
	}
	if (!list && err->code != ERR_CANCELLED) /* that says nothing about the host itself */
		err_because(err, CAUSE_NO_ANSWER);
	lookup_unref(lookup);
	return list;
}

static int connect_by_tcp(const struct ssh *ssh, const struct ssh_target *target, struct err *err)
{
	struct addrinfo *list = resolve_host(ssh, target, err);
	int fd = -1;

	if (!list)
		return -1;
	for (struct addrinfo *ai = list; ai && fd < 0 && err->code != ERR_CANCELLED;
	     ai = ai->ai_next) {
		*err = ERR_INIT;
		/* an unresponsive address must leave time for the next one */
		fd = connect_to_address(ai, target, deadline_sooner(ssh->deadline, CONNECT_MS),
					err);
	}
	freeaddrinfo(list);
	return fd;
}

int ssh_start_program(const char *const *argv, struct child *child, int *errors_fd, struct err *err)
{
	static const char *const no_dialog[] = { "SSH_ASKPASS_REQUIRE=never",
						 "SSH_ASKPASS=/bin/false", NULL };
	scoped(arena) struct arena *arena = arena_new();
	int ends[2], errors[2];

	if (uv_pipe(errors, UV_NONBLOCK_PIPE, UV_NONBLOCK_PIPE))
		return err_errno(err, ERR_BUG, "pipe");
	*errors_fd = errors[0];
	/* programs expect an input and output that block */
	if (uv_socketpair(SOCK_STREAM, 0, ends, UV_NONBLOCK_PIPE, 0)) {
		close(errors[1]);
		return err_errno(err, ERR_BUG, "socketpair");
	}
	struct child_request request = { .argv = argv,
					 .env = child_environment(arena, no_dialog),
					 .no_terminal = true,
					 .input_fd = ends[1],
					 .output_fd = ends[1],
					 .error_fd = errors[1] };
	int failed = child_start(&request, child, err);
	close(ends[1]);
	close(errors[1]);
	if (!failed)
		return ends[0];
	close(ends[0]);
	return -1;
}

int ssh_dial(struct ssh *ssh, const struct ssh_target *target, struct err *err)
{
	ssh->fd = target->proxy
			  ? ssh_start_program(target->proxy, &ssh->proxy, &ssh->proxy_errors, err)
			  : connect_by_tcp(ssh, target, err);
	return ssh->fd < 0 ? -1 : 0;
}

/* Whether ssh says that a login or a host key was refused. */
static bool is_refusal(const char *text, size_t len)
{
	return memmem(text, len, "Permission denied", 17) ||
	       memmem(text, len, "verification failed", 19);
}

/* Drops what ssh prints after its last reason for not connecting, which is then the last line. */
static void cut_after_reason(struct buf *errors)
{
	const char *text = buf_str(errors);
	size_t end = 0;

	for (size_t at = 0, len; at < errors->len; at += len + 1) {
		len = strcspn(text + at, "\n");
		if (strncmp(text + at, "ssh: ", 5) == 0 || strncmp(text + at, "channel ", 8) == 0 ||
		    is_refusal(text + at, len))
			end = at + len;
	}
	if (!end)
		return;
	errors->len = end;
	errors->data[end] = '\0';
}

void ssh_add_proxy_error(const struct ssh *ssh, struct err *err)
{
	scoped(buf) struct buf errors = BUF_INIT(ERRORS_MAX);

	if (ssh->proxy_errors < 0)
		return;
	file_read(ssh->proxy_errors, &errors);
	cut_after_reason(&errors);
	err_add_last_line(err, buf_str(&errors));
	if (is_refusal(buf_str(&errors), errors.len))
		err_because(err, CAUSE_DENIED);
}

void ssh_disconnect(struct ssh *ssh)
{
	file_close(&ssh->fd);
	child_stop(&ssh->proxy, GRACE_MS);
	file_close(&ssh->proxy_errors);
	if (ssh->directory)
		file_remove_tree(ssh->directory);
	free(ssh->directory);
	free(ssh->socket);
	free(ssh->share);
}

int ssh_knock(const struct ssh_target *target, uint64_t deadline, struct err *err)
{
	const struct ssh limits = { .deadline = deadline, .cancel_fd = target->cancel_fd };
	scoped(fd) int fd = connect_by_tcp(&limits, target, err);

	return fd < 0 ? -1 : 0;
}
