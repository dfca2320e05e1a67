/*
 * Start files often set another KUBECONFIG, and so do hooks that run before each prompt (direnv).
 * So each shell gets code of ours that runs after these, and sets KUBECONFIG and the prompt again.
 */
#include "plugin/browse/browse.h"

#include "base/child.h"
#include "base/mem.h"
#include "base/proc.h"
#include "node/quote.h"
#include "plugin/cli/output.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { SHOWN_MAX = 200, WORD_MAX = 16 * 1024, ASK_MS = 10 * 1000 };

struct shell {
	struct arena *arena;
	const struct browse_kubeconfig *config;
	const char *name;           /* of the snapshot, for the prompt */
	char *argv[5], *changes[5]; /* see browse_process_start */
};

/* Shells expand $(...) in a prompt, and a snapshot's name may come from anybody. */
static char *harmless_name(struct arena *arena, const char *shown)
{
	char *name = arena_printf(arena, "%.*s", SHOWN_MAX, shown);

	for (char *at = name; *at; at++)
		if (!isalnum((unsigned char)*at) && !strchr("-_.:+@", *at))
			*at = '?';
	return name;
}

/* For bash and zsh. */
static const char *quote_sh(const struct shell *shell, const char *word)
{
	scoped(buf) struct buf text = BUF_INIT(WORD_MAX);

	quote_word(word, &text); /* cannot fail: a path is shorter than WORD_MAX */
	return arena_strdup(shell->arena, buf_str(&text));
}

/* In fish, \\ and \' are escapes within single quotes. */
static const char *quote_fish(const struct shell *shell, const char *word)
{
	char *text = arena_alloc(shell->arena, 2 * strlen(word) + 3), *end = text;

	*end++ = '\'';
	for (; *word; word++) {
		if (*word == '\'' || *word == '\\')
			*end++ = '\\';
		*end++ = *word;
	}
	*end = '\'';
	return text;
}

static int write_start_file(const struct shell *shell, const char *name, const char *text,
			    struct err *err)
{
	return temp_dir_write(&shell->config->scratch, name, text, strlen(text), err);
}

static int setup_bash(struct shell *shell, struct err *err)
{
	static char rcfile[] = "--rcfile", interactive[] = "-i";

	shell->argv[1] = rcfile;
	shell->argv[2] = arena_printf(shell->arena, "%s/bashrc", shell->config->scratch.path);
	shell->argv[3] = interactive;
	return write_start_file(shell, "bashrc",
				arena_printf(shell->arena,
					     "[ ! -r ~/.bashrc ] || . ~/.bashrc\n"
					     "export KUBECONFIG=%s || exit\n"
					     "unset PROMPT_COMMAND\n"
					     "PS1='[%s, read-only] \\w\\$ '\n",
					     quote_sh(shell, shell->config->path), shell->name),
				err);
}

/*
 * zsh reads its start files from $ZDOTDIR: first ours, which read the user's own.  These see the
 * user's ZDOTDIR, and may change it.  If one of them ends with an error, ours ends, too; so ours
 * first installs a function that zsh calls before each prompt.
 */
static int setup_zsh(struct shell *shell, struct err *err)
{
	static char interactive[] = "-i";
	static const char second[] =
		"ZDOTDIR=\"$etcd_backup_dotdir\"\n"
		"[[ -n \"$ZDOTDIR\" ]] || unset ZDOTDIR\n"
		"[[ ! -r \"${ZDOTDIR:-$HOME}/.zshrc\" ]] || . \"${ZDOTDIR:-$HOME}/.zshrc\"\n"
		"etcd_backup_browse\n";
	const char *given = getenv("ZDOTDIR"), *folder = shell->config->scratch.path;
	const char *first = arena_printf(
		shell->arena,
		"etcd_backup_browse() {\n"
		"	emulate -L zsh\n"
		"	export KUBECONFIG=%s\n"
		"	PROMPT='[%s, read-only] %%~ %%# '\n"
		"	precmd_functions=(${precmd_functions[@]/etcd_backup_browse} "
		"etcd_backup_browse)\n"
		"}\n"
		"precmd_functions=(etcd_backup_browse)\n"
		"ZDOTDIR=%s\n"
		"[[ -n \"$ZDOTDIR\" ]] || unset ZDOTDIR\n"
		"[[ ! -r \"${ZDOTDIR:-$HOME}/.zshenv\" ]] || . \"${ZDOTDIR:-$HOME}/.zshenv\"\n"
		"etcd_backup_dotdir=\"${ZDOTDIR-}\"\n"
		"ZDOTDIR=%s\n",
		quote_sh(shell, shell->config->path), shell->name,
		quote_sh(shell, given ? given : ""), quote_sh(shell, folder));

	shell->argv[1] = interactive;
	shell->changes[3] = arena_printf(shell->arena, "ZDOTDIR=%s", folder);
	if (write_start_file(shell, ".zshenv", first, err))
		return -1;
	return write_start_file(shell, ".zshrc", second, err);
}

