/*
 * The driver for the local machine.  It uses no shell and no tool, because the container image has
 * none.  A program is our child, so Linux kills it however we exit.
 */
#include "scratch/scratch.h"

#include "base/digest.h"
#include "base/file.h"
#include "base/memory_room.h"
#include "snapshot/memory_file.h"
#include "snapshot/snapshot_file.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum { CHUNK = 256 * 1024 };

static int check_disk(struct scratch *s, uint64_t bytes, uint64_t deadline, struct err *err)
{
	uint64_t room;
	bool in_memory;

	(void)deadline;
	if (temp_dir_free_space(s->local, &room, &in_memory, err))
		return -1;
	if (room >= bytes)
		return 0;
	err_set(err, ERR_FILE, "%s has %s free, but %s are needed", s->local, SIZE_TEXT(room),
		SIZE_TEXT(bytes));
	err_hint(err, "set TMPDIR to a directory with more space");
	return err_because(err, CAUSE_NO_SPACE);
}

static int free_memory(struct scratch *s, uint64_t deadline, uint64_t *bytes, struct err *err)
{
	(void)s, (void)deadline, (void)err;
	*bytes = memory_room("");
	return 0;
}

static int find_port(struct scratch *s, const unsigned ports[], uint64_t deadline, unsigned *port,
		     struct err *err)
{
	const int yes = 1; /* as etcd does, so that a port in TIME_WAIT counts as free */

	(void)s, (void)deadline, (void)err;
	for (; (*port = *ports); ports++) {
		scoped(fd) int fd = file_socket(AF_INET);
		const struct sockaddr_in address = { .sin_family = AF_INET,
						     .sin_port = htons((uint16_t)*port),
						     .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
		setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
		if (bind(fd, (const struct sockaddr *)&address, sizeof(address)) &&
		    errno == EADDRINUSE)
			break;
	}
	return 0;
}

/* Several members may share the directory, and the program. */
static char *log_path(const struct scratch *s)
{
	return mem_printf("%s/%zu.log", s->local, s->node->index);
}

/* Of our environment it gets only PATH: etcd would take every ETCD_* variable as a flag. */
static int start(struct scratch *s, const struct scratch_program *program, uint64_t deadline,
		 struct err *err)
{
	const char *search = getenv("PATH");
	scoped(mem) char *path = scratch_path(s, program->file), *log = log_path(s);
	scoped(mem) char *programs = mem_printf("PATH=%s", search ? search : "/usr/bin:/bin");
	scoped(mem) char *temporary = mem_printf("TMPDIR=%s", s->local);
	scoped(mem) char *collect =
		mem_printf("GOMEMLIMIT=%llu", (unsigned long long)program->memory_max / 4 * 3);
	scoped(fd) int log_fd = open(log, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	const char *args[SCRATCH_ARGS_MAX + 2] = { path };
	const struct child_request request = { .argv = args,
					       .env = argv(programs, temporary, collect),
					       .directory = s->local,
					       .input_fd =
						       program->input_fd ? program->input_fd : -1,
					       .output_fd = log_fd,
					       .memory_max = program->memory_max };

	(void)deadline;
	for (size_t i = 0; i < SCRATCH_ARGS_MAX && program->args[i]; i++)
		args[i + 1] = program->args[i];
	if (log_fd < 0)
		return err_errno(err, ERR_FILE, "%s", log);
	if (!child_start(&request, &s->child, err))
		return 0;
	err->code = ERR_FILE; /* REMOTE would mean that it has run, and has a log */
	return -1;
}

/* No grace period: the last members would wait for their peers, and the data is discarded. */
static int stop(struct scratch *s, const struct scratch_program *program, uint64_t deadline,
		struct err *err)
{
	(void)program, (void)deadline, (void)err;
	child_stop(&s->child, 0);
	return 0;
}

static int run(struct scratch *s, const struct scratch_program *program, uint64_t deadline,
	       struct err *err)
{
	const int failed = start(s, program, deadline, err) ||
			   child_wait(&s->child, deadline, s->node->cancel_fd, err);

	child_stop(&s->child, 0);
	if (failed)
		return err_in(err, "%s", program->title);
	return s->child.status ? err_set(err, ERR_REMOTE, "exit %d", s->child.status) : 0;
}

static int is_running(struct scratch *s, const struct scratch_program *program, uint64_t deadline,
		      bool *running, struct err *err)
{
	(void)program, (void)deadline, (void)err;
	*running = !child_ended(&s->child);
	return 0;
}

static void read_log(struct scratch *s, const struct scratch_program *program, struct buf *out)
{
	scoped(mem) char *log = log_path(s);

	(void)program;
	file_read_path(log, 0, out);
}

static int put(struct scratch *s, int fd, uint64_t size, const char *file, unsigned mode,
	       uint64_t deadline, struct err *err)
{
	scoped(mem) char *path = scratch_path(s, file), *chunk = mem_alloc(CHUNK);
	scoped(fd) int to = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);

