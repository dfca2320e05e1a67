#include "matrix_case.h"

#include "fake_files.h"
#include "fake_journal.h"
#include "steps/rebuild.h"
#include "steps/step.h"

#include <stdio.h>
#include <string.h>

enum { SHOWN_MAX = 10 };

static bool plays(const struct stage *stage, const char *playbook)
{
	return strcmp(stage->matrix->playbook, playbook) == 0;
}

/* Prints what is wrong with the case that is played now; returns false. */
static bool report_failure(const struct stage *stage, struct tally *tally, const char *when,
			   const char *what, const char *more)
{
	const struct matrix_case *c = stage->now;
	bool undo = c->slot >= SLOT_UNDO && c->slot < SLOT_TAKE;

	if (c->line) {
		if (__atomic_add_fetch(&tally->failed, 1, __ATOMIC_SEQ_CST) <= SHOWN_MAX)
			fprintf(stderr, "%s, %zu nodes: disk full at line %zu%s: %s: %s: %s\n",
				stage->matrix->playbook, stage->matrix->nodes, c->line,
				c->for_good ? " and after" : "", when, what, more);
		return false;
	}
	size_t index = c->slot - (undo ? (size_t)SLOT_UNDO : (size_t)SLOT_STEP);
	const char *name = c->slot == SLOT_MARK     ? "the mark"
			   : c->slot == SLOT_TAKE   ? "take over"
			   : c->slot == SLOT_COMMIT ? "the commit"
			   : undo                   ? stage->book.steps[index].undo->name
						    : stage->book.steps[index].type->name;

	if (__atomic_add_fetch(&tally->failed, 1, __ATOMIC_SEQ_CST) <= SHOWN_MAX)
		fprintf(stderr, "%s, %zu nodes: %s%s on node %zu, command %u, %s: %s: %s: %s\n",
			stage->matrix->playbook, stage->matrix->nodes, undo ? "undo by " : "", name,
			c->node + 1, c->command, fault_message(c->fault), when, what, more);
	return false;
}

/*
 * In every third case, the process that resumes finds a quorum if the run found none, or the
 * reverse.
 */
static bool quorum_changes(const struct stage *stage)
{
	return stage->number % 3 == 1 && stage->other_book.count != stage->book.count;
}

/*
 * A copy without what a run notes of the cluster's state, if two processes have seen it
 * differently.
 */
static char *comparable(const struct stage *stage, const char *tree)
{
	char *copy = mem_strdup(tree), *at;

	while (quorum_changes(stage) &&
	       ((at = strstr(copy, "/" MARK_SERVED)) || (at = strstr(copy, "/health ")))) {
		const char *next = strstr(at, "\n/") + 1; /* state.json comes later */
		while (at[-1] != '\n')
			at--;
		memmove(at, next, strlen(next) + 1);
	}
	return copy;
}

/* The first line in which two trees differ. */
static bool same_tree(const struct stage *stage, struct tally *tally, const char *when,
		      const char *what, const char *got_tree, const char *want_tree)
{
	scoped(mem) char *got = comparable(stage, got_tree), *want = comparable(stage, want_tree);
	size_t at = 0, line = 0;

	if (strcmp(got, want) == 0)
		return true;
	for (; got[at] && got[at] == want[at]; at++)
		if (got[at] == '\n')
			line = at + 1;
	scoped(mem) char *message =
		mem_printf("\n\tis     %.200s\n\tshould %.200s", got + line, want + line);
	return report_failure(stage, tally, when, what, message);
}

/* What a run that is done has left out, beside files; NULL: nothing. */
static const char *find_omission(const struct stage *stage)
{
	/* The user is told, and the exit status is not 0. */
	if (stage->world.machines[0].needs_attention)
		return NULL;
	for (size_t i = 0; i < stage->book.count; i++)
		if (matrix_step_bit(stage->book.steps[i].type) &
		    ~stage->world.machines[0].delegated)
			return stage->book.steps[i].type->name;
	for (size_t i = 0; i < stage->world.count; i++)
		if (stage->world.machines[i].has_old_url)
			return "a peer URL";
	return NULL;
}

