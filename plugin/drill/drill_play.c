/* The playbook has no commit: a drill that went well is undone, too. */
#include "plugin/drill/drill.h"

enum { STATUS_LEFT = 5 };

int drill_play_and_undo(struct plan *plan, struct play *play, struct progress *progress,
			drill_work_fn *work, void *arg, struct report *page, struct err *err)
{
	struct play_ctx *ctx = play->ctx = &plan->ctx;
	struct err undo_err = ERR_INIT;
	int status = -1;

	if (ctx->run[0]) {
		play->journal =
			journal_new(NULL, ctx->cluster->name, ctx->run, plan_header(plan), err);
		if (!play->journal)
			return -1;
		page->journal = arena_strdup(plan->arena, journal_path(play->journal));
	}
	play->events = progress_events(progress);
	page->began_at = now_unix();
	progress_show(progress, ctx, play->fleet);
	page->outcome = play_run(play, err);
	if (page->outcome == PLAY_DONE) {
		if (work) {
			progress_hide(progress);
			/* on a terminal, leave the user's result as the last thing on the screen */
			progress->quiet |= picture_possible();
		}
		status = work ? work(arg, err) : 0;
		progress->cleaning_up = true;
		if (play_undo(play, &undo_err) != PLAY_UNDONE) {
			*err = undo_err;
			page->outcome = PLAY_NEEDS_YOU;
		}
	}
	progress_hide(progress);
	journal_free(play->journal);
	page->ended = now_ms() - progress->began;
	if (page->outcome != PLAY_NEEDS_YOU)
		return status;
	print_notice("The cleanup on the nodes is incomplete.  To finish it: kubectl etcd-backup "
		     "resume %s --undo",
		     ctx->run);
	return STATUS_LEFT;
}

int drill_play(struct drill *d, const struct playbook *book, struct err *err)
{
	const uint64_t timeout_ms = d->settings->timeout_ms;
	struct play play = { .playbook = book,
			     .fleet = d->discovery.fleet,
			     .deadline = timeout_ms ? deadline_in(timeout_ms) : 0 };

	progress_begin(&d->progress, d->plan.arena, d->settings->print->quiet);
	const int status =
		drill_play_and_undo(&d->plan, &play, &d->progress, NULL, NULL, &d->page, err);
	if (!d->page.began_at)
		return status;
	for (size_t i = 0; i < cluster_host_count(d->plan.ctx.cluster); i++)
		d->report.snapshot_at_fault |= d->plan.nodes[i].drill.snapshot_at_fault;
	const bool good = d->progress.cleaning_up;
	/* A failed drill's report lists no proofs; only the --report page shows how far it got. */
	drill_results_nodes(&d->plan, &d->report);
	if (good)
		drill_results_checks(&d->plan, &d->discovery, &d->progress, &d->report);
	if (good && d->plan.ctx.drill->api)
		d->report.forecast_ms = drill_results_forecast(&d->plan, &d->progress);
	drill_results_steps(&d->progress, &d->report);
	d->shown = d->report;
	if (!good)
		drill_results_checks(&d->plan, &d->discovery, &d->progress, &d->shown);
	return status;
}

void drill_release(struct drill *d)
{
	object_counts_release(&d->snapshot.objects);
	discovery_release(&d->discovery);
	plan_release(&d->plan);
}
