#include "matrix_run.h"

#include "etcd/etcd_alarm.h"
#include "etcd/etcd_records.h"
#include "fake_data.h"
#include "fake_files.h"
#include "run/run.h"
#include "steps/catch_up.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

bool matrix_is_drill(const char *playbook)
{
	return strcmp(playbook, "drill") == 0 || strcmp(playbook, "browse") == 0;
}

/* To be looked into, it is one member, and nobody compares it with what the snapshot has. */
static const struct play_drill *drill_of(const struct playbook *book)
{
	static struct play_drill alone;

	if (strcmp(book->name, "browse") != 0)
		return &fake_drill;
	alone = (struct play_drill){ .port = fake_drill.port,
				     .alone = true,
				     .api = true,
				     .limit_s = fake_drill.limit_s,
				     .certificate = fake_drill.certificate };
	return &alone;
}

void matrix_book(struct arena *arena, const char *name, struct playbook *book)
{
	matrix_book_as(arena, name, false, book);
}

void matrix_book_as(struct arena *arena, const char *name, bool down, struct playbook *book)
{
	const char *other = run_type_find(name)->steps_of;
	const struct playbook_text *text = playbook_text_find(other ? other : name);
	struct err err = ERR_INIT;

	if (!text ||
	    (down ? playbook_read_down : playbook_read)(arena, text->text, text->len, book, &err))
		abort();
	book->name = arena_strdup(arena, name);
	for (size_t i = 0; i < book->count; i++)
		if (book->steps[i].timeout_ms > SHORT_MS)
			book->steps[i].timeout_ms = SHORT_MS;
}

static int choose_records(void *arg, struct err *err)
{
	static struct etcd_write records[] = { { .key = "pod" }, { .key = "node" } };
	struct play_ctx *ctx = arg;

	(void)err;
	ctx->records = records;
	ctx->record_count = 2;
	return 0;
}

static void reset_play_nodes(struct fake_world *world)
{
	world->ctx.choose_records = choose_records;
	world->ctx.plan = &world->ctx;
	for (size_t i = 0; i < world->count; i++) {
		catch_up_release(&world->play_nodes[i]);
		world->play_nodes[i] = fake_play_node(world, i);
	}
}

/* Each process has its own. */
static void name_holder(struct fake_world *world)
{
	snprintf(world->ctx.holder, sizeof(world->ctx.holder), "%0*u", HOLDER_SIZE - 1,
		 ++world->holders);
}

void matrix_context(struct fake_world *world, const struct playbook *book)
{
	struct play_ctx *ctx = &world->ctx;
	bool drill = matrix_is_drill(book->name);
	bool survives = text_same(book->name, "repair-quorum");
	bool restore = survives || drill || world->rebuild || strcmp(book->name, "restore") == 0;
	const char *run = restore                               ? FAKE_RUN
			  : strcmp(book->name, "rollback") == 0 ? ROLLBACK_RUN
								: CLEAN_RUN;

	*ctx = (struct play_ctx){ .cluster = &world->cluster,
				  .found = &world->cluster,
				  .nodes = world->play_nodes,
				  .operator= "test",
				  .initial_cluster = world->initial,
				  .playbook = book->name,
				  .playbook_sha256 = book->sha256,
				  .cluster_down = world->down,
				  .target_run = restore ? NULL : FAKE_RUN };
	memcpy(ctx->run, run, strlen(run) + 1);
	name_holder(world);
	ctx->repair = world->repair;
	ctx->new_files = world->repair != NULL;
	ctx->partial = text_among(book->name, " repair-files repair-certs repair-address ");
	ctx->alone = world->join != NULL;
	if (world->join || text_among(book->name, " repair-files repair-certs repair-address ")) {
		memcpy(ctx->run, FAKE_RUN, sizeof(FAKE_RUN));
		memcpy(ctx->token, FAKE_TOKEN, sizeof(FAKE_TOKEN));
		ctx->target_run = NULL;
		ctx->rebuild = world->rebuild;
		ctx->join = world->join;
	} else if (restore || text_same(book->name, "rollback")) {
		/* On fake nodes the token also stands for the data. */
		snprintf(ctx->token, TOKEN_SIZE, "%s", restore ? FAKE_TOKEN : FAKE_OLD_TOKEN);
		ctx->snapshot_path = world->snapshot;
		ctx->snapshot_size = 10;
		ctx->db_size = world->alarm ? 1000 : 10; /* over the quota, and mostly free */
		ctx->snapshot_sha256 = world->snapshot_sha256;
		ctx->snapshot_revision = 7;
		ctx->bump_revision = drill ? 0 : 1000;
		ctx->snapshot_in_use = 10;
		ctx->keeps_running = text_among(book->name, " restore rollback ");
		ctx->snapshot_alarms = world->alarm ? ETCD_ALARM_NOSPACE : 0;
		ctx->drill = drill ? drill_of(book) : NULL;
		ctx->rebuild = world->rebuild;
		if (world->catches_up)
			ctx->catch_up_after = fake_data_mark();
	}
	if (world->is_part)
		snprintf(ctx->run, RUN_ID_SIZE, FAKE_RUN "-0a0a");
	if (text_same(book->name, "repair-address")) {
		struct tree *moves = tree_map(world->cluster.arena);
		tree_set_bool(world->cluster.arena, moves, "serverMoved", true);
		ctx->moves = moves;
	}
	if (survives) {
		struct tree *survivor = tree_map(world->cluster.arena);
		tree_set_number(world->cluster.arena, survivor, "lastIndex",
				fake_data_mark().index + FAKE_LATER_WRITES);
		ctx->survivor = survivor;
		ctx->partial = true;
		ctx->snapshot_path = ctx->snapshot_sha256 = NULL;
	}
	reset_play_nodes(world);
}