/* The nodes are what the outcome says: all as before, or all as after. */
static bool check_outcome(struct stage *stage, struct tally *tally, const char *when,
			  const struct run_result *result)
{
	struct fake_world *world = &stage->world;
	const char *journal = matrix_journal(world, world->ctx.run, result);
	bool done = result->outcome == PLAY_DONE;

	if (fake_world_broken(world))
		return report_failure(stage, tally, when, "broken", fake_world_broken(world));
	if (journal)
		return report_failure(stage, tally, when, journal, result->err.text);
	if (result->killed || result->outcome == PLAY_NEEDS_YOU)
		return true;
	if (done && result->err.code)
		return report_failure(stage, tally, when, "done, and an error stands",
				      result->err.text);
	if (!fake_world_serves(world, done ? stage->new_data : stage->old_data))
		return report_failure(stage, tally, when, "not every node serves",
				      result->err.text);
	if (done && find_omission(stage))
		return report_failure(stage, tally, when, "left out", find_omission(stage));
	if (done && fake_world_alarmed(world))
		return report_failure(stage, tally, when, "the alarm still stands",
				      result->err.text);
	if (world->join && fake_peers_wrong(world, done))
		return report_failure(stage, tally, when, fake_peers_wrong(world, done),
				      result->err.text);
	scoped(mem) char *now = matrix_tree(world);
	bool same = same_tree(stage, tally, when, done ? "not all as after" : "not all as before",
			      now, done ? stage->after : stage->before);
	stage->as_before = same && !done && !world->join; /* the old member stays removed */
	return same;
}

static bool kept_is_there(const struct stage *stage)
{
	for (size_t i = 0; i < stage->world.count; i++) {
		scoped(mem) char *db =
			mem_printf("%s/var/lib/etcd/.before-" FAKE_RUN "/member/snap/db",
				   stage->world.nodes[i].root);
		scoped(mem) char *state =
			mem_printf("%s/etc/kubernetes/etcd-backup/" FAKE_RUN "/state.json",
				   stage->world.nodes[i].root);
		if ((stage->world.nodes[i].member && !fake_exists(db)) || !fake_exists(state))
			return false;
	}
	return true;
}

/* As before; but what clean has removed does not come back: then only what it left goes. */
static bool check_undone(struct stage *stage, struct tally *tally, const char *when,
			 const struct run_result *result)
{
	scoped(mem) char *now = matrix_tree(&stage->world);

	if (!plays(stage, "clean") || kept_is_there(stage))
		return check_outcome(stage, tally, when, result);
	return same_tree(stage, tally, when, "not all as after", now, stage->after);
}

enum play_outcome matrix_good_end(const struct stage *stage)
{
	return matrix_is_drill(stage->matrix->playbook) ? PLAY_UNDONE : PLAY_DONE;
}

/* No node knows the run: then nothing of it may be in the way of going back, or of the next run. */
static bool recover_unknown(struct stage *stage, struct tally *tally, bool undo)
{
	struct fake_world *world = &stage->world;
	struct watch watch;

	if (!undo) {
		matrix_context(world, &stage->book);
		memcpy(world->ctx.run, NEXT_RUN, sizeof(NEXT_RUN));
		if (world->is_part)
			snprintf(world->ctx.run, RUN_ID_SIZE, FAKE_RUN "-0b0b");
		struct run_result result =
			matrix_run(world, &stage->book, RUN_PLAYBOOK, NULL, &watch);
		return result.outcome == matrix_good_end(stage) &&
				       fake_world_serves(world, stage->new_data)
			       ? true
			       : report_failure(stage, tally, "the next run", "fails",
						result.err.text);
	}
	struct err err = ERR_INIT;
	world->ctx.undoing = true;
	for (size_t i = 0; i < world->count; i++)
		if ((world->rebuild ? step_unlock_blank : unlock_unstarted_run)(
			    &world->fleet_nodes[i], &world->ctx, deadline_in(SHORT_MS), &err))
			return report_failure(stage, tally, "tidying up", "fails", err.text);
	scoped(mem) char *now = matrix_tree(world);
	const char *want =
		plays(stage, "clean") && !kept_is_there(stage) ? stage->after : stage->before;
	return same_tree(stage, tally, "tidying up", "something is left", now, want);
}

/* How a run that stopped half-way is resumed. */
struct recovery {
	bool undo;
	bool without;                   /* the snapshot is not at hand */
	const struct matrix_case *kill; /* and it is killed there; NULL: it is not */
	struct watch watch;             /* what it did; slot SLOTS: it was not played */
};

/* Whether a node has yet to get the snapshot. */
static bool any_missing(struct fake_world *world)
{
	bool any = false;

	for (size_t i = 0; i < world->cluster.count; i++) {
		struct err err = ERR_INIT;
		bool missing = true;
		if (snapshot_missing(&world->fleet_nodes[i], &world->ctx, deadline_in(SHORT_MS),
				     &missing, &err))
			return true;
		any |= missing;
	}
	return any;
}

/* Only the process that began a rebuild or a repair had the control plane's files. */
static bool any_lacks_files(struct fake_world *world)
{
	for (size_t i = 0; (world->rebuild || world->repair) && i < world->count; i++) {
		scoped(mem) char *mark = mem_printf("%s" RUNS "/%s/" MARK_FILES_PUT,
						    world->nodes[i].root, world->ctx.run);
		if (!fake_exists(mark))
			return true;
	}
	return false;
}

