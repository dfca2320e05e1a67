/* completion: makes shells complete the command line; complete.c answers them. */
#include "plugin/cli/options.h"

#include <errno.h>
#include <unistd.h>

#define PROGRAM "kubectl-etcd_backup"
#define LINK "kubectl_complete-etcd_backup"

/* The link is beside the program on the PATH. */
static int change_link(bool install, struct err *err)
{
	scoped(mem) char *program = child_program(PROGRAM);
	char target[sizeof(PROGRAM) + 1] = "";

	if (!program) {
		err_set(err, ERR_FILE, PROGRAM " is not on the PATH, so kubectl cannot find it");
		return err_hint(err, "add its directory to the PATH first");
	}
	scoped(mem) char *path =
		mem_printf("%.*s" LINK, (int)(strlen(program) - strlen(PROGRAM)), program);
	const bool exists = readlink(path, target, sizeof(target) - 1) >= 0;
	if (exists ? !text_same(target, PROGRAM) : errno != ENOENT)
		return err_set(err, ERR_FILE, "%s is not a link to " PROGRAM, path);
	if (exists != install && (install ? symlink(PROGRAM, path) : unlink(path))) {
		err_errno(err, ERR_FILE, "%s", path);
		return install ? err_hint(err, "sudo ln -s " PROGRAM " %s", path)
			       : err_hint(err, "sudo rm %s", path);
	}
	print_notice(install ? "Completion for kubectl is installed: %s"
			     : "Completion for kubectl is uninstalled: %s",
		     path);
	return 0;
}

/* bash also splits words at = and :, so the script splits the line itself. */
static const char bash[] =
	"_etcd_backup() {\n"
	"	local cur=${COMP_WORDS[COMP_CWORD]} words\n"
	"	read -ra words <<<\"${COMP_LINE:0:COMP_POINT}.\"\n"
	"	words[${#words[@]}-1]=${words[${#words[@]}-1]%.}\n"
	"	[ \"$cur\" != = ] || cur=\n"
	"	COMPREPLY=($(compgen -W \"$(" PROGRAM
	" __complete \"${words[@]:1}\" | sed '/^:/d; s/\t.*//')\" -- \"$cur\"))\n"
	"}\n"
	"complete -o default -F _etcd_backup " PROGRAM "\n";

static const char zsh[] =
	"_etcd_backup() {\n"
	"	compadd -- ${(f)\"$(" PROGRAM
	" __complete \"${(@)words[2,CURRENT]}\" | sed '/^:/d; s/\t.*//')\"} || _files\n"
	"}\n"
	"compdef _etcd_backup " PROGRAM "\n";

static const char fish[] =
	"complete -c " PROGRAM " -a '(" PROGRAM
	" __complete (commandline -opc)[2..] (commandline -ct) | string match -v \":*\")'\n";

static const struct shell {
	const char *name, *script;
} shells[] = { { "bash", bash }, { "zsh", zsh }, { "fish", fish } };

static int cmd_completion(const struct options *opts, struct err *err)
{
	const struct shell *shell = NULL;

	for (size_t i = 0; opts->arg_count && i < LENGTH(shells); i++)
		if (strcmp(opts->args[0], shells[i].name) == 0)
			shell = &shells[i];
	if (opts->install + opts->uninstall + opts->arg_count != 1 || (opts->arg_count && !shell))
		return err_set(err, ERR_USAGE,
			       "expected one of --install, --uninstall, bash, zsh or fish");
	if (!shell)
		return change_link(opts->install, err);
	print_raw(shell->script, strlen(shell->script));
	return print_flush(err);
}

static const struct flag completion_flags[] = {
	{ GROUP_ACTION, "install", 0, FLAG_BOOL, OPTION(install), NULL,
	  "Create the link " LINK " beside the program" },
	{ GROUP_ACTION, "uninstall", 0, FLAG_BOOL, OPTION(uninstall), NULL,
	  "Remove the link; do this before uninstalling with krew" },
	{ 0 },
};

const struct command completion_command = {
	.name = "completion",
	.usage = "[bash|zsh|fish]",
	.args_max = 1,
	.about = "Set up shell completion for commands, flags and names",
	.details = "kubectl gets completions from a program called " LINK ".\n"
		   "--install creates a link with that name, which works for all shells.\n"
		   "\n"
		   "Given the name of a shell, prints a completion script for running the program\n"
		   "directly as " PROGRAM ".",
	.examples = "  # kubectl etcd-backup <TAB>\n"
		    "  kubectl etcd-backup completion --install\n"
		    "\n"
		    "  # " PROGRAM " <TAB>, in ~/.bashrc\n"
		    "  source <(" PROGRAM " completion bash)\n",
	.flags = { completion_flags },
	.run = cmd_completion,
};
