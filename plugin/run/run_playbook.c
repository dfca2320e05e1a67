#include "plugin/run/run_playbook.h"

#include "pitr/kept_data.h"
#include "plugin/cli/progress.h"
#include "plugin/cli/prompt.h"
#include "plugin/run/operation.h"
#include "plugin/run/report/report.h"

#include <unistd.h>

enum { CHECKS_VALID_MS = 60 * 1000 };
/*
 * A load balancer lets an API server in after some good checks, and a quick run has ended by then.
 */
enum { ENDPOINT_LAG_MS = 6 * 1000 };

int run_playbook_read(struct plan *plan, const char *name, struct playbook *book, struct err *err)
{
	const struct run_type *type = run_type_find(name);
	const struct playbook_text *text =
		playbook_text_find(type->steps_of ? type->steps_of : name);

	if (!text)
		return err_set(err, ERR_CONFIG, "this program has no playbook \"%.40s\"", name);
	if (playbook_read(plan->arena, text->text, text->len, book, err))
		return -1;
	plan->type = *type;
	plan->operation = operation_find(name);
	plan->ctx.playbook = arena_strdup(plan->arena, name);
	plan->ctx.playbook_text = text->text;
	plan->ctx.playbook_sha256 = arena_strdup(plan->arena, book->sha256);
	return 0;
}

int run_playbook_checks(struct play_ctx *ctx, const struct discovery *discovery,
			const struct playbook *book, struct err *err)
{
	struct preflight checks = { .arena = discovery->arena };

	preflight_nodes(ctx, discovery, book, &checks);
	return preflight_end(&checks, err);
}

/* How long the user has waited for the API; and how long it was down, if we are the cause. */
static void print_figures(const struct plan *plan, const struct report *report)
{
	const struct play_ctx *ctx = &plan->ctx;
	const struct ready_watch *watch = &report->progress->watch;
	const uint64_t stopped = progress_api_down(ctx).from,
		       written = progress_first_write(ctx, watch);
	scoped(buf) struct buf line = BUF_INIT(1024);

	buf_addf(&line, "%s %zu member%s", plan->type.done, ctx->cluster->count,
		 ctx->cluster->count == 1 ? "" : "s");
	if (play_note_error(ctx)) {
		buf_adds(&line, ", but the cluster needs attention");
	} else if (written && report->progress->committed) { /* else it may have served for long */
		buf_addf(&line, "; the API took writes %.1f s after the command, %s%s",
			 (double)prompt_clock_at(written) / 1000,
			 watch->ready_at ? "through " : "on a node",
			 watch->ready_at ? watch->host : "");
		if (stopped && !ctx->cluster_down && !report->earlier)
			buf_addf(&line, "; down for %.1f s", (double)(written - stopped) / 1000);
	}
	print_line("%s", buf_str(&line));
}

void run_playbook_say_quorum(const struct plan *plan, const struct discovery *discovery)
{
	if (plan->ctx.quorum_lost)
		print_notice("The remaining nodes have no quorum%s.  etcd stays down until you "
			     "restore a snapshot on them: %s",
			     discover_has_member_list(discovery)
				     ? ""
				     : ", as far as is known (no member answers)",
			     plan_restore_command(plan));
}

/*
 * A restore often replaces damaged data.  Never offer a rollback that would be refused.  Its pages
 * are read only if etcd was not seen to serve it.
 */
static bool check_rollback(const struct plan *plan, const struct discovery *view, bool has_served)
{
	struct err why = ERR_INIT;

	if (!plan_check_old_data(plan, plan->ctx.run, view->fleet, &why) &&
	    (has_served || !kept_data_check(view, plan->ctx.run, &why)))
		return true;
	if (why.code != ERR_UNSAFE && why.code != ERR_CORRUPT) {
		print_notice("The old data was not checked.  A rollback does that first.");
		return true;
	}
	print_notice("This %s cannot be undone: not every node had usable data before it.",
		     plan->ctx.playbook);
	log_at(1, "%s", why.text);
	return false;
}

/* The result of a run that is done: all that goes to stdout. */
static void print_result(const struct print_settings *print, const struct plan *plan,
			 const struct report *report)
{
	const struct play_ctx *ctx = &plan->ctx;
	/* a run that leaves the cluster alone is about the run whose files it has changed */
	const char *run = plan->type.spares_cluster && ctx->target_run ? ctx->target_run : ctx->run;

	if (print->output == OUTPUT_NAME) {
		/* resume prints the name itself */
		if (!report->earlier && !run_is_part(run))
			print_line("%s", run);
	} else if (plan->operation->result) {
		if (print->output == OUTPUT_WIDE)
			progress_table(report->progress, ctx->cluster);
		print_line("%s", plan->operation->result(plan));
	} else if (plan->type.spares_cluster) {
		print_line("%s run %s", plan->type.done, run);
	} else if (ctx->quorum_lost) {
		print_line("ended run %s", ctx->run);
	} else {
		if (print->output == OUTPUT_WIDE)
			progress_table(report->progress, ctx->cluster);
		print_figures(plan, report);
	}
}

