/*
 * Opens, keeps alive and closes a session; ssh_session.h explains how libssh2 is called.
 * ssh_shell.c, ssh_tunnel.c and ssh_sftp.c use the session, through ssh_channel.h.
 */
#include "node/ssh/ssh.h"

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "node/ssh/ssh_channel.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

enum {
	READS = 64, /* libssh2 must return to us after this many reads */
	/* sshd may close a session that is idle for a few seconds (ClientAliveInterval) */
	ALIVE_MS = 1000,
	ALIVE_S = 2,
	POLL_MS = 250, /* retry this often: libssh2 may have buffered what we wait for */
	UNSENT_MAX = 64 * 1024 * 1024, /* never reached: see SSH_BACKLOG_LIMIT */
};

void ssh_init(void)
{
	libssh2_init(0);
}

/*
 * This thread keeps an idle session open while we wait for the user, another node or a slow store.
 */
static void *keep_alive(void *arg)
{
	struct ssh *ssh = arg;
	struct pollfd closing = { ssh->stop_pipe[0], POLLIN, 0 };
	sigset_t all;

	sigfillset(&all); /* other threads handle signals */
	pthread_sigmask(SIG_BLOCK, &all, NULL);
	while (poll(&closing, 1, ALIVE_MS) <= 0) {
		int next;
		pthread_mutex_lock(&ssh->in_use);
		if (!ssh->broken && !ssh_flush(ssh) && !ssh->unsent.len)
			libssh2_keepalive_send(ssh->session, &next);
		pthread_mutex_unlock(&ssh->in_use);
	}
	return NULL;
}

static void start_keepalive(struct ssh *ssh)
{
	libssh2_keepalive_config(ssh->session, 0, ALIVE_S);
	if (file_pipe(ssh->stop_pipe) ||
	    !pthread_create(&ssh->keepalive_thread, NULL, keep_alive, ssh))
		return;
	file_close(&ssh->stop_pipe[0]); /* not fatal: most sshds need no keepalives */
	file_close(&ssh->stop_pipe[1]);
}

/* One login attempt.  On failure *unsupported names the feature libssh2 lacks, or is NULL. */
static struct ssh *try_to_open(const struct ssh_target *target, bool by_command, uint64_t deadline,
			       const char **unsupported, struct err *err)
{
	struct ssh *ssh = mem_zalloc(sizeof(*ssh));

	ssh->fd = ssh->proxy_errors = ssh->stop_pipe[0] = -1;
	ssh->unsent = (struct buf)BUF_SECRET(UNSENT_MAX);
	uv_mutex_init_recursive(&ssh->in_use);
	ssh->cancel_fd = target->cancel_fd;
	ssh->deadline = deadline;
	ssh->driver = by_command ? &ssh_program_driver : &ssh_builtin_driver;
	*err = ERR_INIT;
	int failed = by_command ? ssh_login_by_program(ssh, target, err)
				: ssh_dial(ssh, target, err) || ssh_handshake(ssh, target, err) ||
					  ssh_login(ssh, target, err);
	if (!failed) {
		if (!by_command)
			start_keepalive(ssh);
		return ssh;
	}
	*unsupported =
		err->code == ERR_TIMEOUT || err->code == ERR_CANCELLED ? NULL : ssh->unsupported;
	ssh->broken = true;
	ssh_close(ssh);
	return NULL;
}

struct ssh *ssh_open(const struct ssh_target *target, uint64_t deadline, struct err *err)
{
	static atomic_flag warned = ATOMIC_FLAG_INIT;
	const char *unsupported = target->unsupported;
	struct ssh *ssh =
		unsupported ? NULL : try_to_open(target, false, deadline, &unsupported, err);

