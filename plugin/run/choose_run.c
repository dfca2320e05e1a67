#include "plugin/run/choose_run.h"

#include "plugin/cli/prompt.h"

bool run_is_unfinished(const struct earlier_run *run)
{
	return !run->record || earlier_run_next(run) != NEXT_NOTHING;
}

bool run_has_ended(const struct earlier_run *run)
{
	return !run_is_unfinished(run);
}

bool run_keeps_data(const struct earlier_run *run)
{
	const struct run_type *type = run->record ? run_type_find(run->record->ctx.playbook) : NULL;

	return type && run->committed && !type->spares_cluster && !type->on_blank_hosts;
}

static bool is_older(const struct earlier_run *run, uint64_t age_ms)
{
	const char *begun = run->record ? run->record->since : NULL;
	uint64_t since;

	return begun && !parse_time(begun, &since) && since + age_ms / 1000 < now_unix();
}

void choose_fitting_runs(const struct run_list *all, run_fits *fits, uint64_t older_than_ms,
			 struct run_list *out)
{
	*out = *all;
	out->count = 0;
	for (size_t i = 0; i < all->count; i++)
		if (fits(&all->list[i].earlier) &&
		    (!older_than_ms || is_older(&all->list[i].earlier, older_than_ms)))
			out->list[out->count++] = all->list[i];
}

/* The run whose name ends in `typed`.  NULL: none does, or several. */
static const char *run_by_suffix(const struct run_list *runs, const char *typed)
{
	const char *found = NULL;

	for (size_t i = 0; *typed && i < runs->count; i++) {
		if (!text_ends(runs->list[i].earlier.run, typed))
			continue;
		if (found)
			return NULL;
		found = runs->list[i].earlier.run;
	}
	return found;
}

/* Leaves `out` empty if the runs were only listed. */
static int choose_run(const struct options *opts, run_fits *fits, const char *what,
		      char out[RUN_ID_SIZE], struct err *err)
{
	scoped(discovery) struct discovery discovery = { .arena = NULL };
	const bool only_shows = fits == run_is_unfinished && !opts->run.undo && !opts->run.yes;
	const bool wants_list = only_shows && opts->print.output == OUTPUT_NAME;
	const bool may_ask = prompt_possible() && !wants_list && !opts->run.yes;
	struct run_list *runs;
	char typed[100];

	if (list_runs_find(&opts->discover, &discovery, &runs, err))
		return -1;
	struct run_list fitting;
	choose_fitting_runs(runs, fits, 0, &fitting);
	const char *run = fitting.count == 1 ? fitting.list[0].earlier.run : NULL;
	if (!run && opts->run.yes && !fitting.count)
		return err_set(err, ERR_UNSAFE, "there is no %s", what);
	if (!run || (!may_ask && !opts->run.yes && !options_is_dry_run(opts))) {
		const struct run_list *shown = fitting.count ? &fitting : runs;
		if (only_shows ? list_runs_print(&opts->print, discovery.arena, shown, err)
			       : list_runs_offer(&opts->print, discovery.arena, shown, err))
			return -1;
		if (only_shows && !fitting.count && runs->count)
			print_notice("All these runs have finished: there is nothing to resume.");
		if (only_shows && (!fitting.count || !may_ask))
			return 0;
		if (!fitting.count) /* a script sees only the exit status */
			return err_set(err, ERR_UNSAFE, "there is no %s", what);
		if (!may_ask) {
			err_set(err, ERR_UNSAFE, "nothing was done: name one of these runs");
			return err_hint(err, "the newest is %s", fitting.list[0].earlier.run);
		}
		print_notice("Which run?  The newest is at the top.");
		if (prompt_line("Type the last four characters of its name", typed, sizeof(typed),
				err))
			return -1;
		run = run_by_suffix(&fitting, typed);
	}
	if (!run)
		return err_set(err, ERR_UNSAFE, "\"%s\" is not one of these runs", typed);
	memcpy(out, run, strlen(run) + 1);
	return 0;
}

int with_run(const struct options *opts, run_fits *fits, const char *what, run_command *command,
	     struct err *err)
{
	char run[RUN_ID_SIZE] = "";

	if (opts->arg_count)
		return command(opts, opts->args[0], err);
	if (choose_run(opts, fits, what, run, err))
		return -1;
	return run[0] ? command(opts, run, err) : 0;
}

int operate_on_run(const struct operation *operation, const struct options *opts, const char *run,
		   struct err *err)
{
	scoped(discovery) struct discovery view = { .arena = NULL };
	scoped(plan) struct plan plan = { .arena = NULL };
	struct earlier_run target = { .run = run };

	return operation_run(operation,
			     &(struct operation_ctx){ opts, &view, &plan, .own = &target }, err);
}