static void say_done(const struct plan *plan, bool can_roll_back)
{
	if (plan->type.spares_cluster || plan->ctx.quorum_lost)
		return;
	if (plan->type.next) {
		print_notice("%s", plan->type.next);
		return;
	}
	print_notice("The data that this %s replaced is in %s/.before-%s.", plan->ctx.playbook,
		     plan->ctx.cluster->members[0].data_dir, plan->ctx.run);
	if (can_roll_back)
		print_notice("To undo this %s: kubectl etcd-backup rollback %s", plan->ctx.playbook,
			     plan->ctx.run);
	print_notice("To delete that data: kubectl etcd-backup runs clean %s", plan->ctx.run);
}

/* What to do about the nodes that were left out. */
static void say_left_out(const struct plan *plan, const struct discovery *discovery)
{
	const char *text = rejoin_steps(&plan->left_out, &plan->ctx, plan->arena);

	run_playbook_say_quorum(plan, discovery);
	/* without a quorum a restore comes first, and says it at its own end */
	if (text && !plan->ctx.quorum_lost && !plan->type.spares_cluster)
		print_notice("%s", text);
}

/*
 * An API server is still not ready after a resume.  Finish the run anyway: its locks would keep
 * everyone from restoring another snapshot.
 */
static bool end_unready(struct play *play, const struct plan *plan, const struct err *why)
{
	const bool unready = why->code == ERR_KUBE || (why->code == ERR_ETCD && plan->type.unready);

	/* Such a run can be taken up again, so it makes way whatever the cause is. */
	const bool can_pause =
		plan->operation->must_finish && !err_is_final(why) && !fleet_was_interrupted();

	if (!(unready || can_pause) || plan->ctx.quorum_lost)
		return false;
	play->no_waiting = true;
	return play_resume(play, true, NO_ERR) == PLAY_DONE;
}

static const char *unready_advice(const struct plan *plan)
{
	const struct play_ctx *ctx = &plan->ctx;

	if (plan->type.unready)
		return plan->type.unready;
	for (size_t i = 0; i < cluster_host_count(ctx->cluster); i++)
		if (ctx->nodes[i].api_ready_at)
			return "The cluster serves the restored data: repair the API server that "
			       "is not ready.";
	return "No API server becomes ready with this data: restore another snapshot.";
}

static void say_outcome(enum play_outcome outcome, bool committed, bool can_roll_back,
			const struct plan *plan, const struct discovery *discovery,
			const struct err *err)
{
	switch (outcome) {
	case PLAY_DONE:
		say_done(plan, can_roll_back);
		break;
	case PLAY_UNTOUCHED:
		print_notice("Nothing was changed.");
		break;
	case PLAY_UNDONE:
		if (play_note_error(&plan->ctx))
			print_notice("All changes were undone, but the cluster is NOT as it was.");
		else if (plan->type.undone)
			print_notice("The run was undone: %s.", plan->type.undone);
		else
			print_notice("All changes were undone: %s as it was.",
				     plan->ctx.quorum_lost ? "each remaining node is"
							   : "the cluster is");
		break;
	case PLAY_NEEDS_YOU:
		if (err->code == ERR_TAKEN)
			break;
		print_notice("The run stopped half-way.  To finish it: %s",
			     plan_resume_command(plan));
		if ((err->code == ERR_SSH || err->code == ERR_TIMEOUT) && !plan->ctx.alone)
			print_notice("If a node will never return, add --without MEMBER.");
		if (committed && can_roll_back)
			print_notice("To go back to the old data instead: kubectl etcd-backup "
				     "rollback %s",
				     plan->ctx.run);
		else if (!committed && !plan->type.never_undone)
			print_notice("To put every node back instead, add --undo.");
		break;
	}
	/* also after an undo that was asked for without them */
	if (outcome == PLAY_DONE || (outcome == PLAY_UNDONE && plan->left_out.flag))
		say_left_out(plan, discovery);
}

static enum play_outcome play_by_kind(struct play *play, enum run_kind kind, struct err *err)
{
	if (kind == RUN_PLAYBOOK)
		return play_run(play, err);
	return kind == RUN_UNDO ? play_undo(play, err) : play_resume(play, kind == RUN_FINISH, err);
}

