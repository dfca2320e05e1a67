/*
 * ssh_shell: a root shell that stays open and gets one command after the other on its standard
 * input.  A channel for each command would start seven programs on the node, two of them sshd and
 * sudo, and take three round trips.  This way it is three programs and at most two round trips.
 *
 * The shell ends each of a command's two outputs with a random mark and the exit status; see
 * quote_line().
 */
#include "base/digest.h"
#include "base/mem.h"
#include "node/quote.h"
#include "node/ssh/ssh_session.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum {
	MARK_BYTES = 16,
	MARK = 2 * MARK_BYTES,
	END = MARK + 3,
	LINE_MAX_BYTES = 512 * 1024,
	ERRORS_MAX = 4096
};

struct ssh_shell {
	LIBSSH2_CHANNEL *channel;
	char mark[MARK + 1];
};

/* One of a command's outputs.  Its last bytes are held back: they may be the mark. */
struct output {
	struct buf *to; /* NULL: thrown away */
	bool cut;       /* truncate excess output instead of failing */
	char held[END];
	size_t held_len;
	bool ended;
};

enum outcome { FAILED = -1, SHELL_ENDED, COMMAND_ENDED };

static int output_add(struct output *output, const char *data, size_t len, struct err *err)
{
	size_t all = output->held_len + len, keep = all < END ? all : END;
	size_t of_held = all - keep < output->held_len ? all - keep : output->held_len;
	size_t of_data = all - keep - of_held;

	if (ssh_keep_output(output->to, output->cut, output->held, of_held, err) ||
	    ssh_keep_output(output->to, output->cut, data, of_data, err))
		return -1;
	memmove(output->held, output->held + of_held, output->held_len - of_held);
	memcpy(output->held + output->held_len - of_held, data + of_data, len - of_data);
	output->held_len = keep;
	return 0;
}

static bool ends_with_mark(const struct output *output, const char *mark)
{
	const char *status = output->held + MARK;

	return output->held_len == END && memcmp(output->held, mark, MARK) == 0 &&
	       isdigit((unsigned char)status[0]) && isdigit((unsigned char)status[1]) &&
	       isdigit((unsigned char)status[2]);
}

/* 1: got some, 0: nothing now, -1: err. */
static int read_output(struct ssh *ssh, int stream, struct output *output, struct err *err)
{
	char chunk[16 * 1024];

	if (output->ended)
		return 0;
	ssize_t n = libssh2_channel_read_ex(ssh->shell->channel, stream, chunk, sizeof(chunk));
	if (n == LIBSSH2_ERROR_EAGAIN || n == 0)
		return 0;
	if (n < 0)
		return ssh_fail(ssh, err, "reading the command's output");
	int failed = output_add(output, chunk, (size_t)n, err);
	mem_wipe(chunk, (size_t)n); /* the output may be a private key */
	output->ended = !failed && ends_with_mark(output, ssh->shell->mark);
	return failed ? -1 : 1;
}

static enum outcome read_outputs(struct ssh *ssh, struct output outputs[2], struct err *err)
{
	LIBSSH2_CHANNEL *channel = ssh->shell->channel;

	while (!outputs[0].ended || !outputs[1].ended) {
		bool moved = false;
		for (int i = 0; i < 2; i++) {
			int n = read_output(ssh, i, &outputs[i], err);
			if (n < 0)
				return FAILED;
			moved |= n > 0;
		}
		if (!moved && libssh2_channel_eof(channel))
			return SHELL_ENDED;
		/* reading one stream may have buffered the other's last bytes */
		for (int i = 0; i < 2; i++)
			moved |= !outputs[i].ended && libssh2_poll_channel_read(channel, i) > 0;
		if (ssh_next_round(ssh, moved, err))
			return FAILED;
	}
	return COMMAND_ENDED;
}

static enum outcome run_in_shell(struct ssh *ssh, const char *command, struct output outputs[2],
				 struct err *err)
{
	scoped(buf) struct buf line = BUF_INIT(LINE_MAX_BYTES);

	if (quote_line(command, ssh->shell->mark, &line))
		return err_set(err, ERR_BUG, "the command is too long");
	for (size_t sent = 0; sent < line.len;) {
		long n;
		SSH(ssh, err, n,
		    libssh2_channel_write_ex(ssh->shell->channel, 0, line.data + sent,
					     line.len - sent));
		if (!err->code && n < 0 && libssh2_channel_eof(ssh->shell->channel))
			return SHELL_ENDED;
		if (err->code || n < 0)
			return ssh_fail(ssh, err, "sending a command");
		sent += (size_t)n;
	}
	return read_outputs(ssh, outputs, err);
}

