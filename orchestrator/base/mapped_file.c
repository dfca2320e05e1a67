/* The list of files is global: a signal handler gets only an address. */
#include "base/mapped_file.h"

#include "base/err.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum { FILES_MAX = 8, NAME_SIZE = 512 };

/* Files beyond FILES_MAX are still mapped, but their SIGBUS kills the process without a message. */
static struct {
	_Atomic uintptr_t start; /* 0: unused. Set last, to publish the entry to the handler */
	size_t size;
	char line[NAME_SIZE + 128];
	size_t len;
} files[FILES_MAX];

static pthread_mutex_t list_lock = PTHREAD_MUTEX_INITIALIZER;

/*
 * Must be async-signal-safe. For an address outside our files it restores the default action, so
 * that the repeated access kills the process as usual.
 */
static void on_bus_error(int number, siginfo_t *info, void *context)
{
	uintptr_t at = (uintptr_t)info->si_addr;

	(void)context;
	for (size_t i = 0; i < FILES_MAX; i++) {
		uintptr_t start = files[i].start;
		if (!start || at < start || at - start >= files[i].size)
			continue;
		(void)!write(STDERR_FILENO, files[i].line, files[i].len);
		_exit(err_status(ERR_CORRUPT));
	}
	signal(number, SIG_DFL);
}

/* The signal handler cannot format text, so its message is prepared in advance. */
static void prepare_message(int fd, size_t i)
{
	char link[64], name[NAME_SIZE];

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	ssize_t len = readlink(link, name, sizeof(name) - 1);
	name[len > 0 ? len : 0] = '\0';
	for (char *c = name; *c; c++)
		if (*c < ' ' || *c > '~')
			*c = '?';
	snprintf(files[i].line, sizeof(files[i].line),
		 "error: %s was truncated while being read, or the disk failed\n",
		 len > 0 ? name : "the snapshot");
	files[i].len = strlen(files[i].line);
}

const void *mapped_file_open(int fd, size_t size)
{
	struct sigaction action = { .sa_sigaction = on_bus_error, .sa_flags = SA_SIGINFO };
	void *data = mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);

	if (data == MAP_FAILED)
		return NULL;

	pthread_mutex_lock(&list_lock);
	for (size_t i = 0; i < FILES_MAX; i++) {
		if (files[i].start)
			continue;
		prepare_message(fd, i);
		files[i].size = size;
		files[i].start = (uintptr_t)data;
		break;
	}
	sigaction(SIGBUS, &action, NULL);
	pthread_mutex_unlock(&list_lock);
	return data;
}

void mapped_file_close(const void *data, size_t size)
{
	for (size_t i = 0; i < FILES_MAX; i++)
		if (files[i].start == (uintptr_t)data)
			files[i].start = 0;
	munmap((void *)(uintptr_t)data, size);
}