int run_playbook_end(struct plan *plan, const struct discovery *discovery,
		     const struct playbook *book, struct err *err)
{
	struct progress silent = { .quiet = true };
	struct journal *journal = journal_reopen(NULL, plan->ctx.cluster->name, plan->ctx.run,
						 plan_header(plan), err);
	struct play play = { .playbook = book,
			     .fleet = discovery->fleet,
			     .ctx = &plan->ctx,
			     .journal = journal,
			     .events = progress_events(&silent),
			     .no_waiting = true };
	bool begun;

	if (!journal)
		return -1;
	int failed = earlier_run_take_over(&plan->ctx, discovery->fleet, false, &begun, err) ||
		     play_resume(&play, true, err) != PLAY_DONE;
	journal_free(journal);
	return failed ? -1 : 0;
}

/*
 * The exit status.  All steps may have ended while the cluster is not well: then that becomes the
 * error, and whatever else is wrong is printed.
 */
static int final_status(const struct play_ctx *ctx, enum play_outcome outcome, enum run_kind how,
			struct err *err)
{
	const struct err *error = play_note_error(ctx);

	if (!error || (outcome != PLAY_DONE && outcome != PLAY_UNDONE))
		return outcome == PLAY_UNDONE && how == RUN_UNDO ? 0 /* the user asked for it */
								 : play_status(outcome, err);
	for (size_t i = 0; i < cluster_host_count(ctx->cluster); i++)
		if (ctx->nodes[i].error.code && &ctx->nodes[i].error != error)
			print_warning("%s", ctx->nodes[i].error.text);
	const struct err cause = *err;
	*err = *error;
	if (outcome != PLAY_DONE && cause.code)
		err_in(err, "%.300s; after the undo", cause.text);
	return outcome == PLAY_DONE ? err_status(ERR_ALARM) : play_status(PLAY_NEEDS_YOU, err);
}

/* Prints how the run ended, and sets report->next to what the user can do now. */
static void conclude_run(const struct run_settings *settings, struct plan *plan,
			 const struct discovery *discovery, bool committed, bool unready,
			 struct report *report)
{
	const enum play_outcome outcome = report->outcome;
	const struct err *err = report->err;

	if (outcome == PLAY_DONE)
		print_result(settings->print, plan, report);
	if (outcome == PLAY_DONE && plan->operation->end && !plan->ctx.quorum_lost)
		plan->operation->end(settings->plan, plan, discovery);
	if (run_is_part(plan->ctx.run)) { /* its whole says what to do next */
		if (outcome == PLAY_UNDONE)
			print_notice("This part of the run was undone.");
		return;
	}
	bool can_roll_back = plan_can_roll_back(plan);
	if (can_roll_back && (outcome == PLAY_DONE || (committed && err->code == ERR_KUBE)))
		can_roll_back = check_rollback(plan, discovery,
					       !plan->ctx.cluster_down && !report->earlier);
	else if (plan->ctx.cluster_down) /* the old data is in doubt, and was not checked */
		can_roll_back = false;
	if (unready) {
		report->next = unready_advice(plan);
		print_notice("The run %s.  %s",
			     plan->operation->must_finish ? "has given its locks back"
							  : "was finished anyway",
			     report->next);
		if (can_roll_back)
			print_notice("Or go back to the old data: kubectl etcd-backup rollback %s",
				     plan->ctx.run);
		return;
	}
	say_outcome(outcome, committed, can_roll_back, plan, discovery, err);
	print_notice("Journal: %s", report->journal);
	if (err->code != ERR_TAKEN)
		report->next = plan_next(plan, outcome, can_roll_back);
}

struct confirmed {
	const struct run_settings *settings;
	const struct plan *plan;
};

static int check_premises(void *arg, struct err *err)
{
	const struct confirmed *confirmed = arg;
	const struct plan *plan = confirmed->plan;

	/*
 * The members of --without may have been switched on.  This takes up to 20 s for each.
 * With --yes they were checked just now.
 */
	if (plan->left_out.count && !confirmed->settings->yes) {
		struct discovery view = *plan->premises->view; /* a copy, which may get warnings */
		struct left_out again = { .count = 0 };
		if (missing_members_check(confirmed->settings->plan->without, &view,
					  plan_metadata(plan), &again, err))
			return -1;
	}
	if (premises_check(plan->premises, plan->ctx.run, err))
		return -1;
	return plan->peers ? premises_check(plan->peer_premises, plan->ctx.run, err) : 0;
}

/* The user may end the program in what follows the steps, so the report cannot wait for that. */
static int report_and_finish(const char *path, struct operation_ctx *c, struct report *report,
			     struct err *err)
{
	const bool is_written = path && report_file_end(path, report_tree(c->plan->arena, report));

	if (report->undo || (report->status && report->status != err_status(ERR_ALARM)))
		return report->status;
	const int status = operation_finish(c, report->status, err);
	if (status != report->status && is_written) {
		report->status = status < 0 ? err_status(err->code) : status;
		unlink(path);
		report_file_end(path, report_tree(c->plan->arena, report));
	}
	return status;
}

