/*
 * ssh_shell: a shell that stays open and gets one command after the other on its standard input.
 * A channel for each command would start seven programs on the node, two of them sshd and sudo, and
 * take three round trips.  This way it is three programs and at most two round trips.  And the
 * user's login shell, which may not be a POSIX shell, never sees a command.
 *
 * The shell ends each of a command's two outputs with a random mark and the exit status; see
 * quote_line().  A command with input gets the rest of the shell's input, and so is its last.
 */
#include "base/digest.h"
#include "base/mem.h"
#include "node/node.h"
#include "node/quote.h"
#include "node/ssh/ssh_channel.h"

#include <stdlib.h>
#include <unistd.h>

enum {
	MARK_BYTES = 16,
	MARK = 2 * MARK_BYTES + 1, /* in hex, and a colon */
	END = MARK + 3,
	READ_MAX = 16 * 1024,
	LINE_MAX_BYTES = 512 * 1024,
};

/* One of a command's outputs.  Its last bytes are held back: they may begin the mark. */
struct output {
	struct buf *to; /* NULL: thrown away */
	bool begun, ended;
	int status;
	size_t len;
	char held[END + READ_MAX];
};

/* What is sent to the shell, and what comes back until the next marks. */
struct exchange {
	char mark[MARK + 1];
	const char *unsent;
	size_t unsent_len;
	const struct node_input *input;   /* follows `unsent`; NULL: nothing more does */
	uint64_t left;                    /* of the input */
	const struct node_output *stream; /* for the command, not for a ping; NULL: none */
	uint64_t deadline;                /* of the whole command */
	struct output outputs[2];
	char chunk[SSH_CHUNK];
};

enum outcome { FAILED = -1, SHELL_ENDED, MARKED };

static int read_input(struct exchange *x, struct err *err)
{
	struct pollfd ready = { x->input->fd, POLLIN, 0 };
	ssize_t n = (ssize_t)x->left;

	x->unsent = ready.fd < 0 ? x->input->data : x->chunk;
	if (ready.fd >= 0 && poll(&ready, 1, 0) <= 0)
		return 0;
	if (ready.fd >= 0)
		n = read(ready.fd, x->chunk, x->left < SSH_CHUNK ? (size_t)x->left : SSH_CHUNK);
	if (n < 0)
		return err_errno(err, ERR_FILE, "cannot read the data to upload");
	if (n == 0 && x->input->len != UINT64_MAX)
		return err_set(err, ERR_FILE, "the data to upload ended early");
	x->unsent_len = (size_t)n;
	x->left = n ? x->left - (size_t)n : 0;
	return 0;
}

/* Positive: something was sent, 0: nothing now, -1: err. */
static ssize_t send_some(struct ssh *ssh, struct exchange *x, struct err *err)
{
	ssize_t n = 0;

	if (!x->unsent_len && x->left && read_input(x, err))
		return -1;
	if (x->unsent_len) {
		n = ssh->driver->write(ssh->shell, x->unsent, x->unsent_len);
		x->unsent += n > 0 ? n : 0;
		x->unsent_len -= n > 0 ? (size_t)n : 0;
	} else if (x->input && !x->left) {
		x->input = NULL;
		n = ssh->driver->end_input(ssh->shell, err);
	}
	return n < 0 ? ssh_fail(ssh, err, "sending a command") : n;
}

/*
 * The session is unlocked meanwhile, so that it is kept alive while a slow store blocks the sink.
 */
static int stream_output(struct ssh *ssh, const struct exchange *x, size_t len, struct err *err)
{
	pthread_mutex_unlock(&ssh->in_use);
	int failed = len ? sink_write(x->stream->to, x->outputs[0].held, len, err) : 0;
	pthread_mutex_lock(&ssh->in_use);
	ssh->deadline = deadline_sooner(x->deadline, x->stream->stall_ms);
	return failed;
}

/* As the driver's `read`.  Too many errors are cut, for their beginning has the reason. */
static ssize_t read_output(struct ssh *ssh, struct exchange *x, int stream, struct err *err)
{
	struct output *o = &x->outputs[stream];
	ssize_t n = ssh->driver->read(ssh->shell, stream, o->held + o->len, READ_MAX, err);

	if (n == -1)
		return ssh_fail(ssh, err, "reading the command's output");
	if (n <= 0 || o->ended)
		return n;
	o->begun = true;
	o->len += (size_t)n;
	const char *mark = memmem(o->held, o->len, x->mark, MARK);
	size_t done = mark ? (size_t)(mark - o->held) : o->len > END ? o->len - END : 0;
	if (!stream && x->stream && stream_output(ssh, x, done, err))
		return -1;
	size_t room = o->to ? o->to->max - o->to->len : 0;
	if (o->to && done && buf_add(o->to, o->held, stream && done > room ? room : done))
		return err_set(err, ERR_REMOTE, "the command printed more than %zu bytes",
			       o->to->max);
	memmove(o->held, o->held + done, o->len - done);
	o->len -= done;
	o->ended = mark && o->len >= END;
	if (o->ended) {
		o->held[END] = '\0';
		o->status = atoi(o->held + MARK);
		o->len = 0;
	}
	return n;
}

