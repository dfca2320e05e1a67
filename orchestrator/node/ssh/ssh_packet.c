#include "node/ssh/ssh_packet.h"

enum { STATUS_OK = 0, STATUS_EOF = 1, PACKET_MAX = 1024 * 1024 };

void packet_add_number(struct ssh_sftp *sftp, uint64_t number, size_t bytes)
{
	while (bytes--)
		buf_add(&sftp->request, &(uint8_t){ (uint8_t)(number >> 8 * bytes) }, 1);
}

void packet_add_string(struct ssh_sftp *sftp, const char *data, size_t len)
{
	packet_add_number(sftp, len, 4);
	buf_add(&sftp->request, data, len);
}

void packet_begin(struct ssh_sftp *sftp, enum packet type, const char *text)
{
	buf_clear(&sftp->request);
	packet_add_number(sftp, type, 4 + 1); /* packet_send() fills in the length */
	packet_add_number(sftp, ++sftp->id, 4);
	if (text)
		packet_add_string(sftp, text, strlen(text));
}

bool packet_is_cut(const struct ssh_sftp *sftp)
{
	return sftp->at > sftp->packet.len;
}

const char *packet_get_bytes(struct ssh_sftp *sftp, size_t len)
{
	const bool fits = !packet_is_cut(sftp) && len <= sftp->packet.len - sftp->at;

	sftp->at = fits ? sftp->at + len : SIZE_MAX;
	return fits ? sftp->packet.data + sftp->at - len : NULL;
}

uint64_t packet_get_number(struct ssh_sftp *sftp, size_t bytes)
{
	const char *data = packet_get_bytes(sftp, bytes);

	return data ? mem_big_endian(data, bytes) : 0;
}

int packet_invalid(struct ssh_sftp *sftp, const char *what, struct err *err)
{
	err_set(err, ERR_SSH, "invalid SFTP response");
	return ssh_fail(sftp->ssh, err, what);
}

/* Waits a moment, and adds what has come to sftp->in.  -1: call ssh_fail(). */
static int receive(struct ssh_sftp *sftp, bool writing, struct err *err)
{
	char chunk[SSH_CHUNK];
	ssize_t n = ssh_channel_wait(sftp->channel, writing, -1, err)
			    ? -1
			    : ssh_channel_read(sftp->channel, chunk, sizeof(chunk), err);

	if (n == SSH_ENDED) {
		err_set(err, ERR_SSH, "the SFTP server has exited");
		return err_add_last_line(err, buf_str(&sftp->channel->errors));
	}
	if (n > 0 && buf_add(&sftp->in, chunk, (size_t)n))
		return err_set(err, ERR_SSH, "the SFTP server sends more than was asked for");
	return n < 0 ? -1 : 0;
}

/* It receives while it cannot send: the server may not read before its answers are gone. */
int packet_send(struct ssh_sftp *sftp, const char *what, struct err *err)
{
	struct buf *request = &sftp->request;
	SSH_CALL(sftp->ssh, deadline_in(sftp->stall_ms), err);
	int failed = ssh_broken(sftp->ssh) ? err_set(err, ERR_SSH, "the connection was lost")
					   : ssh_check_limits(sftp->ssh, err);

	for (size_t i = 0; i < 4; i++)
		request->data[i] = (char)((request->len - 4) >> 8 * (3 - i));
	for (size_t sent = 0; !failed && sent < request->len;) {
		ssize_t n = sftp->ssh->driver->write(sftp->channel, request->data + sent,
						     request->len - sent);
		failed = n < 0 || (n == 0 && receive(sftp, true, err));
		sent += n > 0 ? (size_t)n : 0;
	}
	return failed ? ssh_fail(sftp->ssh, err, what) : 0;
}

/* Moves the answer from sftp->in to sftp->packet.  1: done, 0: it has not come, -1: no packets. */
static int take_answer(struct ssh_sftp *sftp, uint32_t id)
{
	struct buf *in = &sftp->in;

	for (size_t at = 0, len; at + 4 <= in->len; at += 4 + len) {
		len = mem_big_endian(in->data + at, 4);
		if (len < 1 + 4 || len > PACKET_MAX)
			return -1;
		if (at + 4 + len > in->len || mem_big_endian(in->data + at + 4 + 1, 4) != id)
			continue;
		buf_clear(&sftp->packet);
		buf_add(&sftp->packet, in->data + at + 4, len);
		sftp->at = 1 + 4;
		memmove(in->data + 4 + len, in->data, at);
		buf_drop(in, 4 + len);
		return 1;
	}
	return 0;
}

/* A refusal by the server does not break the session.  The codes above 8 are of later versions. */
static int refused(struct ssh_sftp *sftp, uint64_t status, const char *what, struct err *err)
{
	static const enum ssh_sftp_answer answers[16] = {
		[2] = SSH_SFTP_MISSING,  [3] = SSH_SFTP_DENIED,  [8] = SSH_SFTP_UNSUPPORTED,
		[10] = SSH_SFTP_MISSING, [11] = SSH_SFTP_EXISTS, [12] = SSH_SFTP_DENIED,
		[14] = SSH_SFTP_FULL,    [15] = SSH_SFTP_FULL,
	};
	static const char *const texts[] = {
		[SSH_SFTP_REFUSED] = "the server refused without giving a reason",
		[SSH_SFTP_MISSING] = "no such file or directory on the server",
		[SSH_SFTP_EXISTS] = "the file already exists",
		[SSH_SFTP_DENIED] = "permission denied on the server",
		[SSH_SFTP_FULL] = "the disk is full on the server, or a quota is exceeded",
		[SSH_SFTP_UNSUPPORTED] = "not supported by the server",
	};

	sftp->answer = status < 16 ? answers[status] : SSH_SFTP_REFUSED;
	return err_set(err, ERR_REMOTE, "%s: %s", what, texts[sftp->answer]);
}

int packet_await(struct ssh_sftp *sftp, uint32_t id, enum packet type, const char *what,
		 struct err *err)
{
	SSH_CALL(sftp->ssh, deadline_in(sftp->stall_ms), err);
	int found;

	while (!(found = take_answer(sftp, id)))
		if (sftp->ssh->broken ? err_set(err, ERR_SSH, "the connection was lost")
				      : receive(sftp, false, err))
			return ssh_fail(sftp->ssh, err, what);
	const enum packet got = found > 0 ? (uint8_t)sftp->packet.data[0] : 0;
	const uint64_t status = got == STATUS ? packet_get_number(sftp, 4) : STATUS_OK;
	if (status == STATUS_OK)
		return got != type || packet_is_cut(sftp) ? packet_invalid(sftp, what, err) : 0;
	if (status != STATUS_EOF || (type != DATA && type != NAME))
		return refused(sftp, status, what, err);
	sftp->at = 0;
	memset(sftp->packet.data, 0, 4);
	return 0;
}

int packet_ask(struct ssh_sftp *sftp, enum packet answer, const char *what, struct err *err)
{
	return packet_send(sftp, what, err) ? -1 : packet_await(sftp, sftp->id, answer, what, err);
}
