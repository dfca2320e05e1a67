/* A plain loop over steps; undo is that loop backwards.  It knows no step by name. */
#include "play/play.h"

#include "play/play_commit.h"
#include "play/play_step.h"
#include "steps/run_state.h"

#include <stdio.h>
#include <unistd.h>

enum { ATTEMPTS = 3, MARK_MS = 10 * 1000 };

/* Writes the journal's last line.  Nothing depends on it any more: an error is ignored. */
static enum play_outcome end_with(const struct play *play, enum play_outcome outcome,
				  const char *text)
{
	if (play->journal)
		journal_add(play->journal, "end", NULL, NULL, text, NO_ERR);
	return outcome;
}

/* The first step that changes anything: it locks the nodes. */
static size_t lock_step(const struct play *play)
{
	size_t i = 0;

	while (i < play->playbook->count && play->playbook->steps[i].type->kind != STEP_CHANGES)
		i++;
	return i;
}

static void note_left_out(const struct play *play, const bool left_out[])
{
	for (size_t n = 0; n < fleet_count(play->fleet); n++)
		play->ctx->nodes[n].left_out = left_out[n];
}

/* Whether all failures are API servers that never became ready: a retry would not help. */
static bool only_unready(const struct err errs[], size_t count)
{
	bool unready = false;

	for (size_t n = 0; n < count; n++) {
		if (errs[n].code && errs[n].code != ERR_KUBE)
			return false;
		unready |= errs[n].code == ERR_KUBE;
	}
	return unready;
}

/*
 * For undos, and for what follows the commit: a connection that is lost for a moment must not end
 * them.  Tries the step up to ATTEMPTS times on the nodes that have not done it.
 *
 * A node that still fails is left out from then on, and the others go on.  In a one-by-one step the
 * nodes after it are not tried: their turn may need the one before.
 *
 * 0, or -1 with the first failure; *can_continue: nodes are left to go on with.
 */
static int step_leaving_out(struct play *play, size_t index, bool undo, bool left_out[],
			    bool *can_continue, struct err *err)
{
	const bool one_by_one = !undo && play->playbook->steps[index].one_by_one;
	const size_t count = fleet_count(play->fleet);
	struct err errs[FLEET_MAX];
	bool done[FLEET_MAX], any_failed = false, any_left = false;

	memcpy(done, left_out, sizeof(done));
	for (int attempt = 1; play_step(play, index, undo, done, errs, err); attempt++) {
		for (size_t n = 0; n < count && !(errs[n].code && one_by_one); n++)
			done[n] |= !errs[n].code;
		if (attempt < ATTEMPTS && !err_is_final(err) && !only_unready(errs, count)) {
			*err = ERR_INIT;
			continue;
		}
		for (size_t n = 0; n < count; n++) {
			any_failed |= errs[n].code != ERR_NONE;
			left_out[n] |= errs[n].code != ERR_NONE;
			any_left |= !left_out[n];
		}
		note_left_out(play, left_out);
		*can_continue = any_failed && any_left && !err_is_final(err);
		return -1;
	}
	return 0;
}

/* Appends to the original error why the undo failed, and whether the other nodes were undone. */
static void add_undo_failure(struct err *err, const struct err *undo_err, bool others_undone)
{
	const char *end = others_undone ? " (the other nodes are as before, but still locked)" : "";
	char first[sizeof(err->text)];

	if (undo_err->code == ERR_TAKEN) { /* the process that took over is responsible now */
		*err = *undo_err;
		return;
	}
	if (!err->text[0]) { /* the user asked for the undo: nothing failed before */
		*err = *undo_err;
		snprintf(err->text, sizeof(err->text), "%.300s%s", undo_err->text, end);
		return;
	}
	memcpy(first, err->text, sizeof(first));
	snprintf(err->text, sizeof(err->text), "%.270s; then undoing failed: %.270s%s", first,
		 undo_err->text, end);
	if (undo_err->hint[0])
		memcpy(err->hint, undo_err->hint, sizeof(err->hint));
}

static int mark_undoing(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	return run_state_mark(node, ctx, "undoing", deadline, err);
}

/*
 * Undoes the first `begun` steps, backwards.  When a node fails, the others still go back to the
 * old data: members with old and with new data do not talk to each other, so only one kind can have
 * a quorum, and no API server runs over the new data.  All keep lock and state then, for a resume.
 *
 * It stops when all nodes have failed, on a second Ctrl-C, or when another process has the run.
 */
