#include "plugin/run/list_runs.h"

const char *list_runs_need(struct arena *arena, const struct found_run *run)
{
	const struct earlier_run *earlier = &run->earlier;
	const struct run_state *record = earlier->record;

	if (!record)
		return "resume --undo: to tidy up";
	if (run->error)
		return arena_printf(arena, "by hand, resume refuses it: %s", run->error);
	if (earlier->undecided)
		return arena_printf(arena, "resume, when etcd serves on %s", earlier->undecided);
	switch (earlier_run_next(earlier)) {
	case NEXT_NOTHING:
		return "nothing";
	case NEXT_RESUME:
		return run_type_find(record->ctx.playbook)->never_undone
			       ? "resume: a clean cannot be undone"
			       : "resume";
	case NEXT_UNDO:
		return run_type_find(record->ctx.playbook)->always_undone ? "resume --undo"
		       : !earlier->locked ? "resume --undo: to tidy up"
					  : "resume: finishes the undo";
	case NEXT_RESUME_OR_UNDO:
		break;
	}
	return "resume or resume --undo";
}

static struct tree *run_tree(struct arena *arena, const struct found_run *run, bool for_table)
{
	static const struct run_state unknown;
	const struct run_state *record = run->earlier.record ? run->earlier.record : &unknown;
	const char *state = phase_text(run->earlier.phase);
	struct tree *map = tree_map(arena);
	uint64_t since;

	if (run->earlier.record && earlier_run_next(&run->earlier) == NEXT_NOTHING)
		state = for_table && run->old_data_unusable ? "done, cannot be undone" : "done";
	else if (run->earlier.committed && run->earlier.phase < PHASE_API_STARTED)
		state = arena_printf(arena, "%s, past the point of no return", state);
	tree_set_string(arena, map, "run", run->earlier.run);
	tree_set_string(arena, map, "playbook", record->ctx.playbook);
	tree_set_string(arena, map, "since", record->since);
	tree_set_string(arena, map, "operator", record->operator);
	tree_set_string(arena, map, "state", state);
	tree_set_string(arena, map, "needs", list_runs_need(arena, run));
	tree_set_number(arena, map, "oldDataBytes", run->old_data_bytes);
	tree_set_bool(arena, map, "oldDataUnusable", run->old_data_unusable);
	tree_set_bool(arena, map, "locked", run->earlier.locked);
	if (for_table && record->since && !parse_time(record->since, &since))
		tree_set_string(arena, map, "age", TIME_AGO(now_unix(), since));
	return map;
}

int list_runs_print(const struct print_settings *print, struct arena *arena,
		    const struct run_list *runs, struct err *err)
{
	struct tree *list = tree_list(arena);
	bool all_ended = true;

	for (size_t i = 0; i < runs->count; i++) {
		struct tree *row =
			run_tree(arena, &runs->list[i], !output_is_document(print->output));
		tree_add(list, row);
		all_ended &= text_same(tree_string(row, "needs"), "nothing");
	}
	const struct column columns[] = { { "RUN", .key = "run" },
					  { "COMMAND", .key = "playbook", .keep = true },
					  { "STATE", .key = "state" },
					  { "OLD-DATA", .key = "oldDataBytes", .size = true },
					  { "NEEDS", .key = "needs", .keep = true,
					    .wide = all_ended },
					  { "AGE", .key = "age" },
					  { "SINCE", .key = "since", .wide = true },
					  { "BY", .key = "operator", .wide = true },
					  { 0 } };
	if (!runs->count)
		print_notice(runs->partial || runs->warning_count
				     ? "The nodes that answered have no other runs."
				     : "The nodes have no runs.");
	return print_items("RunList", list, columns, print, err);
}

int list_runs_offer(const struct print_settings *print, struct arena *arena,
		    const struct run_list *runs, struct err *err)
{
	if (print->output != OUTPUT_NAME)
		return list_runs_print(print, arena, runs, err);
	for (size_t i = 0; i < runs->count; i++) {
		const struct tree *row = run_tree(arena, &runs->list[i], true);
		const char *command = tree_string(row, "playbook"), *age = tree_string(row, "age");
		print_notice("%s: %s, %s; old data %s; age %s", runs->list[i].earlier.run,
			     command ? command : "?", tree_string(row, "state"),
			     SIZE_TEXT(runs->list[i].old_data_bytes), age ? age : "?");
	}
	return 0;
}

int list_runs_find(const struct discover_settings *settings, struct discovery *discovery,
		   struct run_list **out, struct err *err)
{
	discovery->needs = NEED_ONE_HOST;
	discovery->allow_other_ca = discovery->use_earlier_nodes = true;
	if (plan_find_cluster(settings, NULL, discovery, err))
		return -1;
	struct run_list *runs = *out = arena_alloc(discovery->arena, sizeof(*runs));
	if (list_runs(discovery, runs, err))
		return -1;
	/* What the list may lack. */
	if (discovery->missing_count)
		print_warning("the node of member %s was not asked: its runs are not shown",
			      discover_missing_names(discovery));
	for (size_t i = 0; i < runs->warning_count; i++)
		print_warning("%s", runs->warnings[i]);
	if (runs->older)
		print_warning("only the newest %zu runs are shown: clean the ones that you no "
			      "longer need",
			      runs->count);
	return 0;
}
