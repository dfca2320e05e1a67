/*
 * ssh_rename: the parts of SFTP (version 3) that libssh2 lacks: renaming over an existing file
 * (posix-rename@openssh.com), and finding out why a server does not answer.  It opens its own
 * channel, because libssh2's cannot be shared.
 */
#include "base/buf.h"
#include "base/mem.h"
#include "node/ssh/ssh_session.h"

#include <string.h>

enum packet { INIT = 1, VERSION = 2, STATUS = 101, EXTENDED = 200 };
enum {
	PROTOCOL = 3,
	REQUEST_ID = 1,
	NUMBER = 4,        /* bytes of a number */
	HEAD = NUMBER + 1, /* of a packet: its length and type */
	SENT_MAX = 32 * 1024,
	ANSWER_MAX = 16 * 1024
};

static int add_number(struct buf *out, size_t number)
{
	unsigned char bytes[NUMBER] = { (unsigned char)(number >> 24),
					(unsigned char)(number >> 16), (unsigned char)(number >> 8),
					(unsigned char)number };

	return buf_add(out, bytes, sizeof(bytes));
}

static int add_string(struct buf *out, const char *text)
{
	return add_number(out, strlen(text)) || buf_adds(out, text) ? -1 : 0;
}

static unsigned long number_at(const struct buf *in, size_t at)
{
	const unsigned char *bytes = (const unsigned char *)in->data + at;

	return (unsigned long)bytes[0] << 24 | (unsigned long)bytes[1] << 16 |
	       (unsigned long)bytes[2] << 8 | bytes[3];
}

static int fail_packet(struct ssh *ssh, LIBSSH2_CHANNEL *channel, long rc, struct err *err)
{
	char errors[256] = "";

	if (rc || err->code)
		return ssh_fail(ssh, err, "SFTP");
	libssh2_channel_read_stderr(channel, errors, sizeof(errors) - 1);
	ssh->broken = true;
	err_set(err, ERR_SSH, "the SFTP server has exited");
	err_add_last_line(err, errors);
	return -1;
}

static int send_packet(struct ssh *ssh, LIBSSH2_CHANNEL *channel, enum packet type,
		       const struct buf *body, struct err *err)
{
	scoped(buf) struct buf packet = BUF_INIT(HEAD + SENT_MAX);
	const unsigned char type_byte = (unsigned char)type;
	long rc;

	if (add_number(&packet, 1 + body->len) || buf_add(&packet, &type_byte, 1) ||
	    buf_add(&packet, body->data, body->len))
		return err_set(err, ERR_BUG, "the SFTP packet is too long");
	for (size_t sent = 0; sent < packet.len; sent += (size_t)rc) {
		SSH(ssh, err, rc,
		    ssh_again_unless_ended(
			    channel,
			    libssh2_channel_write(channel, packet.data + sent, packet.len - sent)));
		if (err->code || rc <= 0)
			return fail_packet(ssh, channel, rc, err);
	}
	return 0;
}

/* Adds exactly `len` bytes. */
static int receive_bytes(struct ssh *ssh, LIBSSH2_CHANNEL *channel, size_t len, struct buf *out,
			 struct err *err)
{
	char chunk[1024];

	while (len) {
		size_t want = len < sizeof(chunk) ? len : sizeof(chunk);
		long rc;
		SSH(ssh, err, rc,
		    ssh_again_unless_ended(channel, libssh2_channel_read(channel, chunk, want)));
		if (err->code || rc <= 0 || buf_add(out, chunk, (size_t)rc))
			return fail_packet(ssh, channel, rc, err);
		len -= (size_t)rc;
	}
	return 0;
}

/* Adds the packet's body, which has at least `min` bytes. */
static int receive_packet(struct ssh *ssh, LIBSSH2_CHANNEL *channel, enum packet type, size_t min,
			  struct buf *body, struct err *err)
{
	scoped(buf) struct buf head = BUF_INIT(HEAD);

	if (receive_bytes(ssh, channel, HEAD, &head, err))
		return -1;
	unsigned long len = number_at(&head, 0);
	if ((unsigned char)head.data[NUMBER] != type || len < 1 + min || len > ANSWER_MAX) {
		ssh->broken = true;
		return err_set(err, ERR_SSH, "invalid SFTP response");
	}
	return receive_bytes(ssh, channel, len - 1, body, err);
}

/* 0 with *status: LIBSSH2_FX_OK, or OP_UNSUPPORTED if sshd refuses a second SFTP server. */
static int start_server(struct ssh *ssh, LIBSSH2_CHANNEL *channel, unsigned long *status,
			struct err *err)
{
	scoped(buf) struct buf init = BUF_INIT(NUMBER), version = BUF_INIT(ANSWER_MAX);
	long rc;

	SSH(ssh, err, rc, libssh2_channel_process_startup(channel, "subsystem", 9, "sftp", 4));
	bool refused =
		rc == LIBSSH2_ERROR_CHANNEL_REQUEST_DENIED || rc == LIBSSH2_ERROR_CHANNEL_FAILURE;
	if (err->code || (rc && !refused))
		return ssh_fail(ssh, err, "starting SFTP");
	*status = refused ? LIBSSH2_FX_OP_UNSUPPORTED : LIBSSH2_FX_OK;
	if (refused)
		return 0;
	add_number(&init, PROTOCOL);
	if (send_packet(ssh, channel, INIT, &init, err))
		return -1;
	return receive_packet(ssh, channel, VERSION, NUMBER, &version, err);
}

/* We need not check VERSION for the extension: a server without it replies "unsupported". */
static int rename_file(struct ssh *ssh, LIBSSH2_CHANNEL *channel, const char *from, const char *to,
		       unsigned long *status, struct err *err)
{
	scoped(buf) struct buf request = BUF_INIT(SENT_MAX), answer = BUF_INIT(ANSWER_MAX);

	if (add_number(&request, REQUEST_ID) || add_string(&request, "posix-rename@openssh.com") ||
	    add_string(&request, from) || add_string(&request, to))
		return err_set(err, ERR_BUG, "the paths are too long");
	if (send_packet(ssh, channel, EXTENDED, &request, err) ||
	    receive_packet(ssh, channel, STATUS, 2 * NUMBER, &answer, err))
		return -1;
	*status = number_at(&answer, NUMBER);
	return 0;
}

int ssh_posix_rename(struct ssh *ssh, const char *from, const char *to, unsigned long *status,
		     struct err *err)
{
	LIBSSH2_CHANNEL *channel;
	long rc;

	SSH(ssh, err, rc, ssh_rc(ssh, channel = libssh2_channel_open_session(ssh->session)));
	if (!channel && !err->code && rc == LIBSSH2_ERROR_CHANNEL_FAILURE) {
		*status = LIBSSH2_FX_OP_UNSUPPORTED; /* sshd allows only one channel */
		return 0;
	}
	if (!channel)
		return ssh_fail(ssh, err, "opening a channel");
	int failed = start_server(ssh, channel, status, err);
	if (!failed && from && *status == LIBSSH2_FX_OK)
		failed = rename_file(ssh, channel, from, to, status, err);
	ssh_free_channel(ssh, channel);
	return failed;
}