/* From a stop half-way, as another machine would: on to the end, or back. */
static bool recover(struct stage *stage, struct tally *tally, struct recovery *way)
{
	static const char *const message[] = { "run", "resume", "resume after the commit",
					       "resume --undo" };
	scoped(arena) struct arena *arena = arena_new();
	struct fake_world *world = &stage->world;
	scoped(mem) char *run = mem_strdup(world->ctx.run);
	struct err err = ERR_INIT;
	struct earlier_run found;

	way->watch.slot = SLOTS;
	fake_world_repair(world);
	if (matrix_reopen(world, &stage->book, run, arena, &found, &err))
		return report_failure(stage, tally, "looking at the nodes", "failed", err.text);
	if (!found.record)
		return way->kill || recover_unknown(stage, tally, way->undo);
	if (earlier_run_next(&found) == NEXT_NOTHING) { /* it had ended */
		scoped(mem) char *now = matrix_tree(world);
		if (!fake_world_serves(world, stage->new_data))
			return report_failure(stage, tally, "ended", "not every node serves", "");
		return same_tree(stage, tally, "ended", "not all as after", now, stage->after);
	}
	enum run_kind how = earlier_run_way(&found, way->undo);
	enum play_outcome wanted = how == RUN_UNDO ? PLAY_UNDONE : PLAY_DONE;
	if (way->without && how == RUN_RESUME) {
		wanted = any_missing(world) ? PLAY_UNDONE : PLAY_DONE;
		world->ctx.snapshot_path = NULL;
		__atomic_add_fetch(&tally->without, 1, __ATOMIC_SEQ_CST);
	}
	if (how == RUN_RESUME && any_lacks_files(world))
		wanted = PLAY_UNDONE;
	const struct playbook *book = quorum_changes(stage) ? &stage->other_book : &stage->book;
	world->ctx.cluster_down ^= quorum_changes(stage);
	struct run_result result = matrix_run(world, book, how, way->kill, &way->watch);
	if (way->kill)
		return result.killed || report_failure(stage, tally, message[how],
						       "the second kill did not strike", "");
	if (result.outcome != wanted)
		return report_failure(stage, tally, message[how],
				      way->without ? "without the snapshot ends otherwise"
						   : "fails",
				      result.err.text);
	return wanted == PLAY_UNDONE ? check_undone(stage, tally, message[how], &result)
				     : check_outcome(stage, tally, message[how], &result);
}

void matrix_forget_journals(const struct stage *stage)
{
	scoped(mem) char *directory = mem_printf("%s/journals", stage->world.directory);

	fake_remove(directory, -1);
}

/*
 * Back to where it stopped; this machine knows nothing of it.  The last time it need not be kept.
 */
static void return_to_stop(struct stage *stage, struct fake_saved *stopped, bool last)
{
	if (last)
		fake_world_take(&stage->world, stopped);
	else
		fake_world_load(&stage->world, stopped);
	stage->as_before = false;
	matrix_context(&stage->world, &stage->book); /* for the run's name */
	matrix_forget_journals(stage);
}

/* One of the commands that were sent, a different one for each case; false: there was none. */
static bool choose_kill(const struct stage *stage, const struct watch *watch,
			struct matrix_case *out)
{
	size_t all = 0;

	for (size_t slot = 0; slot < SLOT_NONE; slot++)
		for (size_t node = 0; node < stage->matrix->nodes; node++)
			all += watch->counts[slot][node];
	if (!all)
		return false;
	size_t left = stage->number * 7919 % all; /* a prime: all places have their turn */
	for (size_t slot = 0; slot < SLOT_NONE; slot++)
		for (size_t node = 0; node < stage->matrix->nodes; node++) {
			unsigned count = watch->counts[slot][node];
			if (left >= count) {
				left -= count;
				continue;
			}
			*out = (struct matrix_case){ .slot = slot,
						     .node = node,
						     .command = (unsigned)left,
						     .fault = FAULT_KILLED_BEFORE };
			if (left < COMMANDS_MAX && watch->halves[slot][node][left])
				out->fault = FAULT_KILLED_HALF;
			else if (stage->number % 2)
				out->fault = FAULT_KILLED_AFTER;
			return true;
		}
	return false;
}