/* --- where the run is, and the fault at its place */

static void slot_begins(struct watch *watch, size_t slot)
{
	const struct matrix_case *wanted = watch->wanted;
	struct fake_world *world = watch->world;

	watch->slot = slot;
	for (size_t i = 0; i < world->count; i++)
		watch->base[i] = world->nodes[i].commands;
	for (size_t i = 0; i < world->count; i++) {
		world->nodes[i].halves = watch->halves[slot][i];
		world->nodes[i].halves_from = world->nodes[i].commands;
		world->nodes[i].halves_room = COMMANDS_MAX;
		world->nodes[i].fault = FAULT_NONE;
	}
	if (!wanted)
		return;
	if (wanted->refused && wanted->refused == slot) {
		world->nodes[wanted->refuser].fault = FAULT_REFUSED;
		world->nodes[wanted->refuser].fault_at = 0;
	}
	if (wanted->slot == slot &&
	    (wanted->fault == FAULT_STUCK || !world->machines[wanted->node].fault_hit)) {
		world->nodes[wanted->node].fault = wanted->fault;
		world->nodes[wanted->node].fault_at = wanted->command;
	}
}

static void count_slot(struct watch *watch)
{
	for (size_t i = 0; i < watch->world->count; i++) {
		unsigned count = watch->world->nodes[i].commands - watch->base[i];
		if (count > watch->counts[watch->slot][i])
			watch->counts[watch->slot][i] = count;
	}
}

static void on_begin(void *arg, size_t number, size_t of, const struct playbook_step *step,
		     bool undo)
{
	struct watch *watch = arg;

	(void)of;
	(void)step;
	if (watch->slot == SLOT_MARK || watch->slot == SLOT_COMMIT)
		count_slot(watch);
	slot_begins(watch, number - 1 + (undo ? (size_t)SLOT_UNDO : (size_t)SLOT_STEP));
}

static void on_end(void *arg, const struct playbook_step *step, uint64_t ms, bool failed, bool undo)
{
	struct watch *watch = arg;

	(void)step;
	(void)ms;
	count_slot(watch);
	for (size_t i = 0; i < watch->world->count; i++)
		watch->world->nodes[i].fault = FAULT_NONE;
	if (!failed && !undo && watch->slot == watch->last)
		slot_begins(watch, SLOT_COMMIT);
	/* what comes next, if it is no step, is the mark */
	if (failed && !undo) {
		if (watch->wanted &&
		    watch->wanted->refused == watch->slot) /* that was the refusal */
			watch->world->machines[watch->wanted->refuser].fault_hit = false;
		slot_begins(watch, SLOT_MARK);
	}
}

static void on_commit(void *arg, const char *text)
{
	(void)text;
	((struct watch *)arg)->commits++;
}

/* --- a run */

static struct journal *open_journal(struct fake_world *world, enum run_kind how)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *directory = mem_printf("%s/journals", world->directory);
	struct tree *header = tree_map(arena);
	struct err err = ERR_INIT;

	tree_set_string(arena, header, "kind", "RunJournal");
	tree_set_string(arena, header, "apiVersion", "etcd-backup/v1");
	tree_set_string(arena, header, "cluster", "test");
	tree_set_string(arena, header, "run", world->ctx.run);
	struct journal *journal =
		how == RUN_PLAYBOOK
			? journal_new(directory, "test", world->ctx.run, header, &err)
			: journal_reopen(directory, "test", world->ctx.run, header, &err);
	if (!journal) {
		fprintf(stderr, "%s\n", err.text);
		abort();
	}
	return journal;
}

