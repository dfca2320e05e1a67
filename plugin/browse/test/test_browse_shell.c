/*
 * test_browse_shell: the shell of a browse at a terminal: its prompt says what it is, and it sees
 * the snapshot, whatever the user's own start files set.  What zsh and fish are given is looked at
 * with bash in their place, and then with themselves.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "plugin/browse/browse.h"

#include <poll.h>
#include <pty.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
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

/* In the child of a forkpty: as cmd_browse does. */
static int run_shell(const char *home, const char *rc, const char *shell, const char *name)
{
	struct browse_kubeconfig config = { .path = mem_strdup("/a place/it's") };
	struct err err = ERR_INIT;
	struct browse_process child;
	int status = BAD;

	setenv("HOME", home, 1);
	setenv("SHELL", shell, 1);
	setenv("ENV", rc, 1); /* what sh reads */
	setenv("KUBECONFIG", "/of/the/user", 1);
	setenv("TERM", "dumb", 1);
	setenv("HISTFILE", "", 1);
	if (temp_dir_make(home, "browse", &config.scratch, &err) ||
	    browse_shell_start(&config, name, &child, &err))
		return BAD;
	while (!browse_process_ended(&child, &status))
		poll(NULL, 0, 20);
	browse_kubeconfig_remove(&config);
	return status;
}

/* Reads until the words were seen. */
static bool read_until(int fd, const char *words)
{
	uint64_t end = deadline_in(WAIT_MS);

	while (!strstr(seen, words) && len < SEEN_MAX - 1) {
		struct pollfd one = { fd, POLLIN, 0 };
		if (poll(&one, 1, ms_until(end)) <= 0)
			return false;
		ssize_t n = read(fd, seen + len, SEEN_MAX - 1 - len);
		if (n <= 0)
			return strstr(seen, words) != NULL;
		for (ssize_t i = 0; i < n; i++) /* strstr must see all of it */
			if (!seen[len + (size_t)i])
				seen[len + (size_t)i] = '?';
		len += (size_t)n;
		seen[len] = '\0';
	}
	return strstr(seen, words) != NULL;
}

/*
 * Types a line at the prompt of a shell that was started with that file in the home folder; what it
 * says stands in `seen`.
 */
static void talk_at(const char *rcfile, const char *rc, const char *shell, const char *name,
		    const char *prompt, const char *line)
{
	char home[] = "/tmp/test-browse-shell-XXXXXX";
	int fd, status = 0;

	memset(seen, 0, sizeof(seen));
	len = 0;
	CHECK(mkdtemp(home));
	scoped(mem) char *path = mem_printf("%s/%s", home, rcfile);
	scoped(mem) char *make = mem_printf("mkdir -p $(dirname %s)", path);
	scoped(mem) char *clear = mem_printf("rm -r %s", home);
	CHECK(!system(make));
	write_text(path, rc);
	fflush(NULL);
	pid_t pid = forkpty(&fd, NULL, NULL, NULL);
	if (pid == 0)
		_exit(run_shell(home, path, shell, name));
	CHECK(pid > 0);
	CHECK(read_until(fd, prompt));
	CHECK(write(fd, line, strlen(line)) == (ssize_t)strlen(line));
	CHECK(read_until(fd, "the end"));
	CHECK(write(fd, "exit 7\n", 7) == 7);
	read_until(fd, "nothing says this");
	CHECK(waitpid(pid, &status, 0) == pid && WIFEXITED(status));
	CHECK_INT(WEXITSTATUS(status), 7);
	close(fd);
	CHECK(!system(clear));
}

static void talk(const char *rc, const char *shell, const char *name, const char *prompt,
		 const char *line)
{
	talk_at(".bashrc", rc, shell, name, prompt, line);
}

static const char files[] = "PS1='mine> '\nPROMPT_COMMAND='PS1=\"again> \"'\nexport "
			    "KUBECONFIG=/of/the/rc\nsaid=by-the-rc\n";

static void test_bash(void)
{
	talk(files, "/bin/bash", "20261122-one", "[20261122-one, read-only] ",
	     "sh -c 'echo \"$KUBECONFIG $0\"' $said; ls -l /proc/$$/fd; echo the e''nd\n");
	CHECK_HAS(seen, "/a place/it's by-the-rc");
	CHECK(!strstr(seen, "mine> "));
	CHECK(!strstr(seen, "again> "));
	CHECK(!strstr(seen, "/etcd-backup-browse-")); /* nothing of ours stays open in it */
}

