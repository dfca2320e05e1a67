#include "plugin/browse/browse.h"

#include "base/child.h"
#include "base/mem.h"

#include <ctype.h>
#include <string.h>

enum { SHOWN_MAX = 200 };

/* Shells expand $(...) in a prompt, and a snapshot's name may come from anybody. */
static char *harmless_name(struct arena *arena, const char *shown)
{
	char *name = arena_printf(arena, "%.*s", SHOWN_MAX, shown);

	for (char *at = name; *at; at++)
		if (!isalnum((unsigned char)*at) && !strchr("-_.:+@", *at))
			*at = '?';
	return name;
}

int browse_shell_start(const struct browse_kubeconfig *config, const char *shown,
		       struct browse_process *out, struct err *err)
{
	static char sh[] = "/bin/sh", norc[] = "--norc", env[] = "ENV", hook[] = "PROMPT_COMMAND";
	/* without the user's settings, bash would cut their history file to 500 lines */
	static char no_history[] = "HISTFILE=";
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *bash = child_program("bash");
	char *kubeconfig = arena_printf(arena, "KUBECONFIG=%s", config->path);
	char *prompt = arena_printf(arena, "PS1=[%s, read-only] $ ", harmless_name(arena, shown));
	char *const argv[] = { bash ? bash : sh, bash ? norc : NULL, NULL };
	char *const changes[] = { kubeconfig, prompt, env, hook, no_history, NULL };

	return browse_process_start(argv, changes, out, err);
}