/* zsh always reads /etc/zshenv first, which may override our ZDOTDIR. */
static bool zsh_reads_our_files(const struct shell *shell)
{
	static const char script[] = "[ \"$ZDOTDIR\" = \"$1\" ]";
	const char *folder = shell->config->scratch.path;
	const char *const words[] = { "env",
				      arena_printf(shell->arena, "ZDOTDIR=%s", folder),
				      shell->argv[0],
				      "-f",
				      "-c",
				      script,
				      "zsh",
				      folder,
				      NULL };
	struct proc_request request = {
		.argv = words, .input_fd = -1, .deadline = deadline_in(ASK_MS), .cancel_fd = -1
	};
	scoped(buf) struct buf out = BUF_INIT(WORD_MAX), errs = BUF_INIT(WORD_MAX);
	struct err ignored = ERR_INIT;
	int status;

	return !proc_run(&request, &out, &errs, &status, &ignored) && status == 0;
}

/* fish runs the commands of -C after all start files. */
static void setup_fish(struct shell *shell)
{
	static char after[] = "-C";
	const char *path = quote_fish(shell, shell->config->path);

	shell->argv[1] = after;
	shell->argv[2] =
		arena_printf(shell->arena,
			     "set -gx KUBECONFIG %s; function fish_prompt; set -gx KUBECONFIG %s; "
			     "printf '[%s, read-only] %%s> ' (prompt_pwd); end",
			     path, path, shell->name);
}

static int setup_shell(struct shell *shell, struct err *err)
{
	const char *given = shell->argv[0], *slash = strrchr(given, '/');
	const char *name = slash ? slash + 1 : given;
	static char sh[] = "/bin/sh";

	if (strcmp(name, "bash") == 0)
		return setup_bash(shell, err);
	if (strcmp(name, "zsh") == 0 && zsh_reads_our_files(shell))
		return setup_zsh(shell, err);
	if (strcmp(name, "fish") == 0) {
		setup_fish(shell);
		return 0;
	}
	/* their only start file is $ENV, which we remove */
	if (strcmp(name, "sh") == 0 || strcmp(name, "dash") == 0)
		return 0;
	scoped(mem) char *bash = child_program("bash");
	shell->argv[0] = bash ? arena_strdup(shell->arena, bash) : sh;
	print_notice("Using %s, because the startup files of %s could point kubectl back to the "
		     "live cluster.",
		     shell->argv[0], given);
	return bash ? setup_bash(shell, err) : 0;
}

int browse_shell_start(const struct browse_kubeconfig *config, const char *shown,
		       struct browse_process *out, struct err *err)
{
	static char env[] = "ENV";
	scoped(arena) struct arena *arena = arena_new();
	const char *given = getenv("SHELL"), *name = harmless_name(arena, shown);
	struct shell shell = {
		.arena = arena,
		.config = config,
		.name = name,
		.argv = { arena_strdup(arena, given && *given ? given : "/bin/sh") },
		.changes = { arena_printf(arena, "KUBECONFIG=%s", config->path),
			     arena_printf(arena, "PS1=[%s, read-only] $ ", name), env },
	};

	return setup_shell(&shell, err) ? -1
					: browse_process_start(shell.argv, shell.changes, out, err);
}
