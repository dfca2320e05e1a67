/*
 * ssh_onward: a channel that carries a TCP connection from the host to another address.  sshd opens
 * it (direct-tcpip).  If forwarding is disabled, as hardening guides advise, bash on the host does.
 */
#include "base/mem.h"
#include "node/quote.h"
#include "node/ssh/ssh_session.h"

#include <string.h>

enum { COMMAND_MAX = 2000 };

/* Precedes the status digit of bash's connect, to tell it apart from login messages. */
#define MARK "#etcd-backup:"

/* When one side ends, so does the other. */
static const char script[] = "[ $((BASH_VERSINFO[0] * 100 + BASH_VERSINFO[1])) -ge 403 ] || exit; "
			     "exec 3<>\"/dev/tcp/$0/$1\" 4<&0; s=$?; echo -n \"" MARK "$s\"; "
			     "[ $s = 0 ] || exit; cat <&4 >&3 & cat <&3 & wait -n; kill $(jobs -p)";

/* 1: connected, 0: nobody listens there, -1: err. */
static int read_outcome(struct ssh *ssh, LIBSSH2_CHANNEL *channel, struct err *err)
{
	for (size_t found = 0; found <= strlen(MARK);) {
		char c;
		long rc;
		SSH(ssh, err, rc,
		    ssh_again_unless_ended(channel, libssh2_channel_read(channel, &c, 1)));
		if (err->code || rc < 0)
			return ssh_fail(ssh, err, "opening a tunnel");
		if (rc == 0)
			return err_set(
				err, ERR_CONFIG,
				"sshd on the node forbids TCP forwarding, and the fallback through "
				"bash failed: set 'AllowTcpForwarding local' in its sshd_config");
		if (found == strlen(MARK))
			return c == '0';
		found = c == MARK[found] ? found + 1 : c == MARK[0];
	}
	return -1;
}

static int start_bash(struct ssh *ssh, LIBSSH2_CHANNEL *channel, const char *host, unsigned port,
		      struct err *err)
{
	scoped(buf) struct buf line = BUF_INIT(COMMAND_MAX);
	long rc;

	if (buf_adds(&line, "exec bash -c ") || quote_word(script, &line) || buf_adds(&line, " ") ||
	    quote_word(host, &line) || buf_addf(&line, " %u", port))
		return err_set(err, ERR_BUG, "the host name is too long");
	SSH(ssh, err, rc,
	    libssh2_channel_process_startup(channel, "exec", 4, line.data, (unsigned)line.len));
	if (!err->code && !rc) /* unread stderr data would hide the channel's EOF */
		SSH(ssh, err, rc,
		    libssh2_channel_handle_extended_data2(channel,
							  LIBSSH2_CHANNEL_EXTENDED_DATA_IGNORE));
	return err->code || rc ? ssh_fail(ssh, err, "opening a tunnel") : 0;
}

static void cannot_connect(const char *host, unsigned port, struct err *err)
{
	err_set(err, ERR_SSH, "cannot connect to %s port %u from the node", host, port);
	err_because(err, CAUSE_UNREACHABLE);
}

static LIBSSH2_CHANNEL *connect_by_bash(struct ssh *ssh, const char *host, unsigned port,
					struct err *err)
{
	LIBSSH2_CHANNEL *channel = ssh_open_channel(ssh, err);

	if (!channel)
		return NULL;
	int connected =
		start_bash(ssh, channel, host, port, err) ? -1 : read_outcome(ssh, channel, err);
	if (connected > 0)
		return channel;
	if (connected == 0)
		cannot_connect(host, port, err);
	ssh_free_channel(ssh, channel);
	return NULL;
}

LIBSSH2_CHANNEL *ssh_connect_onward(struct ssh *ssh, const char *host, unsigned port,
				    struct err *err)
{
	LIBSSH2_CHANNEL *channel;
	char *message = NULL;
	long rc;

	SSH(ssh, err, rc,
	    ssh_rc(ssh, channel = libssh2_channel_direct_tcpip_ex(ssh->session, host, (int)port,
								  "127.0.0.1", 22)));
	if (channel)
		return channel;
	if (err->code || rc != LIBSSH2_ERROR_CHANNEL_FAILURE) {
		ssh_fail(ssh, err, "opening a tunnel");
		return NULL;
	}
	/* the session itself is good */
	libssh2_session_last_error(ssh->session, &message, NULL, 0);
	if (message && strstr(message, "prohibited"))
		return connect_by_bash(ssh, host, port, err);
	cannot_connect(host, port, err);
	return NULL;
}