static int undo_from(struct play *play, size_t begun, struct err *err)
{
	struct err ignored[FLEET_MAX], first = ERR_INIT;
	bool left_out[FLEET_MAX] = { false }, can_continue = true;
	const size_t lock = lock_step(play);

	fleet_shield(play->fleet);
	/* if we die here, a resume undoes, too; a node without the run's directory needs no mark */
	if (play->ctx->run[0])
		play_each(play, mark_undoing, deadline_in(MARK_MS), NULL, ignored, NULL, NULL);
	for (size_t i = begun; can_continue && i-- > 0 && (!first.code || i > lock);) {
		struct err undo_err = ERR_INIT;
		if (play->playbook->steps[i].undo &&
		    step_leaving_out(play, i, true, left_out, &can_continue, &undo_err) &&
		    !first.code)
			first = undo_err;
	}
	if (!first.code)
		return 0;
	add_undo_failure(err, &first, can_continue);
	return -1;
}

/*
 * On a second Ctrl-C during an undo, or after the commit.  The journal says how far the run came.
 */
static void stop_at_once(void *arg)
{
	struct play *play = arg;
	static const char message[] =
		"error: stopped at once; some nodes may be half-way. journal: ";
	const char *path = play->journal ? journal_path(play->journal) : "none";

	if (!play->ctx->run[0]) /* a run without a name cannot be cleaned up later */
		return;
	(void)!write(STDERR_FILENO, message, sizeof(message) - 1);
	(void)!write(STDERR_FILENO, path, strlen(path));
	(void)!write(STDERR_FILENO, "\n", 1);
	_exit(5);
}

/* A step failed before the commit: undoes the first `begun` steps. */
static enum play_outcome fail_before_commit(struct play *play, size_t begun, struct err *err)
{
	const size_t lock = lock_step(play);

	if (err->code == ERR_TAKEN) { /* the run is not ours any more, nor is its undo */
		/*
		 * This process may have been suspended in the lock step while the other one undid
		 * the run, and have locked more nodes on waking up.  Nothing else has happened on
		 * those nodes, so unlock them.
		 */
		struct err errs[FLEET_MAX], ignored = ERR_INIT;
		if (begun == lock + 1)
			play_step(play, lock, true, NULL, errs, &ignored);
		return end_with(play, PLAY_NEEDS_YOU, err->text);
	}
	if (begun <= lock)
		return end_with(play, PLAY_UNTOUCHED, "untouched");
	if (undo_from(play, begun, err))
		return end_with(play, PLAY_NEEDS_YOU, "an undo failed");
	return end_with(play, PLAY_UNDONE, "undone");
}

/* *begun: how many steps have begun, this one included, and must be undone when it fails. */
static int step_before_commit(struct play *play, size_t i, size_t *begun, struct err *err)
{
	const struct step_type *type = play->playbook->steps[i].type;
	struct err errs[FLEET_MAX];

	*begun = i;
	if (fleet_cancelled(play->fleet))
		return err_set(err, ERR_CANCELLED, "interrupted before %s", type->name);
	if (play->deadline && now_ms() > play->deadline)
		return err_set(err, ERR_TIMEOUT, "the run's --timeout expired before %s",
			       type->name);
	/* until something changes, a signal just ends the program */
	if (type->kind == STEP_CHANGES && fleet_catch_signals(play->fleet, stop_at_once, play, err))
		return -1; /* not reached: libuv has no signals */
	*begun = i + 1;
	return play_step(play, i, false, NULL, errs, err);
}

/* A part catches the signals for itself. */
static int delegate_step(struct play *play, const struct step_type *type, struct err *err)
{
	if (!play->delegate || play_skips(play, type) || fleet_cancelled(play->fleet))
		return 0;
	fleet_release_signals(play->fleet);
	if (play->delegate(play->delegate_arg, type, err))
		return -1;
	return fleet_catch_signals(play->fleet, stop_at_once, play, err);
}

/*
 * Plays the steps after the commit.  Nothing is undone here.  A node that fails is left out, and
 * the others go on: their API servers must not stay down because one node has died.  All keep their
 * locks then, for a resume.
 */
static enum play_outcome play_after_commit(struct play *play, struct err *err)
{
	const struct playbook *book = play->playbook;
	bool left_out[FLEET_MAX] = { false }, still_locked = false;
	struct err first = ERR_INIT;

	fleet_shield(play->fleet);
	play->deadline = 0;
	bool can_continue = play_note_commit(play, left_out, &first);