/* As run_playbook() does before anything else. */
static int take_over(struct fake_world *world, struct fleet *fleet, bool undo, struct watch *watch,
		     struct err *err)
{
	bool begun;

	slot_begins(watch, SLOT_TAKE);
	int failed = earlier_run_take_over(&world->ctx, fleet, undo, &begun, err);
	count_slot(watch);
	slot_begins(watch, SLOT_NONE);
	return failed;
}

static enum play_outcome play_how(struct play *play, enum run_kind how, struct watch *watch,
				  struct err *err)
{
	enum play_outcome outcome;

	switch (how) {
	case RUN_RESUME:
		return play_resume(play, false, err);
	case RUN_FINISH:
		slot_begins(watch, SLOT_COMMIT);
		return play_resume(play, true, err);
	case RUN_UNDO:
		slot_begins(watch, SLOT_MARK);
		return play_undo(play, err);
	case RUN_PLAYBOOK:
		break;
	}
	outcome = play_run(play, err);
	/* what has no commit is undone when it has gone well, too */
	return outcome == PLAY_DONE && play->playbook->commit == play->playbook->count
		       ? play_undo(play, err)
		       : outcome;
}

/* The parts have matrices of their own.  This notes that they had their turn under the locks. */
static int delegate(void *arg, const struct step_type *step, struct err *err)
{
	struct fake_world *world = arg;

	(void)err;
	for (size_t i = 0; i < world->count; i++) {
		scoped(mem) char *lock = mem_printf("%s" LOCK_FILE, world->nodes[i].root);
		if (!fake_exists(lock))
			return 0;
	}
	world->machines[0].delegated |= matrix_step_bit(step);
	return 0;
}

static struct run_result play_here(struct fake_world *world, const struct playbook *book,
				   enum run_kind how, struct watch *watch)
{
	struct run_result result = { .outcome = PLAY_NEEDS_YOU, .err = ERR_INIT };
	struct play play = { .playbook = book,
			     .ctx = &world->ctx,
			     .fleet = fleet_new(world->fleet_nodes, world->count),
			     .journal = open_journal(world, how),
			     .delegate = delegate,
			     .delegate_arg = world,
			     .events = { .arg = watch,
					 .step_begins = on_begin,
					 .step_ended = on_end,
					 .committed = on_commit } };

	result.not_taken = how != RUN_PLAYBOOK &&
			   take_over(world, play.fleet, how == RUN_UNDO, watch, &result.err);
	if (!result.not_taken)
		result.outcome = play_how(&play, how, watch, &result.err);
	result.went_well = play.done;
	world->machines[0].needs_attention = play_note_error(play.ctx) != NULL;
	journal_free(play.journal);
	fleet_free(play.fleet);
	return result;
}

#define WENT_WELL 16 /* in an exit status, beside the outcome */

/* In a child process, which dies at the fault. */
static struct run_result play_dying(struct fake_world *world, const struct playbook *book,
				    enum run_kind how, struct watch *watch)
{
	struct run_result result = { .outcome = PLAY_NEEDS_YOU };
	int status = 0;
	pid_t child = fork();

	if (child == 0) {
		result = play_here(world, book, how, watch);
		_exit((int)result.outcome + (result.went_well ? WENT_WELL : 0));
	}
	if (child < 0 || waitpid(child, &status, 0) != child || !WIFEXITED(status))
		abort();
	result.killed = WEXITSTATUS(status) == FAKE_KILLED;
	if (!result.killed) {
		result.outcome = (enum play_outcome)(WEXITSTATUS(status) % WENT_WELL);
		result.went_well = WEXITSTATUS(status) >= WENT_WELL;
	}
	return result;
}

struct run_result matrix_run(struct fake_world *world, const struct playbook *book,
			     enum run_kind how, const struct matrix_case *wanted,
			     struct watch *watch)
{
	*watch = (struct watch){ .world = world,
				 .wanted = wanted,
				 .slot = SLOT_NONE,
				 .last = book->commit < book->count ? book->commit - 1 + SLOT_STEP
								    : 0 };
	for (size_t i = 0; i < world->count; i++)
		watch->base[i] = world->nodes[i].commands;
	if (how != RUN_PLAYBOOK)
		name_holder(world);
	if (wanted && fault_kills(wanted->fault))
		return play_dying(world, book, how, watch);
	struct run_result result = play_here(world, book, how, watch);
	for (size_t i = 0; i < world->count; i++)
		world->nodes[i].halves = NULL;
	return result;
}