	if (ssh || !unsupported || !target->master)
		return ssh;
	if (*unsupported) /* warn only once: the reason is the same on all nodes */
		log_at(atomic_flag_test_and_set(&warned) ? 2 : 0,
		       "%s: logging in with the ssh program, because libssh2 %s does not support "
		       "%s (--ssh-command ssh hides this warning)",
		       target->host, LIBSSH2_VERSION, unsupported);
	return try_to_open(target, true, deadline, &unsupported, err);
}

/* The agent may be prompting its user, so the wait honours the deadline and cancel. */
static bool agent_answers(const struct ssh *ssh, int fd)
{
	struct pollfd fds[] = { { fd, POLLIN, 0 }, { ssh->cancel_fd, POLLIN, 0 } };

	while (poll(fds, 2, ms_until(ssh->deadline)) < 0 && errno == EINTR)
		;
	return fds[0].revents;
}

int ssh_flush(struct ssh *ssh)
{
	while (ssh->unsent.len) {
		ssize_t n = send(ssh->fd, ssh->unsent.data, ssh->unsent.len, MSG_NOSIGNAL);
		if (n < 0 && errno != EINTR)
			return errno == EAGAIN ? 0 : -errno;
		if (n > 0)
			buf_drop(&ssh->unsent, (size_t)n);
	}
	return 0;
}

/*
 * libssh2's send callback, for both the host and the agent.  Whatever the host's socket does not
 * take at once is queued, so libssh2 never sees a half-sent packet.  After one it accepts only a
 * repeat of the same call, yet it replies to sshd's keepalives (ClientAliveInterval) in the middle
 * of others.
 */
static ssize_t send_all(libssh2_socket_t fd, const void *data, size_t len, int flags, void **arg)
{
	struct ssh *ssh = *arg;

	if (fd == ssh->fd) {
		int failed = buf_add(&ssh->unsent, data, len) ? -ENOBUFS : ssh_flush(ssh);
		return failed ? failed : (ssize_t)len;
	}
	ssize_t n = send(fd, data, len, flags);
	return n >= 0 ? n : errno == EINTR ? -EAGAIN : -errno;
}

/*
 * libssh2's receive callback.  libssh2 keeps reading while bytes arrive, even if they never form a
 * packet.  An occasional EAGAIN makes it return to ssh_wait(), which checks for timeout and cancel.
 */
static ssize_t receive_bytes(libssh2_socket_t fd, void *to, size_t size, int flags, void **arg)
{
	struct ssh *ssh = *arg;

	if (fd == ssh->fd)
		ssh_flush(ssh); /* the request may still be queued */
	if (fd != ssh->fd ? !agent_answers(ssh, fd) : ++ssh->reads % READS == 0)
		return -EAGAIN;
	ssize_t n = recv(fd, to, size, flags);
	if (n == 0 && fd != ssh->fd)
		return -ECONNRESET; /* libssh2 would retry forever */
	return n >= 0 ? n : errno == EINTR ? -EAGAIN : -errno;
}

void ssh_start_session(struct ssh *ssh)
{
	ssh->session = libssh2_session_init_ex(NULL, NULL, NULL, ssh);
	if (!ssh->session)
		abort(); /* out of memory */
	libssh2_session_set_blocking(ssh->session, 0);
	libssh2_session_callback_set(ssh->session, LIBSSH2_CALLBACK_RECV,
				     __extension__(void *) receive_bytes);
	libssh2_session_callback_set(ssh->session, LIBSSH2_CALLBACK_SEND,
				     __extension__(void *) send_all);
}

struct ssh *ssh_begin_call(struct ssh *ssh, uint64_t deadline, struct err *err)
{
	pthread_mutex_lock(&ssh->in_use);
	ssh->deadline = deadline;
	err->code = ERR_NONE;
	return ssh;
}

void ssh_call_scoped(struct ssh *const *call)
{
	pthread_mutex_unlock(&(*call)->in_use);
}

