/* The playbook has no commit: a drill that went well is undone, too. */
#include "plugin/drill/drill.h"

enum { STATUS_LEFT = 5 };

/* A failed drill's report lists no proofs; only the --report page shows how far it got. */
static void fill_reports(struct drill *d, bool good)
{
	drill_results_nodes(&d->plan, &d->report);
	if (good)
		drill_results_checks(&d->plan, &d->discovery, &d->progress, &d->report);
	if (good && d->plan.ctx.drill->api)
		d->report.forecast_ms = drill_results_forecast(&d->plan, &d->progress);
	drill_results_steps(&d->progress, &d->report);
	d->shown = d->report;
	if (!good)
		drill_results_checks(&d->plan, &d->discovery, &d->progress, &d->shown);
}

int drill_play(struct drill *d, const struct playbook *book, struct err *err)
{
	const struct drill_settings *settings = d->settings;
	struct play_ctx *ctx = &d->plan.ctx;
	struct err undo_err = ERR_INIT;
	struct play play = { .playbook = book,
			     .fleet = d->discovery.fleet,
			     .ctx = ctx,
			     .events = progress_events(&d->progress),
			     .deadline =
				     settings->timeout_ms ? deadline_in(settings->timeout_ms) : 0 };

	if (ctx->run[0]) {
		play.journal =
			journal_new(NULL, ctx->cluster->name, ctx->run, plan_header(&d->plan), err);
		if (!play.journal)
			return -1;
		d->page.journal = arena_strdup(d->plan.arena, journal_path(play.journal));
	}
	progress_begin(&d->progress, d->plan.arena, settings->print->quiet);
	d->page.began_at = now_unix();
	progress_show(&d->progress, ctx, d->discovery.fleet);
	enum play_outcome outcome = play_run(&play, err);
	bool good = d->progress.cleaning_up = outcome == PLAY_DONE;
	if (good && play_undo(&play, &undo_err) != PLAY_UNDONE) {
		*err = undo_err;
		outcome = PLAY_NEEDS_YOU;
	}
	progress_hide(&d->progress);
	journal_free(play.journal);
	d->page.outcome = outcome;
	d->page.ended = now_ms() - d->progress.began;
	for (size_t i = 0; i < cluster_host_count(ctx->cluster); i++)
		d->report.snapshot_at_fault |= d->plan.nodes[i].drill.snapshot_at_fault;
	fill_reports(d, good);
	if (outcome != PLAY_NEEDS_YOU)
		return good ? 0 : -1;
	drill_cleanup_hint(&d->plan);
	return STATUS_LEFT;
}
