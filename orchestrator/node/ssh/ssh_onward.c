/*
 * ssh_onward: a channel that carries a TCP connection from the host to another address.  sshd opens
 * it (direct-tcpip).  If forwarding is disabled, as hardening guides advise, bash on the host does.
 */
#include "node/quote.h"
#include "node/ssh/ssh_channel.h"

enum { COMMAND_MAX = 2000 };

/* Precedes the status digit of bash's connect, to tell it apart from login messages. */
#define MARK "#etcd-backup:"

/* When one side ends, so does the other. */
static const char script[] = "[ $((BASH_VERSINFO[0] * 100 + BASH_VERSINFO[1])) -ge 403 ] || exit; "
			     "exec 3<>\"/dev/tcp/$0/$1\" 4<&0; s=$?; echo -n \"" MARK "$s\"; "
			     "[ $s = 0 ] || exit; cat <&4 >&3 & cat <&3 & wait -n; kill $(jobs -p)";

static enum ssh_opened read_outcome(struct ssh_channel *channel, struct err *err)
{
	for (size_t found = 0;;) {
		char c;
		ssize_t n = ssh_channel_read(channel, &c, 1, err);
		if (n == SSH_ENDED)
			return err_set(
				err, ERR_CONFIG,
				"sshd on the node forbids TCP forwarding, and the fallback through "
				"bash failed: set 'AllowTcpForwarding local' in its sshd_config");
		if (n > 0 && found == strlen(MARK))
			return c == '0' ? SSH_OPENED : SSH_NOBODY;
		if (n > 0)
			found = c == MARK[found] ? found + 1 : c == MARK[0];
		if (n < 0 || (n ? ssh_check_limits(channel->ssh, err)
				: ssh_channel_wait(channel, false, -1, err)))
			return ssh_fail(channel->ssh, err, "opening a tunnel");
	}
}

static enum ssh_opened connect_by_bash(struct ssh *ssh, const char *host, unsigned port,
				       struct ssh_channel **out, struct err *err)
{
	scoped(buf) struct buf line = BUF_INIT(COMMAND_MAX);

	if (buf_adds(&line, "exec bash -c ") || quote_word(script, &line) || buf_adds(&line, " ") ||
	    quote_word(host, &line) || buf_addf(&line, " %u", port))
		return err_set(err, ERR_BUG, "the host name is too long");
	if (ssh_channel_open(ssh, SSH_COMMAND, line.data, 0, out, err))
		return SSH_FAILED;
	return read_outcome(*out, err);
}

struct ssh_channel *ssh_connect_onward(struct ssh *ssh, const char *host, unsigned port,
				       struct err *err)
{
	struct ssh_channel *channel = NULL;
	enum ssh_opened opened = ssh_channel_open(ssh, SSH_TCP, host, port, &channel, err);

	if (opened == SSH_REFUSED)
		opened = connect_by_bash(ssh, host, port, &channel, err);
	if (opened == SSH_NOBODY) {
		err_set(err, ERR_SSH, "cannot connect to %s port %u from the node", host, port);
		err_because(err, CAUSE_UNREACHABLE);
	}
	if (opened != SSH_OPENED)
		ssh_channel_close(&channel);
	return channel;
}
