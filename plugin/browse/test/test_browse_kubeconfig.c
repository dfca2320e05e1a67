/*
 * test_browse_kubeconfig: the kubeconfig of a browse, which has a client's key: one that was killed
 * leaves it, and the next removes it.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "plugin/browse/browse.h"

#include <dirent.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static size_t count_in(const char *directory)
{
	DIR *dir = opendir(directory);
	size_t count = 0;

	while (dir && readdir(dir))
		count++;
	closedir(dir);
	return count - 2; /* . and .. */
}

static int write_config(const char *given, struct browse_kubeconfig *out, struct err *err)
{
	struct certificate certificate = { .ca = BUF_INIT(10),
					   .cert = BUF_INIT(10),
					   .key = BUF_INIT(10) };
	struct browse_settings settings = { .write_kubeconfig = given };
	struct browse browse = { .settings = &settings,
				 .certificate = &certificate,
				 .name = "one" };

	return browse_kubeconfig_write(&browse, 7, out, err);
}

/* A browse that writes its own and is killed. */
static void one_is_killed(void)
{
	struct err err = ERR_INIT;
	struct browse_kubeconfig config;
	int status = 0;

	fflush(NULL);
	pid_t pid = fork();
	if (pid == 0) {
		if (!write_config(NULL, &config, &err))
			kill(getpid(), SIGKILL);
		_exit(1);
	}
	CHECK(waitpid(pid, &status, 0) == pid && WIFSIGNALED(status));
}

static void test_killed(void)
{
	char directory[] = "/tmp/test-browse-config-XXXXXX";
	struct browse_kubeconfig mine, next;
	struct err err = ERR_INIT;
	struct stat st;

	CHECK(mkdtemp(directory));
	setenv("XDG_RUNTIME_DIR", directory, 1);
	CHECK_INT(write_config(NULL, &mine, &err), 0);
	CHECK(!stat(mine.path, &st) && (st.st_mode & 0777) == 0600);
	one_is_killed();
	CHECK_INT(count_in(directory), 2);
	CHECK_INT(write_config(NULL, &next, &err), 0);
	CHECK_INT(count_in(directory), 2); /* mine is at work */
	CHECK(!access(mine.path, R_OK) && !access(next.path, R_OK));
	browse_kubeconfig_remove(&mine);
	browse_kubeconfig_remove(&next);
	CHECK_INT(count_in(directory), 0);
	CHECK(!rmdir(directory));
}

static void test_given(void)
{
	char directory[] = "/tmp/test-browse-config-XXXXXX";
	struct browse_kubeconfig config, other;
	struct err err = ERR_INIT;

	CHECK(mkdtemp(directory));
	scoped(mem) char *path = mem_printf("%s/past.yaml", directory);
	CHECK_INT(write_config(path, &config, &err), 0);
	CHECK_STR(config.path, path);
	/* nobody's file is written over, or removed */
	CHECK_INT(write_config(path, &other, &err), -1);
	CHECK_INT(err.code, ERR_FILE);
	CHECK_INT(count_in(directory), 1);
	browse_kubeconfig_remove(&config);
	CHECK(!rmdir(directory));
}

/* The hint names what is to be set: the one that was taken. */
static void test_no_room(void)
{
	char directory[] = "/tmp/test-browse-config-XXXXXX",
	     file[] = "/tmp/test-browse-file-XXXXXX";
	scoped(fd) int fd = mkstemp(file);
	struct browse_kubeconfig config;
	struct err err = ERR_INIT;
	struct rlimit all;

	CHECK(fd >= 0 && mkdtemp(directory));
	unsetenv("XDG_RUNTIME_DIR");
	setenv("TMPDIR", file, 1);
	CHECK_INT(write_config(NULL, &config, &err), -1);
	CHECK_HAS(err.hint, "set TMPDIR to");
	setenv("XDG_RUNTIME_DIR", directory, 1);
	signal(SIGXFSZ, SIG_IGN);
	CHECK(!getrlimit(RLIMIT_FSIZE, &all));
	const struct rlimit none = { 0, all.rlim_max };
	CHECK(!setrlimit(RLIMIT_FSIZE,
			 &none)); /* as a full disk: it takes directories, and no bytes */
	CHECK_INT(write_config(NULL, &config, &err), -1);
	CHECK(!setrlimit(RLIMIT_FSIZE, &all));
	CHECK_HAS(err.hint, "set XDG_RUNTIME_DIR to");
	CHECK(!rmdir(directory) && !unlink(file));
}

TESTS(TEST(test_killed), TEST(test_given), TEST(test_no_room))
