/* What a drill has found: on stdout, beside the snapshot, and as a page for people. */
#include "plugin/cli/output.h"

#include "base/json.h"
#include "plugin/drill/drill.h"
#include "plugin/run/report/report.h"
#include "store/store_options.h"

/* These proofs mean little to anyone who does not know etcd; one line sums them up. */
static bool is_etcd_proof(const struct drill_proof *proof)
{
	return text_among(proof->name, " alarms ids voters leader HashKV read write ");
}

static void print_report(const struct drill_report *r, bool wide)
{
	uint64_t all = 0;

	if (!wide && !r->error)
		print_field("etcd", "every member has the snapshot's data, and can read and write");
	for (size_t i = 0; i < r->proof_count; i++)
		if (wide || !is_etcd_proof(&r->proofs[i]))
			print_field(r->proofs[i].name, "%s", r->proofs[i].message);
	for (size_t i = 0; i < r->step_count; i++) {
		if (wide)
			print_field(r->steps[i].name, "took %.1f s", (double)r->steps[i].ms / 1000);
		all += r->steps[i].ms;
	}
	if (r->forecast_ms)
		print_field("forecast", "a real restore would stop the API for about %llu s",
			    (unsigned long long)(r->forecast_ms + 500) / 1000);
	if (r->taken_at && !r->error)
		print_field("age", "the snapshot is %s old", TIME_AGO(r->at, r->taken_at));
	if (!r->error)
		print_line(
			"drilled %s: revision %llu, %llu member%s of etcd %s, %llu.%llu s: passed",
			r->snapshot, (unsigned long long)r->revision,
			(unsigned long long)r->members, r->members == 1 ? "" : "s", r->etcd,
			(unsigned long long)all / 1000, (unsigned long long)all % 1000 / 100);
}

static int print_results(const struct drill *d, struct err *err)
{
	const enum output output = d->settings->print->output;

	if (output_is_document(output))
		return print_tree(drill_report_tree(d->plan.arena, &d->report), output, err);
	if (d->plan.snapshot.recovery && output != OUTPUT_NAME)
		print_field("recovered", "%s, from the store alone",
			    recovery_point_text(d->plan.arena, &d->plan.snapshot.recovery->found));
	if (output == OUTPUT_NAME)
		print_line("%s", d->report.snapshot);
	else
		print_report(&d->report, output == OUTPUT_WIDE);
	return print_flush(err);
}

int drill_output_keep(const struct drill *d, struct err *err)
{
	const struct snapshot *snapshot = &d->plan.snapshot;
	scoped(store) struct store *store = NULL;
	scoped(buf) struct buf text = BUF_INIT(DRILL_REPORT_MAX);
	const char *name = arena_printf(d->plan.arena, "%s" DRILL_REPORT_ENDING, snapshot->name);

	if (!d->settings->no_report && cluster_is_rehearsal(&d->discovery.cluster)) {
		print_notice("The report is not saved, because this cluster is only a rehearsal.");
		return 0;
	}
	if (d->settings->no_report || d->settings->plan->snapshot->store->version_at ||
	    (!json_write(drill_report_tree(d->plan.arena, &d->report), false, &text, err) &&
	     !store_options_open(d->settings->plan->snapshot->store, snapshot->location, -1, &store,
				 err) &&
	     !store_replace(store, name, text.data, text.len, err)))
		return 0;
	err->code = ERR_ALARM;
	err_in(err, "the drill %s; its report %s could not be saved in %s",
	       d->report.error ? "failed" : "passed", name, snapshot->location);
	return err_hint(err, "--no-report skips saving the report; -o json prints it");
}

int drill_output(struct drill *d, int status, struct err *err)
{
	struct err output_err = ERR_INIT;

	/* nothing is left to undo: from here on Ctrl-C ends us at once */
	fleet_free(d->discovery.fleet);
	d->discovery.fleet = NULL;
	d->report.at = now_unix();
	if (status) {
		d->report.error = arena_strdup(d->plan.arena, err->text);
		print_results(d, &output_err); /* the drill's own error takes precedence */
		if (d->report.snapshot_at_fault && drill_output_keep(d, &output_err))
			print_warning("%s", output_err.text);
	} else if (print_results(d, err) || drill_output_keep(d, err)) {
		status = -1;
	}
	if (!d->settings->report || !d->page.began_at)
		return status;
	d->shown.at = d->report.at;
	d->shown.error = d->report.error;
	d->page.ctx = &d->plan.ctx;
	d->page.snapshot = &d->plan.snapshot;
	d->page.revision_before = discover_newest_revision(&d->discovery);
	if (err->code != ERR_TAKEN && !d->settings->local)
		d->page.next = plan_next(&d->plan, d->page.outcome, false);
	d->page.progress = &d->progress;
	d->page.drill = &d->shown;
	d->page.status = status < 0 ? err_status(err->code) : status;
	d->page.err = err;
	report_file_end(d->settings->report, report_tree(d->plan.arena, &d->page));
	return status;
}
