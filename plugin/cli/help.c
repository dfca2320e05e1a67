#include "plugin/cli/help.h"

enum { WIDTH = 100, ABOUT_COLUMN = 36 };

static const char *const titles[GROUP_COUNT] = {
	[GROUP_ACTION] = "What to do",
	[GROUP_PROFILE] = "Profile",
	[GROUP_STORE] = "Storage",
	[GROUP_NODES] = "Node access",
	[GROUP_OUTPUT] = "Output",
	[GROUP_API] = "Kubernetes API",
	[GROUP_SSH] = "SSH",
	[GROUP_DIRECT] = "Direct access to etcd",
	[GROUP_S3] = "S3",
	[GROUP_MONITORING] = "Monitoring",
	[GROUP_GENERAL] = "Every command",
};

/* from docs/, by the Makefile */
extern const char text_disaster_txt[], text_replace_node_txt[], text_profile_txt[];

/* In an emergency the program may be all that the user has, so it carries these pages. */
static const struct page {
	const char *name, *about, *text;
} pages[] = {
	{ "disaster", "The control plane is dead", text_disaster_txt },
	{ "replace-node", "One node is gone", text_replace_node_txt },
	{ "profile", "What is set once for a cluster", text_profile_txt },
	{ 0 },
};

const char *help_page(const char *name)
{
	for (const struct page *page = pages; page->name; page++)
		if (text_same(page->name, name))
			return page->text;
	return NULL;
}

/* Word-wraps `text`, indented to `column`.  The cursor must already be in that column. */
static void print_wrapped(const char *text, int column)
{
	const size_t terminal = terminal_width(stdout);
	const int width = terminal && terminal < WIDTH ? (int)terminal : WIDTH;
	int at = column;

	while (*text) {
		int len = (int)strcspn(text, " ");
		if (at > column && at + 1 + len > width) {
			printf("\n%*s", column, "");
			at = column;
		}
		at += printf("%s%.*s", at > column ? " " : "", len, text);
		text += len + (text[len] == ' ');
	}
	printf("\n");
}

static void print_flag(const struct command *command, const struct flag *flag)
{
	char variable[FLAG_VARIABLE_SIZE], letter[] = "-x,";
	const bool has_variable = flag_variable(flag, variable);

	letter[1] = flag->letter;
	int at = printf("  %-3s --%s%s%s", flag->letter ? letter : "", flag->name,
			flag->value ? "=" : "", flag->value ? flag->value : "");
	if (at + 2 > ABOUT_COLUMN)
		printf("\n%*s", ABOUT_COLUMN, "");
	else
		printf("%*s", ABOUT_COLUMN - at, "");
	scoped(mem) char *about = mem_printf("%s%s%s%s", flag->about, has_variable ? " [$" : "",
					     has_variable ? variable : "", has_variable ? "]" : "");
	print_wrapped(about, ABOUT_COLUMN);
	for (const struct safety_check *c = safety_checks; flag->kind == FLAG_CHECKS && c->name;
	     c++)
		if (command_can_ignore(command, c->name))
			print_wrapped(c->accepts, printf("%*s  %s: ", ABOUT_COLUMN, "", c->name));
}

/* Prints the flags in `group`, after its title unless has_title.  Returns the new has_title. */
static bool print_group(const struct command *command, const struct flag *flag,
			enum flag_group group, bool has_title)
{
	for (; flag->name; flag++) {
		if (flag->group != group)
			continue;
		if (!has_title)
			printf("\n%s:\n", titles[group]);
		has_title = true;
		print_flag(command, flag);
	}
	return has_title;
}

static bool is_listed(const struct command *command, const struct flag *table)
{
	for (size_t i = 0; command->unlisted[i]; i++)
		if (command->unlisted[i] == table)
			return false;
	return true;
}

void help_print_flags(const struct command *command, enum flag_group first, enum flag_group end)
{
	for (enum flag_group group = first; group < end; group++) {
		bool has_title = false;
		for (size_t i = 0; command->flags[i]; i++)
			if (is_listed(command, command->flags[i]))
				has_title =
					print_group(command, command->flags[i], group, has_title);
		print_group(command, global_flags, group, has_title);
	}
}

static void print_command(const struct options *opts, const struct command *command)
{
	printf("%s.\n\n%s\n\nExamples:\n%s\nUsage:\n  %s %s%s%s [flags]\n", command->about,
	       command->details, command->examples, opts->program, command->name,
	       command->usage ? " " : "", command->usage ? command->usage : "");
	help_print_flags(command, GROUP_ACTION, GROUP_API);
	printf("\n%sUse \"%s options\" for more flags: Kubernetes API, SSH, S3, monitoring.\n",
	       command->see_also ? command->see_also : "", opts->program);
}

static const char exit_codes[] =
	"\n"
	"Exit status:\n"
	"  0    done\n"
	"  1    failed; no node was changed\n"
	"  2    invalid arguments\n"
	"  3    done, but a problem was found\n"
	"  4    failed and undone: the cluster is as it was\n"
	"  5    stopped half-way: run resume; or undone, but not as it was\n"
	"  6    the snapshot is damaged, or the members' data differs\n"
	"  70   a bug in this program\n"
	"  130  interrupted; no node was changed\n";

void help_print(const struct options *opts, const char *name)
{
	const struct command *command = command_find(name);

	if (command) {
		print_command(opts, command);
		return;
	}
	const char *text = help_page(name);
	if (text) {
		for (size_t len; *text; text += len + (text[len] == '\n')) {
			len = strcspn(text, "\n");
			print_line("%.*s", (int)len, text);
		}
		return;
	}
	printf("Back up the etcd of kubeadm clusters, and restore all members at once.\n"
	       "Works over SSH, even when the API is down.\n");
	for (const struct command *const *c = commands; *c; c++) {
		if (command_heading(*c))
			printf("\n%s:\n", command_heading(*c));
		printf("  %-13s %s\n", (*c)->name, (*c)->about);
	}
	printf("%s\nIn an emergency:\n", exit_codes);
	for (const struct page *page = pages; page->name; page++)
		printf("  %s help %-14s %s\n", opts->program, page->name, page->about);
	printf("\nUse \"%s COMMAND --help\" for more about a command.\n", opts->program);
}