/*
 * A command that changes something is only sent to a node that has just answered.  A node that
 * slept or was cut off would otherwise run it when it is back, long after we gave it up.
 */
static enum outcome ping_shell(struct ssh *ssh, struct buf *errs, struct err *err)
{
	struct output outputs[2] = { { .to = NULL }, { .to = errs, .cut = true } };
	enum outcome outcome = run_in_shell(ssh, ":", outputs, err);

	if (outcome == SHELL_ENDED) /* the held bytes are output, not the mark */
		ssh_keep_output(errs, true, outputs[1].held, outputs[1].held_len, err);
	return outcome;
}

/*
 * Skips the shell's startup output: sudo's warnings, a line of .bashrc, a missing locale.  If the
 * shell fails to start, the last line has the reason.
 */
static int read_greeting(struct ssh *ssh, struct err *err)
{
	scoped(buf) struct buf errs = BUF_INIT(ERRORS_MAX);
	enum outcome outcome = ping_shell(ssh, &errs, err);

	if (outcome == SHELL_ENDED) {
		ssh_no_exit_status(ssh, err);
		err_add_last_line(err, buf_str(&errs));
	}
	return outcome == COMMAND_ENDED ? 0 : -1;
}

/* Starts a shell, replacing one that has exited. */
static int start_shell(struct ssh *ssh, const char *program, struct err *err)
{
	uint8_t random[MARK_BYTES];
	long rc;

	if (ssh->shell)
		ssh_shell_close(ssh);
	LIBSSH2_CHANNEL *channel = ssh_open_channel(ssh, err);
	if (!channel)
		return -1;
	ssh->shell = mem_zalloc(sizeof(*ssh->shell));
	ssh->shell->channel = channel;
	random_bytes(random, sizeof(random));
	digest_hex(random, sizeof(random), ssh->shell->mark);
	SSH(ssh, err, rc,
	    libssh2_channel_process_startup(channel, "exec", 4, program,
					    (unsigned)strlen(program)));
	return err->code || rc ? ssh_fail(ssh, err, "starting a shell") : read_greeting(ssh, err);
}

int ssh_shell_run(struct ssh *ssh, const char *program, const char *command, bool read_only,
		  uint64_t deadline, struct buf *out, struct buf *errs, int *status,
		  struct err *err)
{
	struct output outputs[] = { { .to = out }, { .to = errs, .cut = true } };
	const size_t len_before = out ? out->len : 0;
	SSH_CALL(ssh, deadline, err);
	enum outcome outcome = ssh->shell ? COMMAND_ENDED : SHELL_ENDED;

	if (ssh->shell && !read_only)
		outcome = ping_shell(ssh, NULL, err);
	const bool reused = outcome == COMMAND_ENDED;
	if (outcome == FAILED || (!reused && start_shell(ssh, program, err))) {
		ssh->broken = true;
		return -1;
	}
	outcome = run_in_shell(ssh, command, outputs, err);
	/* the shell had already exited, so nothing ran: retry in a new shell */
	if (outcome == SHELL_ENDED && read_only && reused && !outputs[0].held_len &&
	    (!out || out->len == len_before)) {
		outputs[1].held_len = 0;
		outcome = start_shell(ssh, program, err) ? FAILED
							 : run_in_shell(ssh, command, outputs, err);
	}
	if (outcome == SHELL_ENDED)
		ssh_no_exit_status(ssh, err);
	else if (outcome == FAILED)
		ssh->broken = true;
	else
		*status = atoi((char[]){ outputs[0].held[MARK], outputs[0].held[MARK + 1],
					 outputs[0].held[MARK + 2], '\0' });
	mem_wipe(outputs, sizeof(outputs));
	return outcome == COMMAND_ENDED ? 0 : -1;
}

/* Waits for the shell to exit: until then it counts towards sshd's MaxSessions. */
void ssh_shell_close(struct ssh *ssh)
{
	struct ssh_shell *shell = ssh->shell;
	struct err err = ERR_INIT;
	long rc;

	ssh->shell = NULL;
	SSH(ssh, &err, rc, libssh2_channel_send_eof(shell->channel));
	if (!err.code)
		SSH(ssh, &err, rc, libssh2_channel_wait_eof(shell->channel));
	if (!err.code)
		SSH(ssh, &err, rc, libssh2_channel_close(shell->channel));
	if (!err.code)
		SSH(ssh, &err, rc, libssh2_channel_wait_closed(shell->channel));
	if (!err.code)
		SSH(ssh, &err, rc, libssh2_channel_free(shell->channel));
	if (err.code)
		ssh->broken = true;
	free(shell);
}
