#include "play/play_step.h"

enum { AHEAD_MS = 8 * 1000 };

struct call {
	step_fn *fn;
	const struct play_ctx *ctx;
	uint64_t deadline;
};

static int call_guarded(struct node *node, void *arg, struct err *err)
{
	const struct call *call = arg;
	const struct play_ctx *ctx = call->ctx;
	scoped(mem) char *message = mem_printf(
		"another process has taken over run %s, or has finished it: stopping", ctx->run);
	struct node_guard guard = { .path = RUN_PATH(ctx->run, "holder"),
				    .text = ctx->holder,
				    .may_be_missing = !play_node(ctx, node)->holder_written,
				    .message = message };

	node->guard = ctx->holder[0] ? &guard : NULL;
	int failed = call->fn(node, ctx, call->deadline, err);
	node->guard = NULL;
	return failed;
}

int play_each(struct play *play, step_fn *fn, uint64_t deadline, const bool only[],
	      struct err errs[], fleet_ended *ended, void *ended_arg)
{
	struct call call = { fn, play->ctx, deadline };

	return fleet_each(play->fleet, call_guarded, &call, only, errs, ended, ended_arg);
}

int play_first_error(const struct play *play, const struct err errs[], struct err *err)
{
	for (size_t i = 0; i < fleet_count(play->fleet); i++)
		if (errs[i].code == ERR_TAKEN) {
			*err = errs[i];
			return err_in(err, "%s", fleet_node(play->fleet, i)->name);
		}
	return fleet_first_error(play->fleet, errs, err);
}

struct running {
	struct play *play;
	const struct playbook_step *step; /* with the step that runs: in an undo the inverse */
	struct err journal_err;           /* the first line that could not be written */
};

static void node_ended(void *arg, const struct node *node, uint64_t ms, const struct err *err)
{
	struct running *running = arg;
	struct play *play = running->play;
	const char *event = err ? "failed" : play->ctx->undoing ? "undone" : "ok";

	if (play->journal && running->journal_err.code == ERR_NONE)
		journal_add(play->journal, event, running->step->type->name, node->name,
			    err ? err->text : NULL, &running->journal_err);
	if (play->events.node_ended)
		play->events.node_ended(play->events.arg, running->step, node, ms, err);
}

static int run_at_once(struct running *running, const bool only[], struct err errs[])
{
	struct play *play = running->play;
	uint64_t deadline = deadline_in(running->step->timeout_ms);

	/* the run's --timeout applies up to the commit, and never to an undo */
	if (!play->ctx->undoing && play->deadline && play->deadline < deadline)
		deadline = play->deadline;
	return play_each(play, running->step->type->run, deadline, only, errs, node_ended, running);
}

/* One node after the other, until one fails. */
static int run_one_by_one(struct running *running, const bool only[], struct err errs[])
{
	struct err turn_errs[FLEET_MAX];
	int failed = 0;

	for (size_t i = 0; i < fleet_count(running->play->fleet) && !failed; i++) {
		bool one[FLEET_MAX] = { false };
		one[i] = only[i];
		failed = run_at_once(running, one, turn_errs);
		errs[i] = turn_errs[i];
	}
	return failed;
}

/*
 * The first node; then the others, when the step's `ahead` step succeeds on the first, or after
 * AHEAD_MS, or when the first has failed.
 */
static int run_first_ahead(struct running *running, const bool only[], struct err errs[])
{
	struct play *play = running->play;
	const size_t lead = play_first(play->ctx, running->step->role);
	bool first[FLEET_MAX] = { false }, others[FLEET_MAX];
	struct err other_errs[FLEET_MAX], ignored[FLEET_MAX];
	size_t count = fleet_count(play->fleet);

	memcpy(others, only, sizeof(others));
	first[lead] = true;
	others[lead] = false;
	int failed = run_at_once(running, first, errs);
	if (!failed && count > 1)
		play_each(play, running->step->ahead->run, deadline_in(AHEAD_MS), first, ignored,
			  NULL, NULL);
	if (run_at_once(running, others, other_errs))
		failed = -1;
	for (size_t i = 0; i < count; i++)
		errs[i] = i == lead ? errs[i] : other_errs[i];
	return failed;
}

static bool skips_waits(const struct play *play)
{
	return play->no_waiting || play->ctx->quorum_lost || play->ctx->address_lost;
}

bool play_skips(const struct play *play, const struct step_type *type)
{
	if (type->needs_sound_hosts && play_note_error(play->ctx))
		return true;
	return type->serves && skips_waits(play);
}

static int run_on_nodes(struct running *running, const bool done[], struct err errs[])
{
	const struct playbook_step *step = running->step;
	const struct play_ctx *ctx = running->play->ctx;
	bool only[FLEET_MAX] = { false };

	for (size_t i = 0; i < fleet_count(running->play->fleet); i++)
		only[i] = !(done && done[i]) && step_runs_on(step, ctx, i);
	if (!ctx->undoing && step->ahead && !skips_waits(running->play) &&
	    only[play_first(ctx, step->role)])
		return run_first_ahead(running, only, errs);
	if (!ctx->undoing && step->one_by_one &&
	    (!step->type->needs_turns || step->type->needs_turns(ctx)))
		return run_one_by_one(running, only, errs);
	return run_at_once(running, only, errs);
}

int play_step(struct play *play, size_t index, bool undo, const bool done[], struct err errs[],
	      struct err *err)
{
	struct playbook_step step = play->playbook->steps[index];
	struct running running = { .play = play, .step = &step, .journal_err = ERR_INIT };
	struct err begin_err = ERR_INIT;
	const struct step_type *type = undo ? step.undo : step.type;
	const uint64_t start = now_ms();

	for (size_t i = 0; i < fleet_count(play->fleet); i++)
		errs[i] = ERR_INIT;
	if (play_skips(play, type))
		return 0;
	step.type = type;
	if (undo && type->everywhere)
		step.first_only = false;
	if (undo && step.timeout_ms < type->timeout_ms)
		step.timeout_ms = type->timeout_ms;
	/*
	 * Before the commit a step starts only once it is in the journal.  Undos and later steps
	 * must not fail because the local machine's disk is full.
	 */
	const bool needs_journal = !undo && index < play->playbook->commit;
	if (play->journal &&
	    journal_add(play->journal, undo ? "undo" : "begin", type->name, NULL, NULL,
			&begin_err) &&
	    needs_journal) {
		*err = begin_err;
		return -1;
	}
	if (play->events.step_begins)
		play->events.step_begins(play->events.arg, index + 1, play->playbook->count, &step,
					 undo);
	play->ctx->undoing = undo;
	int failed = run_on_nodes(&running, done, errs);
	if (failed) {
		for (size_t i = 0; i < fleet_count(play->fleet); i++)
			if (errs[i].code)
				err_in(&errs[i], "%s", type->name);
		play_first_error(play, errs, err);
	} else if (running.journal_err.code && needs_journal) {
		*err = running.journal_err;
		failed = -1;
	} else if (!undo && type->evaluate && type->evaluate(play->ctx, err)) {
		failed = err_in(err, "%s", type->name);
	}
	if (play->events.step_ended)
		play->events.step_ended(play->events.arg, &step, now_ms() - start, failed != 0,
					undo);
	return failed ? -1 : 0;
}