int ssh_poll(const struct ssh *ssh, struct pollfd fds[], nfds_t count, struct err *err)
{
	int ms = fds[0].revents ? 0 : ms_until(deadline_sooner(ssh->deadline, POLL_MS));

	if (poll(fds, count, ms) < 0 && errno != EINTR)
		return err_errno(err, ERR_SSH, "poll");
	if (fds[count - 1].revents)
		return err_set(err, ERR_CANCELLED, "interrupted");
	/* time out even if bytes keep arriving: they may never form the answer */
	if (ms_until(ssh->deadline))
		return 0;
	err_set(err, ERR_TIMEOUT, "no answer in time");
	return err_because(err, CAUSE_NO_ANSWER);
}

bool ssh_wait(struct ssh *ssh, long rc, struct err *err)
{
	struct pollfd fds[] = { { ssh->fd, ssh->unsent.len ? POLLIN | POLLOUT : POLLIN, 0 },
				{ ssh->cancel_fd, POLLIN, 0 } };

	return rc == LIBSSH2_ERROR_EAGAIN && !ssh_poll(ssh, fds, 2, err);
}

int ssh_check_limits(const struct ssh *ssh, struct err *err)
{
	if (file_wait_cancel(ssh->cancel_fd, 0, err))
		return -1;
	return ms_until(ssh->deadline) ? 0 : err_set(err, ERR_TIMEOUT, "not done in time");
}

int ssh_fail(struct ssh *ssh, struct err *err, const char *what)
{
	char *message = NULL;

	ssh->broken = true;
	if (err->code == ERR_TIMEOUT)
		err_because(err, CAUSE_NO_ANSWER);
	if (err->code != ERR_NONE)
		return err_in(err, "%s", what);
	int rc = libssh2_session_last_error(ssh->session, &message, NULL, 0);
	if (rc == LIBSSH2_ERROR_SOCKET_SEND || rc == LIBSSH2_ERROR_SOCKET_RECV ||
	    rc == LIBSSH2_ERROR_SOCKET_DISCONNECT) {
		err_set(err, ERR_SSH, "%s: the connection was lost", what);
		return err_because(err, CAUSE_NO_ANSWER);
	}
	err_set(err, ERR_SSH, "%s: %s (libssh2 %d)", what,
		message && *message ? message : "the connection was closed", rc);
	return rc == LIBSSH2_ERROR_KEX_FAILURE ? -1 : err_because(err, CAUSE_NO_ANSWER);
}

const char *ssh_host_key(const struct ssh *ssh)
{
	return buf_str(&ssh->host_key);
}

bool ssh_by_command(const struct ssh *ssh)
{
	return ssh->driver == &ssh_program_driver;
}

bool ssh_broken(struct ssh *ssh)
{
	return ssh->broken || (ssh_by_command(ssh) && child_ended(&ssh->proxy));
}

void ssh_close(struct ssh *ssh)
{
	if (!ssh)
		return;
	if (ssh->stop_pipe[0] >= 0) {
		close(ssh->stop_pipe[1]);
		pthread_join(ssh->keepalive_thread, NULL);
		close(ssh->stop_pipe[0]);
	}
	ssh_tunnel_close(ssh);
	if (ssh->session) {
		long rc;
		if (!ssh->broken) {
			ssh->deadline = deadline_in(1000);
			SSH(ssh, NO_ERR, rc,
			    libssh2_session_disconnect_ex(
				    ssh->session, SSH_DISCONNECT_BY_APPLICATION, "done", ""));
		}
		/* so that freeing libssh2's objects neither sends nor waits */
		libssh2_session_set_blocking(ssh->session, 1);
		libssh2_session_set_timeout(ssh->session, 500);
		shutdown(ssh->fd, SHUT_RDWR);
		libssh2_session_free(ssh->session);
	}
	ssh->broken = true;
	ssh_channel_close(&ssh->shell);
	/* close the socket last: freeing the session reads from it, and its fd could be reused */
	ssh_disconnect(ssh);
	buf_release(&ssh->host_key);
	buf_release(&ssh->unsent);
	free(ssh);
}
