#include "plugin/browse/browse.h"

#include <ctype.h>
#include <unistd.h>

enum { SHOWN_MAX = 200 };

int browse_command_start(const char *const argv[], const char *const changes[], struct child *out,
			 struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *program = child_program(argv[0]);
	const struct child_request request = { .program = program,
					       .argv = argv,
					       .env = child_environment(arena, changes),
					       .input_fd = STDIN_FILENO,
					       .output_fd = STDOUT_FILENO,
					       .error_fd = STDERR_FILENO,
					       .asks_user = true };

	return program ? child_start(&request, out, err)
		       : err_set(err, ERR_REMOTE, "cannot find the program %s", argv[0]);
}

/* Shells expand $(...) in a prompt, and a snapshot's name may come from anybody. */
static char *harmless_name(struct arena *arena, const char *shown)
{
	char *name = arena_printf(arena, "%.*s", SHOWN_MAX, shown);

	for (char *at = name; *at; at++)
		if (!isalnum((unsigned char)*at) && !strchr("-_.:+@", *at))
			*at = '?';
	return name;
}

int browse_shell_start(const struct browse_kubeconfig *config, const char *shown, struct child *out,
		       struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *bash = child_program("bash");
	char *kubeconfig = arena_printf(arena, "KUBECONFIG=%s", config->path);
	char *prompt = arena_printf(arena, "PS1=[%s, read-only] $ ", harmless_name(arena, shown));

	/* without the user's settings, bash would cut their history file to 500 lines */
	return browse_command_start(argv(bash ? bash : "/bin/sh", bash ? "--norc" : NULL),
				    argv(kubeconfig, prompt, "ENV", "PROMPT_COMMAND", "HISTFILE="),
				    out, err);
}