/* Sends the text and then the input (NULL: none), and reads both outputs up to their marks. */
static enum outcome exchange(struct ssh *ssh, struct exchange *x, const char *text,
			     const struct node_input *input, struct buf *out, struct buf *errs,
			     struct err *err)
{
	x->unsent = text;
	x->unsent_len = strlen(text);
	x->input = input;
	x->left = input ? input->len : 0;
	x->outputs[0] = (struct output){ .to = out };
	x->outputs[1] = (struct output){ .to = errs };
	for (;;) {
		ssize_t got = read_output(ssh, x, 0, err);
		ssize_t got_errors = got == -1 ? -1 : read_output(ssh, x, 1, err);
		if (got_errors == -1)
			return FAILED;
		if (x->outputs[0].ended && x->outputs[1].ended)
			return MARKED;
		if (got == SSH_ENDED && got_errors <= 0)
			return SHELL_ENDED;
		ssize_t sent = send_some(ssh, x, err);
		if (sent < 0)
			return FAILED;
		int input_fd = input && x->left && !x->unsent_len ? input->fd : -1;
		if (got > 0 || got_errors > 0 || sent
			    ? ssh_check_limits(ssh, err)
			    : ssh_channel_wait(ssh->shell, x->unsent_len, input_fd, err))
			return ssh_fail(ssh, err, "running a command");
	}
}

static int no_exit_status(struct err *err)
{
	err_set(err, ERR_SSH, "the connection ended before the command's exit status arrived");
	return err_hint(err, "sshd closed the channel early, or ran something else: look for "
			     "ForceCommand in its sshd_config and command= in authorized_keys");
}

/*
 * Starts a shell, replacing the old one, and skips what is printed before it answers the ping:
 * sudo's warnings, a line of .bashrc, a missing locale.  If it does not start, the last line has
 * the reason.
 */
static int start_shell(struct ssh *ssh, const char *program, struct exchange *x, const char *ping,
		       struct err *err)
{
	ssh_channel_close(&ssh->shell);
	if (ssh_channel_open(ssh, SSH_COMMAND, program, 0, &ssh->shell, err))
		return -1;
	ssh->shell_program = program;
	struct buf *errs = &ssh->shell->errors;
	enum outcome outcome = exchange(ssh, x, ping, NULL, NULL, errs, err);
	if (outcome != SHELL_ENDED)
		return outcome == FAILED ? -1 : 0;
	buf_add(errs, x->outputs[1].held, x->outputs[1].len);
	no_exit_status(err);
	return err_add_last_line(err, buf_str(errs));
}

int ssh_run(struct ssh *ssh, const char *program, const char *command,
	    const struct node_input *input, const struct node_output *stream, bool read_only,
	    uint64_t deadline, struct buf *out, struct buf *errs, int *status, struct err *err)
{
	scoped(buf) struct buf ping = BUF_INIT(LINE_MAX_BYTES), line = BUF_INIT(LINE_MAX_BYTES);
	scoped(buf) struct buf watched = BUF_INIT(LINE_MAX_BYTES);
	struct exchange x = { .stream = stream, .deadline = deadline };
	uint8_t random[MARK_BYTES];
	if (stream && quote_watched(command, &watched))
		return err_set(err, ERR_BUG, "the command is too long");
	command = stream ? watched.data : command;
	SSH_CALL(ssh, stream ? deadline_sooner(deadline, stream->stall_ms) : deadline, err);

	random_bytes(random, sizeof(random));
	digest_hex(random, sizeof(random), x.mark);
	if (input ? quote_last_line(command, x.mark, &ping) || buf_adds(&line, "\n")
		  : quote_line(":", x.mark, &ping) || quote_line(command, x.mark, &line))
		return err_set(err, ERR_BUG, "the command is too long");
	x.mark[MARK - 1] = ':';

	/*
	 * A command that changes something is only started on a node that has just answered.  A
	 * node that slept or was cut off would otherwise run it when it is back, long after we gave
	 * it up.
	 */
	enum outcome outcome = SHELL_ENDED;
	bool done = false;
	if (ssh->shell && strcmp(ssh->shell_program, program) == 0) {
		const bool at_once = read_only && !input;
		outcome = at_once ? exchange(ssh, &x, line.data, NULL, out, errs, err)
				  : exchange(ssh, &x, ping.data, NULL, NULL, NULL, err);
		done = at_once && x.outputs[0].begun;
	}
	x.stream = NULL;
	if (!done && outcome == SHELL_ENDED) /* nothing has run yet */
		outcome = start_shell(ssh, program, &x, ping.data, err) ? FAILED : MARKED;
	x.stream = stream;
	if (!done && outcome == MARKED)
		outcome = exchange(ssh, &x, line.data, input, out, errs, err);

	if (outcome == SHELL_ENDED)
		no_exit_status(err);
	*status = x.outputs[0].status;
	mem_wipe(&x, sizeof(x)); /* input and output may be a private key */
	ssh->broken |= outcome != MARKED;
	if (input)
		ssh_channel_close(&ssh->shell);
	return outcome == MARKED ? 0 : -1;
}
