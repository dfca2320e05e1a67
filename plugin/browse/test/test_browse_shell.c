/*
 * test_browse_shell: the shell of a browse at a terminal: its prompt says what it is, and it sees
 * the snapshot, whatever the user's own start files set.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "plugin/browse/browse.h"

#include <poll.h>
#include <pty.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SEEN_MAX = 32 * 1024, WAIT_MS = 20 * 1000, BAD = 99 };

static char seen[SEEN_MAX];
static size_t len;

static void write_text(const char *path, const char *text)
{
	FILE *file = fopen(path, "we");

	CHECK(file && fputs(text, file) >= 0 && fclose(file) == 0);
}

/* In the child of a forkpty.  `path`: where to look for bash. */
static int run_shell(const char *home, const char *rc, const char *path, const char *name)
{
	static char file[] = "/a place/it's";
	struct browse_kubeconfig config = { .path = file };
	struct err err = ERR_INIT;
	struct child child;

	setenv("HOME", home, 1);
	setenv("PATH", path, 1);
	setenv("PROMPT_COMMAND", "KUBECONFIG=/of/the/hook", 1);
	setenv("ENV", rc, 1); /* what sh reads */
	setenv("KUBECONFIG", "/of/the/user", 1);
	setenv("TERM", "dumb", 1);
	unsetenv("HISTFILE");
	if (browse_shell_start(&config, name, &child, &err))
		return BAD;
	while (!child_ended(&child))
		poll(NULL, 0, 20);
	return child.status;
}

/* Reads until the words were seen. */
static bool read_until(int fd, const char *message)
{
	uint64_t end = deadline_in(WAIT_MS);

	while (!strstr(seen, message) && len < SEEN_MAX - 1) {
		struct pollfd one = { fd, POLLIN, 0 };
		if (poll(&one, 1, ms_until(end)) <= 0)
			return false;
		ssize_t n = read(fd, seen + len, SEEN_MAX - 1 - len);
		if (n <= 0)
			return strstr(seen, message) != NULL;
		for (ssize_t i = 0; i < n; i++) /* strstr must see all of it */
			if (!seen[len + (size_t)i])
				seen[len + (size_t)i] = '?';
		len += (size_t)n;
		seen[len] = '\0';
	}
	return strstr(seen, message) != NULL;
}

/* Types a line at the prompt; what the shell says stands in `seen`. */
static void talk(const char *path, const char *name, const char *prompt, const char *line)
{
	char home[] = "/tmp/test-browse-shell-XXXXXX";
	int fd, status = 0;

	memset(seen, 0, sizeof(seen));
	len = 0;
	CHECK(mkdtemp(home));
	scoped(mem) char *rc = mem_printf("%s/.bashrc", home);
	write_text(rc, "PS1='mine> '\nexport KUBECONFIG=/of/the/rc\n");
	fflush(NULL);
	pid_t pid = forkpty(&fd, NULL, NULL, NULL);
	if (pid == 0)
		_exit(run_shell(home, rc, path, name));
	CHECK(pid > 0);
	CHECK(read_until(fd, prompt));
	CHECK(write(fd, line, strlen(line)) == (ssize_t)strlen(line));
	CHECK(read_until(fd, "the end"));
	CHECK(write(fd, "exit 7\n", 7) == 7);
	read_until(fd, "nothing says this");
	CHECK(waitpid(pid, &status, 0) == pid && WIFEXITED(status));
	CHECK_INT(WEXITSTATUS(status), 7);
	close(fd);
	CHECK(!unlink(rc) && !rmdir(home)); /* it has written no history */
}

static const char ask[] = "echo \"=$KUBECONFIG $0\"; echo the e''nd\n";

static void test_bash(void)
{
	talk("/bin", "20261122-one", "[20261122-one, read-only] $ ", ask);
	CHECK_HAS(seen, "=/a place/it's /bin/bash\r\n");
}

static void test_no_bash(void)
{
	talk("/nowhere", "one", "[one, read-only] $ ", ask);
	CHECK_HAS(seen, "=/a place/it's /bin/sh\r\n");
}

/* A name is not run. */
static void test_name(void)
{
	talk("/bin", "a'$(echo x)`b`", "[a???echo?x??b?, read-only] ", ask);
}

TESTS(TEST(test_bash), TEST(test_no_bash), TEST(test_name))
