#include "base/proc.h"

#include "base/child.h"
#include "base/file.h"
#include "base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

struct process {
	struct child child;
	int in, out, errs; /* our ends; -1: closed */
	size_t sent;
};

static int make_pipe(int *to_read, int *to_write, struct err *err)
{
	int ends[2];

	if (file_pipe(ends))
		return err_errno(err, ERR_BUG, "pipe");
	*to_read = ends[0];
	*to_write = ends[1];
	return 0;
}

static int start_process(const struct proc_request *request, struct process *process,
			 struct err *err)
{
	const char *name = request->argv[0];
	scoped(mem) char *path = strchr(name, '/') ? mem_strdup(name) : child_program(name);
	scoped(fd) int in = -1, out = -1, errs = -1; /* the child's ends */

	if (!path) {
		errno = ENOENT;
		return err_errno(err, ERR_REMOTE, "%s", name);
	}
	if (make_pipe(&in, &process->in, err) || make_pipe(&process->out, &out, err) ||
	    make_pipe(&process->errs, &errs, err))
		return -1;
	const struct child_request child = {
		.program = path,
		.argv = request->argv,
		.env = request->env,
		.directory = request->directory,
		.input_fd = request->input_fd >= 0 ? request->input_fd : in,
		.output_fd = out,
		.error_fd = request->asks_user ? STDERR_FILENO : errs,
		.asks_user = request->asks_user,
	};
	fcntl(process->in, F_SETFL, O_NONBLOCK);
	return child_start(&child, &process->child, err);
}

static void write_input(const struct proc_request *request, struct process *process)
{
	size_t left = request->input_fd >= 0 ? 0 : request->input_len - process->sent;
	ssize_t n =
		left ? write(process->in, (const char *)request->input + process->sent, left) : 0;

	if (n > 0)
		process->sent += (size_t)n;
	else if (!left || (n < 0 && errno != EAGAIN && errno != EINTR))
		file_close(&process->in); /* all is sent, or the child closed its stdin */
}

static int read_output(int *fd, struct buf *out, struct sink *to, const char *name, struct err *err)
{
	char chunk[16 * 1024];
	ssize_t n = read(*fd, chunk, sizeof(chunk));

	if (n <= 0) {
		if (n == 0 || errno != EINTR)
			file_close(fd);
		return 0;
	}
	int failed = 0;
	if (to)
		failed = sink_write(to, chunk, (size_t)n, err);
	else if (out && buf_add(out, chunk, (size_t)n))
		failed = err_set(err, ERR_REMOTE, "%s printed more than %zu bytes", name, out->max);
	mem_wipe(chunk, (size_t)n); /* the output may contain a secret */
	return failed;
}

static uint64_t next_deadline(const struct proc_request *request)
{
	return request->stall_ms ? deadline_sooner(request->deadline, request->stall_ms)
				 : request->deadline;
}

static int exchange_bytes(const struct proc_request *request, struct process *process,
			  struct buf *out, struct buf *errs, struct err *err)
{
	while (process->out >= 0 || process->errs >= 0) {
		struct pollfd fds[] = { { process->in, POLLOUT, 0 },
					{ process->out, POLLIN, 0 },
					{ process->errs, POLLIN, 0 },
					{ request->cancel_fd, POLLIN, 0 } };
		int n = poll(fds, 4, ms_until(next_deadline(request)));
		if (n < 0 && errno != EINTR)
			return err_errno(err, ERR_BUG, "poll");
		if (fds[3].revents)
			return err_set(err, ERR_CANCELLED, "interrupted");
		if (n == 0 || !ms_until(request->deadline))
			return err_set(err, ERR_TIMEOUT, "did not finish in time");
		if (n > 0 && fds[0].revents)
			write_input(request, process);
		if (n > 0 && fds[1].revents &&
		    read_output(&process->out, out, request->to, request->argv[0], err))
			return -1;
		if (n > 0 && fds[2].revents &&
		    read_output(&process->errs, errs, NULL, request->argv[0], err))
			return -1;
	}
	return 0;
}

int proc_run(const struct proc_request *request, struct buf *out, struct buf *errs, int *status,
	     struct err *err)
{
	struct process process = { .in = -1, .out = -1, .errs = -1 };
	int failed = start_process(request, &process, err) ||
		     exchange_bytes(request, &process, out, errs, err);

	file_close(&process.in);
	file_close(&process.out);
	file_close(&process.errs);
	/* The child may still be running after it has closed its output. */
	failed = failed ||
		 child_wait(&process.child, next_deadline(request), request->cancel_fd, err);
	child_stop(&process.child, 0);
	if (!failed)
		*status = process.child.status;
	else if (err->code == ERR_TIMEOUT)
		err_in(err, "%s", request->argv[0]);
	return failed ? -1 : 0;
}
