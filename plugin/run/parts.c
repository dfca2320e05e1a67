#include "plugin/run/parts.h"

const char *parts_hosts(const struct play_ctx *whole, const char *given, struct arena *arena)
{
	const char *recorded = whole->survivor ? tree_string(whole->survivor, "nodes")
					       : tree_string(whole->moves, "restoreOn");

	return find_run_readdress(recorded, given, arena);
}

void parts_options(const struct operation_ctx *c, const struct play_ctx *whole,
		   struct part_command command, struct options *out)
{
	const struct options *opts = c->opts;
	struct arena *arena = c->plan->arena;
	const char *reached = cluster_hosts_text(&c->view->cluster, 0, arena);

	*out = *opts;
	out->command = command.name;
	out->args[0] = command.argument;
	out->arg_count = command.argument ? 1 : 0;
	out->at = command.at;
	out->report = NULL;
	out->run.defers_archive = true;
	out->plan.part_of = whole->run;
	out->discover.nodes =
		parts_hosts(whole, opts->discover.nodes ? opts->discover.nodes : reached, arena);
	options_link(out);
	out->snapshot.keys = out->save.keys =
		opts->snapshot.keys; /* a pipe can be read only once */
}

int parts_find(const struct options *part, struct discovery *view, const struct found_run **out,
	       struct err *err)
{
	struct run_list *runs;

	if (list_runs_find(&part->discover, view, &runs, err))
		return -1;
	for (*out = runs->list; *out < runs->list + runs->count; ++*out)
		if (text_same((*out)->earlier.run, part->plan.part_of))
			return 0;
	return err_set(err, ERR_UNSAFE, "no node that answers knows run %s", part->plan.part_of);
}

bool parts_was_cut_off(int status, enum err_code code)
{
	const bool is_half_way = status == play_status(PLAY_NEEDS_YOU, NULL);

	return is_half_way || code == ERR_SSH || code == ERR_TIMEOUT || code == ERR_CANCELLED;
}
