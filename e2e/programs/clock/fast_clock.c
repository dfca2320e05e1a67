/*
 * For LD_PRELOAD: lets days pass in minutes.  lib/fast-clock.bash has the commands.
 *
 * The program's own calls see a clock that is off by the milliseconds in $FAST_CLOCK/offset.  Its
 * libraries see the real one, or no certificate would be valid.  With $FAST_CLOCK_STEPS, a byte in
 * the pipe "step" ends archive's pause between two looks, and a byte in "done" says that it has
 * looked.  With $KILL_AT_SYNC, that call of fsync() is the program's last.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

enum { LOOK_MS = 2000, YEAR_S = 366 * 24 * 3600 };

static const volatile int64_t *offset_ms;
static uintptr_t program_start, program_size;
static int step_fd = -1, done_fd = -1;

#define IS_PROGRAM() ((uintptr_t)__builtin_return_address(0) - program_start < program_size)

__attribute__((constructor)) static void begin(void)
{
	const char *path = getenv("FAST_CLOCK");
	const int directory = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	const int fd = openat(directory, "offset", O_RDONLY | O_CLOEXEC);
	const ElfW(Phdr) *headers = (const void *)getauxval(AT_PHDR);

	offset_ms = mmap(NULL, sizeof(*offset_ms), PROT_READ, MAP_SHARED, fd, 0);
	if (offset_ms == MAP_FAILED)
		abort();
	if (getenv("FAST_CLOCK_STEPS")) {
		step_fd = openat(directory, "step", O_RDWR | O_CLOEXEC);
		done_fd = openat(directory, "done", O_RDWR | O_CLOEXEC);
	}
	close(fd);
	close(directory);
	program_start = (uintptr_t)headers;
	for (size_t i = 0; i < getauxval(AT_PHNUM); i++)
		if (headers[i].p_flags & PF_X)
			program_size = headers[i].p_vaddr + headers[i].p_memsz;
}

static int read_clock(clockid_t id, bool is_shifted, struct timespec *out)
{
	static int (*real)(clockid_t, struct timespec *);

	if (!real)
		*(void **)&real = dlsym(RTLD_NEXT, "clock_gettime");
	const int failed = real(id, out);
	if (failed || !is_shifted)
		return failed;
	const int64_t seconds = out->tv_sec + (id == CLOCK_REALTIME ? 0 : YEAR_S);
	const int64_t ns = seconds * 1000000000 + out->tv_nsec + *offset_ms * 1000000;
	*out = (struct timespec){ ns / 1000000000, ns % 1000000000 };
	return 0;
}

int clock_gettime(clockid_t id, struct timespec *out)
{
	return read_clock(id, IS_PROGRAM(), out);
}

time_t time(time_t *out)
{
	struct timespec now = { 0 };

	read_clock(CLOCK_REALTIME, IS_PROGRAM(), &now);
	if (out)
		*out = now.tv_sec;
	return now.tv_sec;
}

int poll(struct pollfd *fds, nfds_t count, int ms)
{
	const struct timespec timeout = { ms / 1000, ms % 1000 * 1000000L };
	static bool has_stepped;
	char byte = 0;

	if (step_fd < 0 || count != 1 || ms != LOOK_MS || !IS_PROGRAM())
		return ppoll(fds, count, ms < 0 ? NULL : &timeout, NULL);
	if (has_stepped && write(done_fd, &byte, 1) != 1)
		abort();
	struct pollfd both[] = { *fds, { step_fd, POLLIN, 0 } };
	ppoll(both, 2, &timeout, NULL);
	has_stepped = both[1].revents && read(step_fd, &byte, 1) == 1;
	*fds = both[0];
	return fds->revents != 0;
}

/* A disk would take longer for each segment than all the rest. */
int fsync(int fd)
{
	static long calls;
	const char *fatal = getenv("KILL_AT_SYNC");

	(void)fd;
	if (fatal && ++calls == strtol(fatal, NULL, 10))
		raise(SIGKILL);
	return 0;
}
