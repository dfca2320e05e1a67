#include "plugin/cli/complete.h"

#include "base/http.h"
#include "kube/kubeconfig.h"
#include "play/journal.h"
#include "play/playbook.h"
#include "plugin/cli/profile.h"

#include <ctype.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/time.h>
#include <unistd.h>

enum { LIMIT_US = 250 * 1000 };

/* Cobra's ShellCompDirective: whether the shell also offers file names. */
enum directive { FILES_TOO = 0, NO_FILES = 4 };

bool complete_asked(int *argc, char ***argv)
{
	const char *base = strrchr((*argv)[0], '/');

	if (strncmp(base ? base + 1 : (*argv)[0], "kubectl_complete-", 17) == 0)
		return *argc > 1;
	if (*argc < 3 || strcmp((*argv)[1], "__complete") != 0)
		return false;
	--*argc;
	++*argv;
	return true;
}

static void give_up(int signal)
{
	ssize_t sent = write(STDOUT_FILENO, ":4\n", 3);

	(void)signal;
	(void)sent;
	_exit(0);
}

static void be_quick_and_silent(void)
{
	const struct itimerval limit = { .it_value.tv_usec = LIMIT_US };
	int null = open("/dev/null", O_WRONLY | O_CLOEXEC);

	dup2(null, STDERR_FILENO);
	signal(SIGALRM, give_up);
	setitimer(ITIMER_REAL, &limit, NULL);
}

/* The words of "none|zstd[:N]|gzip[:N]". */
static enum directive offer_words(const char *words)
{
	for (; *words; words += strcspn(words, "|"), words += *words == '|')
		print_line("%.*s", (int)strcspn(words, "|[] "), words);
	return NO_FILES;
}

static enum directive offer_commands(void)
{
	for (const struct command *const *c = commands; *c; c++)
		if (!strchr((*c)->name, ' ')) /* the usage of the first word offers the second */
			print_line("%s\t%s", (*c)->name, (*c)->about);
	return NO_FILES;
}

static void print_flags(const struct flag *flag)
{
	for (; flag->name; flag++)
		print_line("--%s\t%s", flag->name, flag->about);
}

static enum directive offer_flags(const struct command *command)
{
	for (size_t i = 0; command && command->flags[i]; i++)
		print_flags(command->flags[i]);
	print_flags(global_flags);
	return NO_FILES;
}

static int print_snapshot(void *arg, const struct store_object *object, struct err *err)
{
	(void)arg;
	(void)err;
	if (text_ends(object->name, ".json") && !text_ends(object->name, ".drill.json"))
		print_line("%.*s", (int)strlen(object->name) - 5, object->name);
	return 0;
}

/* SFTP stores are not listed: an SSH login is slow and may wait for a hardware key. */
static enum directive offer_snapshots(struct options *opts)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(store) struct store *store = NULL;

	if (profile_apply(opts, arena, NO_ERR) || !opts->store.from)
		return FILES_TOO;
	print_line("latest\tThe newest snapshot");
	http_init();
	if (strncmp(opts->store.from, "sftp:", 5) != 0 &&
	    !store_options_open(&opts->store, opts->store.from, -1, &store, NO_ERR))
		store_list(store, "", print_snapshot, NULL, NO_ERR);
	return FILES_TOO;
}

static int print_run(void *arg, const struct journal_story *story, const struct err *bad)
{
	(void)arg;
	if (!bad)
		print_line("%s\t%s of %s: %s", story->run, tree_string(story->header, "playbook"),
			   story->cluster, story->outcome ? story->outcome : "unfinished");
	return 0;
}

static enum directive offer_runs(void)
{
	scoped(arena) struct arena *arena = arena_new();

	journal_each(NULL, NULL, arena, print_run, NULL);
	return NO_FILES;
}

static enum directive offer_playbooks(void)
{
	for (const struct playbook_text *one = playbook_texts; one->name; one++)
		print_line("%s", one->name);
	return NO_FILES;
}

static enum directive offer_contexts(const struct options *opts)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *names = kubeconfig_contexts(&opts->kube, arena, NO_ERR);

	for (const struct tree *at = names ? names->first : NULL; at; at = at->next)
		print_line("%s", tree_text(at));
	return NO_FILES;
}

static enum directive offer_values(const struct options *opts, const struct flag *flag)
{
	const char *value = flag->value ? flag->value : "";

	if (strchr(value, '|') || flag->kind == FLAG_OUTPUT)
		return offer_words(value);
	for (const struct safety_check *c = safety_checks; flag->kind == FLAG_CHECKS && c->name;
	     c++)
		if (command_can_ignore(command_find(opts->command), c->name))
			print_line("%s\t%s", c->name, c->accepts);
	if (strcmp(flag->name, "context") == 0)
		return offer_contexts(opts);
	return strcmp(value, "FILE") == 0 || strcmp(value, "URL") == 0 ? FILES_TOO : NO_FILES;
}

/* The command's usage, such as "[RUN [SNAPSHOT]]", says what belongs in this position. */
static enum directive offer_arguments(struct options *opts)
{
	const struct command *command = command_find(opts->command);
	const char *word = command && command->usage ? command->usage : "";

	for (size_t i = 0; i < opts->arg_count && *word; i++)
		word += strcspn(word, " "), word += strspn(word, " ");
	word += *word == '[';
	if (strncmp(word, "SNAPSHOT", 8) == 0)
		return offer_snapshots(opts);
	if (strncmp(word, "RUN", 3) == 0)
		return offer_runs();
	if (strncmp(word, "NAME", 4) == 0)
		return offer_playbooks();
	if (islower((unsigned char)*word))
		return offer_words(word);
	return strncmp(word, "FILE", 4) == 0 || opts->program_args ? FILES_TOO : NO_FILES;
}

void complete(int argc, char *argv[])
{
	char *word = argv[argc - 1], *equals = word[0] == '-' ? strchr(word, '=') : NULL;
	struct options opts;
	enum directive directive = NO_FILES;

	be_quick_and_silent();
	if (equals)
		*equals = '\0'; /* a flag whose value is still missing */
	int failed = options_parse(equals ? argc : argc - 1, argv, &opts, NO_ERR);
	if (opts.incomplete)
		directive = offer_values(&opts, opts.incomplete);
	else if (word[0] == '-' && !equals)
		directive = offer_flags(command_find(opts.command));
	else if (opts.command)
		directive = offer_arguments(&opts);
	else if (!failed)
		directive = offer_commands();
	print_line(":%d", directive);
}