	note_left_out(play, left_out);
	for (size_t i = book->commit; can_continue && i < book->count; i++) {
		struct err step_err = ERR_INIT;
		if (first.code && i + 1 == book->count) { /* the last step unlocks */
			still_locked = true;
			continue;
		}
		if (step_leaving_out(play, i, false, left_out, &can_continue, &step_err) &&
		    !first.code)
			first = step_err;
		const struct step_type *type = book->steps[i].type;
		if (type->is_delegated && (first.code || delegate_step(play, type, &first)))
			break;
		if (can_continue && i + 1 < book->count && fleet_cancelled(play->fleet)) {
			if (!first.code) {
				err_set(&first, ERR_CANCELLED,
					"interrupted after the point of no return; the last step "
					"was %s",
					book->steps[i].type->name);
				err_hint(&first,
					 "the run cannot be undone; to finish it: kubectl "
					 "etcd-backup resume %s",
					 play->ctx->run);
			}
			break;
		}
	}
	play->done = !first.code;
	if (play->done)
		return end_with(play, PLAY_DONE, NULL);
	*err = first;
	if (still_locked)
		snprintf(err->text, sizeof(err->text), "%.400s%s", first.text,
			 " (the other nodes continued, but are still locked)");
	return end_with(play, PLAY_NEEDS_YOU, err->text);
}

/*
 * resumed: an earlier process began the run, so that any step before the commit may have happened.
 */
static enum play_outcome play_all(struct play *play, bool resumed, struct err *err)
{
	const struct playbook *book = play->playbook;
	const size_t lock = lock_step(play);

	for (size_t i = 0; i < book->commit; i++) {
		size_t begun;
		if (step_before_commit(play, i, &begun, err) ||
		    (i == lock && play_check_holder(play, err)))
			return fail_before_commit(play, resumed ? book->commit : begun, err);
		if (i == lock && !resumed && play->check_locked &&
		    play->check_locked(play->check_locked_arg, err))
			return fail_before_commit(play, begun, err) == PLAY_UNDONE ? PLAY_UNTOUCHED
										   : PLAY_NEEDS_YOU;
	}
	if (book->commit == book->count) /* a drill has no commit */
		return play_after_commit(play, err);

	if (fleet_cancelled(play->fleet)) {
		err_set(err, ERR_CANCELLED, "interrupted before the point of no return");
		return fail_before_commit(play, book->commit, err);
	}
	if (play_check_holder(play, err) ||
	    (play->journal && journal_add(play->journal, "commit", NULL, NULL, NULL, err)))
		return fail_before_commit(play, book->commit, err);
	if (play->events.committed)
		play->events.committed(play->events.arg, book->commit_text);
	return play_after_commit(play, err);
}

enum play_outcome play_run(struct play *play, struct err *err)
{
	return play_all(play, false, err);
}

enum play_outcome play_resume(struct play *play, bool committed, struct err *err)
{
	if (!committed)
		return play_all(play, true, err);
	if (fleet_catch_signals(play->fleet, stop_at_once, play, err))
		return PLAY_NEEDS_YOU; /* not reached: libuv has no signals */
	/* the journal may be a new one: another machine began the run */
	if (play->journal)
		journal_add(play->journal, "commit", NULL, NULL, NULL, NO_ERR);
	return play_after_commit(play, err);
}

enum play_outcome play_undo(struct play *play, struct err *err)
{
	if (fleet_catch_signals(play->fleet, stop_at_once, play, err))
		return PLAY_NEEDS_YOU; /* not reached: libuv has no signals */
	struct err undo_err = ERR_INIT;
	if (!undo_from(play, play->playbook->commit, &undo_err)) /* done: a drill that went well */
		return end_with(play, PLAY_UNDONE, play->done ? NULL : "undone");
	*err = undo_err;
	return end_with(play, PLAY_NEEDS_YOU, "an undo failed");
}

int play_checks(struct play *play, bool left_out[], struct err *err)
{
	const struct playbook *book = play->playbook;
	struct err errs[FLEET_MAX], first = ERR_INIT;

	for (size_t i = 0; i < book->count && book->steps[i].type->kind != STEP_CHANGES; i++) {
		struct err step_err = ERR_INIT;
		const bool failed = play_step(play, i, false, left_out, errs, &step_err) != 0;
		bool complete = true, node_failed = false;

		for (size_t n = 0; n < fleet_count(play->fleet); n++) {
			const enum err_code code = errs[n].code;

			complete &= !left_out[n];
			node_failed |= code != ERR_NONE;
			/* it no longer answers */
			left_out[n] |= code && code != ERR_REMOTE && code != ERR_UNSAFE;
		}
		/* whether the nodes agree with each other is only known when none is left out */
		if ((node_failed || (failed && complete)) && !first.code)
			first = step_err;
		if (step_err.code == ERR_CANCELLED)
			break;
	}
	play->ctx->checked_at = first.code ? 0 : now_ms();
	if (!first.code)
		return 0;
	*err = first;
	return -1;
}

int play_status(enum play_outcome outcome, const struct err *err)
{
	static const int statuses[] = { [PLAY_DONE] = 0, [PLAY_UNDONE] = 4, [PLAY_NEEDS_YOU] = 5 };

	return outcome == PLAY_UNTOUCHED ? err_status(err->code) : statuses[outcome];
}