/* A name is not run. */
static void test_name(void)
{
	talk("", "/bin/bash", "a'$(echo x)`b`", "[a???echo?x??b?, read-only] ", "echo the e''nd\n");
}

static void test_sh(void)
{
	talk(files, "/bin/sh", "one", "[one, read-only] $ ",
	     "echo \"=$KUBECONFIG$said\"; echo the e''nd\n");
	CHECK_HAS(seen, "=/a place/it's\r\n");
}

/* With a script for a shell, which is called so. */
static void talk_to(const char *called, const char *script, const char *prompt)
{
	char folder[] = "/tmp/test-browse-shell-XXXXXX";

	CHECK(mkdtemp(folder));
	scoped(mem) char *path = mem_printf("%s/%s", folder, called);
	write_text(path, script);
	CHECK(!chmod(path, 0700));
	talk(files, path, "one", prompt, "echo \"=$KUBECONFIG\"; echo the e''nd\n");
	CHECK_HAS(seen, "=/a place/it's\r\n");
	CHECK(!unlink(path) && !rmdir(folder));
}

/* The user's .zshenv sends it to the user's .zshrc, which is our .bashrc here. */
static void test_zsh(void)
{
	talk_to("zsh",
		"#!/bin/bash\n"
		"[ \"$1\" != -f ] || exec bash \"${@:2}\"\n"
		"emulate() { :; }\n"
		"mkdir ~/dot; echo 'ZDOTDIR=~/dot' >~/.zshenv; cp ~/.bashrc ~/dot/.zshrc\n"
		". \"$ZDOTDIR/.zshenv\"; . \"$ZDOTDIR/.zshrc\"\n"
		"echo \"$said, then ${ZDOTDIR#\"$HOME\"}, ${precmd_functions[*]}\"\n"
		"rm -r ~/dot ~/.zshenv\n"
		"PS1=$PROMPT exec bash --norc -i\n",
		"[one, read-only] %~ %# ");
	CHECK_HAS(seen, "by-the-rc, then /dot, etcd_backup_browse\r\n");
}

/* One whose /etc/zshenv sets ZDOTDIR never comes to our files. */
static void test_other_zsh(void)
{
	talk_to("zsh", "#!/bin/sh\nZDOTDIR=/etc/zsh; [ $1 = -f ] && eval \"$3\"\n",
		"[one, read-only] ");
	CHECK_HAS(seen, "bash, .../tmp/test-browse-shell-");
}

static void test_fish(void)
{
	talk_to("fish", "#!/bin/sh\necho \"$1 $2\"\nexec bash --norc -i\n", "[one, read-only] $ ");
	CHECK_HAS(seen, "-C set -gx KUBECONFIG '/a place/it\\'s'; function fish_prompt; ");
}

/* Its start file sets all that we set; zsh's has it set again before each prompt. */
static void talk_real(const char *shell, const char *rcfile, const char *rc)
{
	scoped(mem) char *missing = mem_printf("there is no %s", shell);

	if (access(shell, X_OK))
		SKIP(missing);
	talk_at(rcfile, rc, shell, "one", "[one, read-only] ",
		"echo \"=$KUBECONFIG $said\"; echo the e''nd\n");
	CHECK_HAS(seen, "=/a place/it's by-the-rc\r\n");
	CHECK(!strstr(seen, "mine> ") && !strstr(seen, "again> "));
}

static void test_real_zsh(void)
{
	talk_real("/usr/bin/zsh", ".zshrc",
		  "PROMPT='mine> '\nexport KUBECONFIG=/of/the/rc\nsaid=by-the-rc\n"
		  "precmd() { PROMPT='again> '; export KUBECONFIG=/again }\n");
}

/* With that folder fish makes no completions of all manual pages, beside us. */
static void test_real_fish(void)
{
	talk_real("/usr/bin/fish", ".config/fish/config.fish",
		  "mkdir -p ~/.local/share/fish/generated_completions\n"
		  "set -gx KUBECONFIG /of/the/rc\nset -g said by-the-rc\n"
		  "function fish_prompt; echo 'mine> '; end\n");
}

static void test_other(void)
{
	talk(files, "/bin/tcsh", "one", "[one, read-only] ",
	     "echo \"=$KUBECONFIG $said\"; echo the e''nd\n");
	CHECK_HAS(seen, "bash, .../bin/tcsh");
	CHECK_HAS(seen, "=/a place/it's by-the-rc\r\n");
}

TESTS(TEST(test_bash), TEST(test_name), TEST(test_sh), TEST(test_zsh), TEST(test_other_zsh),
      TEST(test_fish), TEST(test_other), TEST(test_real_zsh), TEST(test_real_fish))
