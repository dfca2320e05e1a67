/*
 * runs: lists the runs of which this machine has a journal.
 */
#include "play/journal.h"
#include "plugin/cli/output.h"

struct listing {
	struct arena *arena;
	struct tree *list;
};

static int add_journal(void *arg, const struct journal_story *story, const struct err *bad)
{
	const struct listing *listing = arg;
	struct arena *arena = listing->arena;
	struct tree *one = tree_map(arena);

	if (bad) {
		print_warning("%s", bad->text);
		return 0;
	}
	const char *outcome = story->outcome;
	const char *playbook = tree_string(story->header, "playbook"),
		   *command = tree_string(story->header, "command");
	if (!outcome)
		outcome = arena_printf(arena, "unfinished: %s%s%s",
				       story->last_event ? story->last_event : "nothing done yet",
				       story->last_step ? " " : "",
				       story->last_step ? story->last_step : "");
	tree_set_string(arena, one, "run", story->run);
	tree_set_string(arena, one, "cluster", story->cluster);
	tree_set_string(arena, one, "playbook", playbook);
	tree_set_string(arena, one, "command", command ? command : playbook);
	tree_set_string(arena, one, "time", tree_string(story->header, "time"));
	tree_set_string(arena, one, "outcome", outcome);
	tree_set_bool(arena, one, "committed", story->committed);
	tree_set_string(arena, one, "journal", story->path);
	tree_add(listing->list, one);
	return 0;
}

static int cmd_runs(const struct options *opts, struct err *err)
{
	static const struct column columns[] = { { "RUN", .key = "run" },
						 { "CLUSTER", .key = "cluster" },
						 { "COMMAND", .key = "command", .keep = true },
						 { "BEGUN", .key = "time" },
						 { "OUTCOME", .key = "outcome", .keep = true },
						 { "JOURNAL", .key = "journal", .wide = true },
						 { 0 } };
	scoped(arena) struct arena *arena = arena_new();
	struct listing listing = { arena, tree_list(arena) };

	journal_each(NULL, NULL, arena, add_journal, &listing);
	if (!listing.list->first)
		print_notice("No journals on this machine.");
	return print_items("JournalList", listing.list, columns, opts, err);
}

const struct command runs_command = {
	.name = "runs",
	.about = "Show the runs that began on this machine",
	.details = "Reads the journals on this machine.  resume without RUN asks the nodes.",
	.examples = "  # What was done from here?\n"
		    "  kubectl etcd-backup runs\n",
	.flags = { output_flags },
	.run = cmd_runs,
};