	(void)deadline;
	for (uint64_t at = 0; at < size;) {
		ssize_t n = to < 0 ? -1 : pread(fd, chunk, CHUNK, (off_t)at);
		if (n <= 0 || file_write(to, chunk, (size_t)n))
			return err_errno(err, ERR_FILE, "cannot write %s", path);
		at += (uint64_t)n;
	}
	return 0;
}

/* Returns the descriptor, or -1. */
static int open_file(const struct scratch *s, const char *file, struct stat *st, struct err *err)
{
	scoped(mem) char *path = scratch_path(s, file);
	const int fd = stat(path, st) ? -1 : open(path, O_RDONLY | O_CLOEXEC);

	return fd < 0 ? err_errno(err, ERR_FILE, "%s", path) : fd;
}

static int head(struct scratch *s, const char *file, uint64_t deadline, struct buf *out,
		struct err *err)
{
	struct stat st;
	scoped(fd) int fd = open_file(s, file, &st, err);
	scoped(mem) char *bytes = mem_alloc(out->max);

	(void)deadline;
	if (fd < 0)
		return -1;
	const ssize_t n = read(fd, bytes, out->max);
	return n < 0 ? err_errno(err, ERR_FILE, "%s", file) : buf_add(out, bytes, (size_t)n);
}

static int read_at(void *fd, uint64_t offset, size_t len, uint8_t *to, struct err *err)
{
	return pread(*(int *)fd, to, len, (off_t)offset) < 0 ? err_errno(err, ERR_FILE, "read") : 0;
}

static int info(struct scratch *s, const char *file, struct bolt_info *out, struct err *err)
{
	struct stat st;
	scoped(fd) int fd = open_file(s, file, &st, err);

	return fd < 0 ? -1 : bolt_info_fetch(read_at, &fd, (uint64_t)st.st_size, out, err);
}

static int get(struct scratch *s, const char *file, uint64_t deadline, struct memory_file *to,
	       struct err *err)
{
	struct stat st;
	scoped(fd) int fd = open_file(s, file, &st, err);
	scoped(mem) char *chunk = mem_alloc(CHUNK);
	ssize_t n;

	(void)deadline;
	if (fd < 0 || memory_file_expect(to, (uint64_t)st.st_size + SHA256_SIZE, err))
		return -1;
	while ((n = read(fd, chunk, CHUNK)) > 0)
		if (sink_write(&to->sink, chunk, (size_t)n, err))
			return -1;
	return n ? err_errno(err, ERR_FILE, "%s", file) : snapshot_file_append_hash(to->fd, err);
}

static int remove_file(struct scratch *s, const char *file, uint64_t deadline, struct err *err)
{
	scoped(mem) char *path = scratch_path(s, file);

	(void)deadline;
	return unlink(path) && file_remove_tree(path) ? err_errno(err, ERR_FILE, "%s", path) : 0;
}

const struct scratch_driver scratch_local_driver = {
	.check_disk = check_disk,
	.free_memory = free_memory,
	.find_port = find_port,
	.run = run,
	.start = start,
	.stop = stop,
	.is_running = is_running,
	.read_log = read_log,
	.put = put,
	.head = head,
	.info = info,
	.get = get,
	.remove = remove_file,
};

/*
 * Links the program into the directory.  One on a noexec mount, such as an image volume, is copied.
 */
static int add_program(struct scratch *s, const char *program, const char *file, struct err *err)
{
	scoped(mem) char *found = child_program(program), *link = scratch_path(s, file);
	scoped(mem) char *path = realpath(found ? found : program, NULL);
	struct stat st;

	if (found && path)
		return symlink(path, link) ? err_errno(err, ERR_FILE, "%s", link) : 0;
	scoped(fd) int fd = strchr(program, '/') ? open(program, O_RDONLY | O_CLOEXEC) : -1;
	if (fd >= 0 && !fstat(fd, &st))
		return put(s, fd, (uint64_t)st.st_size, file, 0700, 0, err);
	err_set(err, ERR_FILE, "cannot find the program %s%s", program,
		strchr(program, '/') ? "" : " on the PATH");
	return err_because(err, CAUSE_MISSING);
}

int scratch_local_open(const struct scratch_settings *settings, const char *kind,
		       struct temp_dir *directory, struct scratch *out, struct err *err)
{
	const char *tmp = settings->directory ? settings->directory : getenv("TMPDIR");
	const char *etcd = settings->etcd ? settings->etcd : "etcd", *slash = strrchr(etcd, '/');
	scoped(mem) char *beside =
		mem_printf("%.*setcdutl", slash ? (int)(slash + 1 - etcd) : 0, etcd);
	const char *etcdutl = settings->etcdutl         ? settings->etcdutl
			      : file_is_missing(beside) ? "etcdutl"
							: beside;

	tmp = tmp && *tmp ? tmp : "/tmp";
	scoped(mem) char *absolute = realpath(tmp, NULL);
	if (temp_dir_make(absolute ? absolute : tmp, kind, directory, err))
		return -1;
	*out = (struct scratch){ .driver = &scratch_local_driver, .local = directory->path };
	if (mkdirat(directory->fd, "tool", 0700))
		return err_errno(err, ERR_FILE, "%s/tool", directory->path);
	if (add_program(out, etcd, SCRATCH_ETCD, err))
		return -1;
	return add_program(out, etcdutl, SCRATCH_ETCDUTL, err);
}