struct delegation {
	struct operation_ctx *c;
	struct progress *progress;
};

/* A part draws its own progress. */
static int delegate_step(void *arg, const struct step_type *step, struct err *err)
{
	const struct delegation *to = arg;
	const struct operation *operation = to->c->plan->operation;

	if (!operation->delegate)
		return err_set(err, ERR_CONFIG, "this kind of run has no step %s", step->name);
	progress_hide(to->progress);
	return operation->delegate(to->c, step, err);
}

static int play_and_report(const struct run_settings *settings, struct operation_ctx *c,
			   const struct playbook *book, enum run_kind how, struct err *err)
{
	const struct discovery *discovery = c->view;
	struct plan *plan = c->plan;
	struct progress progress;
	struct report report = { .ctx = &plan->ctx,
				 .snapshot = &plan->snapshot,
				 .revision_before = discover_newest_revision(discovery),
				 .done_text = plan->type.done_text,
				 .progress = &progress,
				 .earlier = how != RUN_PLAYBOOK,
				 .undo = how == RUN_UNDO,
				 .err = err,
				 .began_at = now_unix() };
	struct tree *header = plan_header(plan);
	const char *cluster = plan->ctx.cluster->name;
	struct journal *journal =
		how == RUN_PLAYBOOK ? journal_new(NULL, cluster, plan->ctx.run, header, err)
				    : journal_reopen(NULL, cluster, plan->ctx.run, header, err);
	struct play play = { .playbook = book,
			     .fleet = discovery->fleet,
			     .ctx = &plan->ctx,
			     .journal = journal,
			     .events = progress_events(&progress),
			     .check_locked = check_premises,
			     .check_locked_arg = &(struct confirmed){ settings, plan },
			     .delegate = delegate_step,
			     .delegate_arg = &(struct delegation){ c, &progress },
			     .deadline =
				     settings->timeout_ms ? deadline_in(settings->timeout_ms) : 0 };

	progress_begin(&progress, plan->arena, settings->print->quiet);
	if (!journal)
		return -1;
	progress.endpoint = plan->type.spares_cluster ? NULL : plan->endpoint;
	progress_show(&progress, &plan->ctx, discovery->fleet);
	enum play_outcome outcome = PLAY_NEEDS_YOU;
	bool begun = true;
	if (how == RUN_PLAYBOOK ||
	    !earlier_run_take_over(&plan->ctx, discovery->fleet, how == RUN_UNDO, &begun, err))
		outcome = play_by_kind(&play, how, err);
	const bool unready =
		how == RUN_FINISH && outcome == PLAY_NEEDS_YOU && end_unready(&play, plan, err);
	progress_hide(&progress);
	const uint64_t ready = outcome == PLAY_DONE ? progress_api_down(&plan->ctx).until : 0;
	ready_watch_end(&progress.watch, ready ? ready + ENDPOINT_LAG_MS : 0);
	if (!begun) {
		journal_free(journal);
		return -1;
	}
	report.outcome = outcome;
	report.ended = now_ms() - progress.began;
	report.status = final_status(&plan->ctx, outcome, how, err);
	if (unready && plan->operation->must_finish) /* operation_finish() says what is left */
		report.status = err_status(ERR_ALARM);
	report.journal = arena_strdup(plan->arena, journal_path(journal));
	conclude_run(settings, plan, discovery, how == RUN_FINISH || progress.committed, unready,
		     &report);
	journal_free(journal);
	return report_and_finish(settings->report, c, &report, err);
}

/* The checks at its start were played before the plan was shown: they are not repeated so soon. */
static int read_book_when_down(struct plan *plan, struct playbook *book, struct err *err)
{
	const struct play_ctx *ctx = &plan->ctx;
	const bool checked = ctx->checked_at && now_ms() < ctx->checked_at + CHECKS_VALID_MS;

	if (playbook_read_down(plan->arena, ctx->playbook_text, strlen(ctx->playbook_text), book,
			       err))
		return -1;
	for (; checked && book->commit && book->steps[0].type->kind != STEP_CHANGES; book->commit--)
		memmove(book->steps, book->steps + 1, --book->count * sizeof(book->steps[0]));
	return 0;
}

int run_playbook(const struct run_settings *settings, struct operation_ctx *c, enum run_kind how,
		 struct err *err)
{
	struct play_ctx *ctx = &c->plan->ctx;
	struct playbook played = c->book;

	/* The quorum may have returned since the plan.  In a new run, the premises show that. */
	if (how != RUN_PLAYBOOK)
		ctx->cluster_down = ctx->cluster_down && discover_is_still_down(c->view);
	if (ctx->cluster_down && read_book_when_down(c->plan, &played, err))
		return -1;
	return play_and_report(settings, c, &played, how, err);
}
