/*
 * Once any node may have the commit mark, the run must not be undone: a marked node that the undo
 * cannot reach would later continue with the new data.
 */
#include "play/play_commit.h"

#include "play/play_step.h"
#include "steps/paths.h"
#include "steps/run_state.h"

enum { ATTEMPTS = 3, NOTE_MS = 10 * 1000 };

int play_check_holder(struct play *play, struct err *err)
{
	struct err errs[FLEET_MAX], first = ERR_INIT;

	if (!play_each(play, step_check_holder, deadline_in(NOTE_MS), NULL, errs, NULL, NULL))
		return 0;
	play_first_error(play, errs, &first);
	if (first.code != ERR_TAKEN)
		return 0;
	*err = first;
	return -1;
}

static int mark_committed(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	scoped(mem) char *directory = path_run(ctx, NULL);
	bool is_there;
	int failed;

	if (node_exists(node, directory, deadline, &is_there, err))
		return err_in(err, "recording the point of no return");
	if (!is_there) /* the run has ended on this node, and was cleaned */
		return 0;
	failed = run_state_mark(node, ctx, MARK_COMMITTED, deadline, err);
	return failed ? err_in(err, "recording the point of no return") : 0;
}

bool play_note_commit(struct play *play, bool left_out[], struct err *err)
{
	const size_t count = fleet_count(play->fleet);
	struct err errs[FLEET_MAX];
	bool unmarked[FLEET_MAX];
	size_t marked = 0, undos = 0;

	for (size_t i = 0; i < play->playbook->commit; i++)
		undos += play->playbook->steps[i].undo != NULL;
	/* with nothing to undo but the lock, or without a commit, nobody needs the mark */
	if (undos <= 1 || play->playbook->commit == play->playbook->count)
		return true;
	for (size_t n = 0; n < count; n++)
		unmarked[n] = !left_out[n];
	for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
		*err = ERR_INIT;
		if (!play_each(play, mark_committed, deadline_in(NOTE_MS), unmarked, errs, NULL,
			       NULL))
			return true;
		play_first_error(play, errs, err);
		if (err_is_final(err))
			return false;
		for (size_t n = 0; n < count; n++)
			unmarked[n] = errs[n].code != ERR_NONE;
	}
	for (size_t n = 0; n < count; n++) {
		left_out[n] |= unmarked[n];
		marked += n < play->ctx->cluster->count && !left_out[n];
	}
	return 2 * marked > play->ctx->cluster->count;
}
