#include "node/ssh/ssh_channel.h"

#include <stdlib.h>

enum {
	ERRORS_MAX = 8192,
	/* sshd refuses a new session until it has noticed that the last program exited */
	REFUSED_MS = 2000,
};

enum ssh_opened ssh_channel_open(struct ssh *ssh, enum ssh_kind kind, const char *what,
				 unsigned port, struct ssh_channel **out, struct err *err)
{
	for (uint64_t retry_until = deadline_in(REFUSED_MS);; poll(NULL, 0, REFUSED_MS / 100)) {
		struct ssh_channel *channel = mem_alloc(sizeof(*channel));
		*channel = (struct ssh_channel){
			.ssh = ssh, .errors = BUF_INIT(ERRORS_MAX), .fd = -1, .errors_fd = -1
		};
		enum ssh_opened opened = ssh->driver->open(channel, kind, what, port, err);
		if (opened == SSH_OPENED)
			return *out = channel, opened;
		if (opened == SSH_FAILED)
			ssh_fail(ssh, err, "opening a channel");
		ssh_channel_close(&channel);
		if (opened != SSH_REFUSED || kind == SSH_TCP)
			return opened;
		if (ssh->shell) {
			ssh_channel_close(&ssh->shell);
			retry_until = deadline_in(REFUSED_MS);
		} else if (!ms_until(retry_until)) {
			err_set(err, ERR_SSH, "sshd refuses another session (MaxSessions)");
			return ssh_fail(ssh, err, "opening a channel");
		}
	}
}

ssize_t ssh_channel_read_errors(struct ssh_channel *channel, struct err *err)
{
	char chunk[ERRORS_MAX / 2];
	ssize_t n = channel->ssh->driver->read(channel, 1, chunk, sizeof(chunk), err);

	while (n > 0 && buf_add(&channel->errors, chunk, (size_t)n))
		buf_drop(&channel->errors, (size_t)n);
	return n;
}

ssize_t ssh_channel_read(struct ssh_channel *channel, void *out, size_t size, struct err *err)
{
	if (ssh_channel_read_errors(channel, err) == -1)
		return -1;
	ssize_t n = channel->ssh->driver->read(channel, 0, out, size, err);
	return n == SSH_ENDED && ssh_channel_read_errors(channel, err) == -1 ? -1 : n;
}

int ssh_channel_wait(struct ssh_channel *channel, bool writing, int other_fd, struct err *err)
{
	struct pollfd fds[] = { channel->ssh->driver->events(channel, true, writing),
				{ channel->errors_fd, POLLIN, 0 },
				{ other_fd, POLLIN, 0 },
				{ channel->ssh->cancel_fd, POLLIN, 0 } };

	return ssh_poll(channel->ssh, fds, 4, err);
}

void ssh_channel_close(struct ssh_channel **channel)
{
	if (!*channel)
		return;
	(*channel)->ssh->driver->close(*channel);
	buf_release(&(*channel)->errors);
	free(*channel);
	*channel = NULL;
}