/* Kills the resume, or the undo; then both must succeed from there. */
static bool kill_again(struct stage *stage, struct tally *tally, const struct recovery *played)
{
	struct matrix_case second;
	struct recovery way = { .undo = played->undo, .kill = &second };
	struct fake_saved stopped = { .directory = NULL };
	bool well = true;

	if (played->watch.slot == SLOTS || !choose_kill(stage, &played->watch, &second))
		return true;
	__atomic_add_fetch(&tally->again, 1, __ATOMIC_SEQ_CST);
	return_to_stop(stage, &stage->stopped, false);
	if (!recover(stage, tally, &way))
		return false;
	if (fake_world_broken(&stage->world))
		return report_failure(stage, tally, "killed again", "broken",
				      fake_world_broken(&stage->world));
	fake_world_save(&stage->world, &stopped);
	for (int undo = 0; undo < 2 && well; undo++) {
		struct recovery last = { .undo = undo };
		return_to_stop(stage, &stopped, undo);
		well = recover(stage, tally, &last);
	}
	fake_saved_scoped(&stopped);
	return well;
}

/* It stopped half-way: everything that can be done then. */
static bool recover_every_way(struct stage *stage, struct tally *tally)
{
	struct recovery on = { .undo = false }, back = { .undo = true },
			without = { .without = true };
	const struct matrix_case *c = stage->now;
	bool again = stage->matrix->again && stage->number % stage->matrix->again == 0;
	bool sends = c->slot >= SLOT_STEP && c->slot < SLOT_UNDO &&
		     strcmp(stage->book.steps[c->slot - SLOT_STEP].type->name, "put-snapshot") == 0;

	bool lacks = plays(stage, "restore") && (again || sends);

	__atomic_add_fetch(&tally->stopped, 1, __ATOMIC_SEQ_CST);
	fake_world_save(&stage->world, &stage->stopped);
	bool well = recover(stage, tally, &on);
	return_to_stop(stage, &stage->stopped, !again && !lacks);
	well = recover(stage, tally, &back) && well;
	if (again)
		well = kill_again(stage, tally, &on) && kill_again(stage, tally, &back) && well;
	if (lacks) {
		return_to_stop(stage, &stage->stopped, true);
		well = recover(stage, tally, &without) && well;
	}
	return well;
}

/* Why the run was not the one that the case is about; NULL: it was. */
static const char *not_the_case(const struct stage *stage, const struct run_result *result)
{
	const struct matrix_case *c = stage->now;

	if (c->line)
		return fake_journal_lines() < c->line ? "the disk was never full"
		       : result->outcome == PLAY_NEEDS_YOU
			       ? "a full disk here must not stop it half-way"
			       : NULL;
	if (!stage->world.machines[c->node].fault_hit)
		return "the fault found no place";
	if (c->stop && !result->killed && !result->not_taken)
		return "it went on with what it had not taken over everywhere";
	return result->killed != fault_kills(c->fault) ? "the fault did not strike" : NULL;
}

bool matrix_take_over(struct stage *stage, const struct matrix_case *stop,
		      const struct matrix_case *earlier, struct run_result *result,
		      struct watch *watch)
{
	scoped(arena) struct arena *arena = arena_new();
	struct fake_world *world = &stage->world;
	scoped(mem) char *run = mem_strdup(world->ctx.run);
	struct recovery way = { .undo = stage->number % 2 };
	struct earlier_run found;

	*result = matrix_run(world, &stage->book, RUN_PLAYBOOK, stop, watch);
	if (!result->killed)
		return false;
	fake_world_repair(world);
	matrix_forget_journals(stage);
	if (matrix_reopen(world, &stage->book, run, arena, &found, &result->err) || !found.record)
		return false;
	*result =
		matrix_run(world, &stage->book, earlier_run_way(&found, way.undo), earlier, watch);
	return true;
}

bool matrix_case_play(struct stage *stage, struct tally *tally)
{
	const struct matrix_case *c = stage->now;
	struct fake_world *world = &stage->world;
	struct watch watch;
	struct run_result result;

	if (stage->as_before)
		fake_world_repair(world);
	else
		fake_world_load(world, &stage->first);
	stage->as_before = false;
	matrix_forget_journals(stage);
	matrix_context(world, &stage->book);
	fake_journal_full(c->line, c->for_good);
	if (!c->stop)
		result = matrix_run(world, &stage->book, RUN_PLAYBOOK, c, &watch);
	else if (!matrix_take_over(stage, c->stop, c, &result, &watch))
		return report_failure(stage, tally, "take over", "there was nothing to take",
				      result.err.text);
	result.disk_full = c->line;
	const char *wrong = not_the_case(stage, &result);
	fake_journal_full(0, false);
	if (wrong)
		return report_failure(stage, tally, "run", wrong, result.err.text);
	/* That is a power cut, since e2e/power-steps.bats shows that the files stay as they are. */
	if (result.killed && c->fault == FAULT_KILLED_AFTER)
		fake_world_reboot(world);
	if (!check_outcome(stage, tally, "run", &result))
		return false;
	return (!result.killed && result.outcome != PLAY_NEEDS_YOU) ||
	       recover_every_way(stage, tally);
}
