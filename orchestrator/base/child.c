/* Uses fork(), because posix_spawn() cannot set PR_SET_PDEATHSIG. */
#include "base/child.h"

#include "base/file.h"
#include "base/linux.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ; /* no header declares this on macOS */

enum { POLL_MS = 5 };

/* Moves a descriptor away from 0, 1 and 2, which are about to be replaced. */
static int move_above_stdio(int fd)
{
	return fd > STDERR_FILENO ? fd : fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
}

/* Runs after fork(), so only async-signal-safe calls are allowed. Sends errno on failure. */
_Noreturn static void run_program(const struct child_request *request, pid_t parent, int pipe_end)
{
	int in = request->input_fd >= 0 ? request->input_fd : open("/dev/null", O_RDONLY);
	int out = request->output_fd;
	int errs = request->error_fd ? request->error_fd : out;
	sigset_t none;

	sigemptyset(&none);
	if (request->memory_max) /* this fails only if the limit is lower already */
		(void)prlimit(0, RLIMIT_DATA,
			      &(struct rlimit){ request->memory_max, request->memory_max }, NULL);
	in = move_above_stdio(in);
	out = move_above_stdio(out);
	errs = move_above_stdio(errs);
	if (in >= 0 && out >= 0 && errs >= 0 &&
	    (request->no_terminal ? setsid() >= 0 : request->asks_user || !setpgid(0, 0)) &&
	    !prctl(PR_SET_PDEATHSIG, SIGKILL) && getppid() == parent &&
	    dup2(in, STDIN_FILENO) >= 0 && dup2(out, STDOUT_FILENO) >= 0 &&
	    dup2(errs, STDERR_FILENO) >= 0 && signal(SIGPIPE, SIG_DFL) != SIG_ERR &&
	    !sigprocmask(SIG_SETMASK, &none, NULL) &&
	    (!request->directory || !chdir(request->directory)))
		execve(request->program ? request->program : request->argv[0],
		       (char *const *)(uintptr_t)request->argv,
		       request->env ? (char *const *)(uintptr_t)request->env : environ);
	int child_errno = errno;
	ssize_t written = write(pipe_end, &child_errno, sizeof(child_errno));
	_exit(written == sizeof(child_errno) ? 127 : 126);
}

int child_start(const struct child_request *request, struct child *out, struct err *err)
{
	pid_t parent = getpid();
	int ends[2], child_errno = 0;
	ssize_t n;

	if (file_pipe(ends))
		return err_errno(err, ERR_BUG, "pipe");
	scoped(fd) int from_child = ends[0];
	pid_t pid = fork();
	if (pid == 0)
		run_program(request, parent, ends[1]);
	close(ends[1]);
	if (pid < 0)
		return err_errno(err, ERR_BUG, "fork");
	do
		n = read(from_child, &child_errno, sizeof(child_errno));
	while (n < 0 && errno == EINTR);
	if (n == sizeof(child_errno)) { /* a successful exec only closes the pipe */
		while (waitpid(pid, NULL, 0) < 0 && errno == EINTR)
			;
		errno = child_errno;
		return err_errno(err, ERR_REMOTE, "%s", request->argv[0]);
	}
	*out = (struct child){ .pid = pid, .asks_user = request->asks_user };
	return 0;
}

static void record_exit(struct child *child, int code)
{
	child->pid = 0;
	child->status = WIFEXITED(code) ? WEXITSTATUS(code) : 128 + WTERMSIG(code);
}

bool child_ended(struct child *child)
{
	int code = 0;

	if (child->pid && waitpid(child->pid, &code, WNOHANG) == child->pid)
		record_exit(child, code);
	return child->pid == 0;
}

int child_wait(struct child *child, uint64_t deadline, int cancel_fd, struct err *err)
{
	while (!child_ended(child)) {
		if (!ms_until(deadline))
			return err_set(err, ERR_TIMEOUT, "did not finish in time");
		if (file_wait_cancel(cancel_fd, POLL_MS, err))
			return -1;
	}
	return 0;
}

void child_stop(struct child *child, uint64_t grace_ms)
{
	const pid_t target = child->asks_user ? child->pid : -child->pid;
	int code = 0;

	if (!child->pid)
		return;
	kill(target, grace_ms ? SIGTERM : SIGKILL);
	if (!child_wait(child, deadline_in(grace_ms), -1, NO_ERR))
		return;
	kill(target, SIGKILL);
	while (waitpid(child->pid, &code, 0) < 0 && errno == EINTR)
		;
	record_exit(child, code);
}

static bool is_overridden(const char *ours, const char *const changes[])
{
	size_t name = strcspn(ours, "=");

	for (size_t i = 0; changes[i]; i++)
		if (strcspn(changes[i], "=") == name && strncmp(ours, changes[i], name) == 0)
			return true;
	return false;
}

const char *const *child_environment(struct arena *arena, const char *const changes[])
{
	size_t count = 0, n = 0;

	while (environ[count])
		count++;
	for (size_t i = 0; changes[i]; i++)
		count++;
	const char **list = arena_alloc(arena, (count + 1) * sizeof(*list));
	for (size_t i = 0; environ[i]; i++)
		if (!is_overridden(environ[i], changes))
			list[n++] = environ[i];
	for (size_t i = 0; changes[i]; i++)
		if (strchr(changes[i], '='))
			list[n++] = changes[i];
	list[n] = NULL;
	return list;
}

static bool can_run(const char *path)
{
	struct stat st;

	return !stat(path, &st) && S_ISREG(st.st_mode) && !access(path, X_OK);
}

char *child_program(const char *name)
{
	const char *at = getenv("PATH");

	if (strchr(name, '/'))
		return can_run(name) ? mem_strdup(name) : NULL;
	for (; at && *at; at += strcspn(at, ":"), at += *at == ':') {
		char *path = mem_printf("%.*s/%s", (int)strcspn(at, ":"), at, name);
		if (path[0] == '/' && can_run(path)) /* never from the current directory */
			return path;
		free(path);
	}
	return NULL;
}