/* --- found again */

/* What discover() would find, as far as a run is judged by it. */
static void observe(struct fake_world *world, struct arena *arena, struct discovery *view)
{
	*view = (struct discovery){ .arena = arena, .cluster = world->cluster };
	view->fleet = fleet_new(world->fleet_nodes, world->count);
	for (size_t i = 0; i < world->count; i++) {
		struct node *node = &world->fleet_nodes[i];
		const uint64_t deadline = deadline_in(SHORT_MS);
		struct etcd_status status;
		view->hosts[i] = (struct host){ .node.name = node->name, .arena = arena };
		scoped(etcd_client) struct etcd_client *client =
			i < world->cluster.count ? etcd_client_new(node, &world->cluster.members[i],
								   deadline, &ERR_INIT)
						 : NULL;
		if (client && !etcd_status(client, deadline, &status, &ERR_INIT))
			view->hosts[i].cluster_id = status.cluster_id;
	}
}

int matrix_reopen(struct fake_world *world, const struct playbook *book, const char *run,
		  struct arena *arena, struct earlier_run *out, struct err *err)
{
	struct discovery *view = arena_alloc(arena, sizeof(*view));
	struct play_ctx *ctx = &world->ctx;

	*out = (struct earlier_run){ .run = run };
	observe(world, arena, view);
	const int failed = earlier_run_read(view, out, err);
	fleet_free(view->fleet);
	if (failed && (out->record || !out->all_nodes_asked))
		return -1;
	*err = ERR_INIT;
	*ctx = (struct play_ctx){ .playbook = book->name };
	memcpy(ctx->run, run, strlen(run) + 1);
	if (out->record)
		earlier_run_load(out, ctx);
	ctx->holder[0] = '\0'; /* matrix_run() names it */
	ctx->found = ctx->cluster = &world->cluster;
	ctx->nodes = world->play_nodes;
	ctx->operator= "test";
	ctx->cluster_down = world->down;
	ctx->drill = out->record && out->record->drill_port ? drill_of(book) : NULL;
	ctx->snapshot_path = ctx->snapshot_sha256 ? world->snapshot : NULL; /* it is named again */
	reset_play_nodes(world);
	earlier_run_load_hosts(out, ctx);
	return 0;
}

char *matrix_tree(struct fake_world *world)
{
	scoped(mem) char *mark = mem_printf("/%s/holder 100600 ", world->ctx.run);
	char *tree = fake_world_tree(world), own[HOLDER_SIZE];

	memcpy(own, world->ctx.holder, sizeof(own));
	for (char *at = strstr(tree, mark); at; at = strstr(at, mark)) {
		at += strlen(mark);
		if (!own[0]) /* a run that is only looked at: one that had ended */
			snprintf(own, sizeof(own), "%.*s", (int)strcspn(at, "\n"), at);
		if (own[0] && strncmp(at, own, strlen(own)) == 0)
			memset(at, '*', strlen(own));
	}
	return tree;
}

const char *matrix_journal(struct fake_world *world, const char *run,
			   const struct run_result *result)
{
	static const char *const message[] = { "done", "untouched", "undone", NULL };
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *path = mem_printf("%s/journals/test/%s.jsonl", world->directory, run);
	struct journal_story story;
	struct err err = ERR_INIT;

	if (journal_read(path, arena, &story, &err))
		return "the journal cannot be read";
	if (strcmp(story.run, run) != 0)
		return "the journal is of another run";
	if (result->killed)
		return story.outcome ? "the journal says that a killed run has ended" : NULL;
	if (result->not_taken)
		return story.outcome ? "the journal says that what did not go on has ended" : NULL;
	if (!story.outcome)
		return result->disk_full ? NULL : "the journal does not say that the run has ended";
	if (result->outcome == PLAY_DONE && !story.committed)
		return "the journal knows of no commit";
	if (result->outcome == PLAY_NEEDS_YOU)
		return strcmp(story.outcome, "done") == 0 || strcmp(story.outcome, "undone") == 0
			       ? "the journal says that all is well"
			       : NULL;
	/* a drill that went well is undone, and called done */
	return strcmp(story.outcome, result->went_well ? "done" : message[result->outcome]) == 0
		       ? NULL
		       : "the journal's outcome is another";
}
