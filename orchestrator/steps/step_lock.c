/* step_lock: makes the run's directory on the node and locks the node; and removes both. */
#include "base/mem.h"
#include "steps/paths.h"
#include "steps/run_state.h"
#include "steps/step.h"

/* In the directory of a part: the lock that it has borrowed from its whole. */
#define BORROWED_LOCK "borrowed-lock"

int probe_lock(struct node *node, const struct play_ctx *ctx, uint64_t deadline, bool *ours,
	       struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct run_state other;
	struct lock lock;

	*ours = false;
	if (run_state_read_lock(node, deadline, &lock, err))
		return -1;
	*ours = lock.run[0] && strcmp(lock.run, ctx->run) == 0;
	if (!lock.run[0] || run_belongs_to(ctx->run, lock.run))
		return 0;
	const char *phase = "progress unknown";
	if (!run_state_read(node, lock.run, arena, deadline, &other, NO_ERR) && other.found)
		phase = phase_text(other.phase);
	err_set(err, ERR_UNSAFE, "another run holds the lock: %s (%s)", lock.message, phase);
	return err_hint(
		err,
		"if that run's process is gone: kubectl etcd-backup resume %s, or resume %s --undo",
		lock.run, lock.run);
}

static int make_run_directory(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			      struct err *err)
{
	return node_run(node,
			argv("install", "-d", "-m", "0700", RUNS, RUN_PATH(ctx->run, NULL),
			     RUN_PATH(ctx->run, "parked"), RUN_PATH(ctx->run, "originals"),
			     RUN_PATH(ctx->run, "annotated")),
			deadline, NULL, err);
}

/* The lock changes hands by a rename, so no other run can get in between. */
static int borrow_lock(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	const char *borrowed = RUN_PATH(ctx->run, BORROWED_LOCK);

	if (node_run(node, argv("rm", "-f", borrowed), deadline, NULL, err) ||
	    node_run(node, argv("ln", "-T", LOCK_FILE, borrowed), deadline, NULL, err))
		return -1;
	return node_run(node, argv("mv", "-T", RUN_PATH(ctx->run, "lock"), LOCK_FILE), deadline,
			NULL, err);
}

static int release_lock(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	const char *borrowed = RUN_PATH(ctx->run, BORROWED_LOCK);
	bool is_borrowed = false;

	if (run_is_part(ctx->run) && node_exists(node, borrowed, deadline, &is_borrowed, err))
		return -1;
	if (is_borrowed)
		return node_run(node, argv("mv", "-T", borrowed, LOCK_FILE), deadline, NULL, err);
	return node_run(node, argv("rm", "-f", LOCK_FILE), deadline, NULL, err);
}

static int link_lock(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	scoped(mem) char *text_path = path_run(ctx, "lock");
	bool ours;
	int status;

	scoped(mem) char *text = mem_printf("run %s since %s by %s\n", ctx->run,
					    TIME_TEXT(now_unix()), ctx->operator);
	/* link(2) fails when the name is taken: of two runs only one gets the lock */
	if (node_write(node, text, strlen(text), text_path, 0600, deadline, err) ||
	    node_try(node, argv("ln", "-T", text_path, LOCK_FILE), deadline, NULL, &status, err) ||
	    probe_lock(node, ctx, deadline, &ours, err))
		return -1;
	if (!ours && run_is_part(ctx->run))
		return borrow_lock(node, ctx, deadline, err);
	return ours ? 0 : err_set(err, ERR_REMOTE, "cannot take the lock: ln: exit %d", status);
}

int lock_without_state(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	return make_run_directory(node, ctx, deadline, err) ? -1
							    : link_lock(node, ctx, deadline, err);
}

int step_lock_nodes(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	bool ours;

	if (probe_lock(node, ctx, deadline, &ours, err))
		return -1;
	if (ours)
		return run_state_update_bump(node, ctx, deadline, err);
	if (make_run_directory(node, ctx, deadline, err) ||
	    (ctx->holder[0] && run_state_write_holder(node, ctx, deadline, err)) ||
	    run_state_write(node, ctx, deadline, err) || link_lock(node, ctx, deadline, err))
		return -1;
	return 0;
}

int step_check_holder(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	(void)ctx;
	return node_check_guard(node, deadline, err);
}

/* The marks may not tell: a service is stopped before it gets its mark. */
static int check_nothing_parked(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
				struct err *err)
{
	scoped(mem) char *parked = path_run(ctx, "parked");
	scoped(buf) struct buf names = BUF_INIT(4096);

	if (node_try(node, argv("ls", "-1", parked), deadline, &names, NULL, err))
		return -1;
	return names.len
		       ? err_set(err, ERR_UNSAFE, "%s/%.*s is still parked: the node stays locked",
				 parked, (int)strcspn(names.data, "\n"), names.data)
		       : 0;
}

/*
 * After an undo nothing of the run stays.  After a success its directory stays: rollback needs it.
 */
static int remove_run_dir(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	run_state_forget_holder(node, ctx);
	if (node_run(node, argv("rm", "-rf", "--", RUN_PATH(ctx->run, NULL)), deadline, NULL, err))
		return -1;
	return node_try(node, argv("rmdir", RUNS), deadline, NULL, NULL, err);
}

/* The manifests that are still parked on a blank machine go with the run's directory. */
int step_unlock_blank(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	bool ours;

	/* in an undo another run may hold the lock by now: leave it, but remove our directory */
	if (probe_lock(node, ctx, deadline, &ours, err))
		return ctx->undoing && err->code == ERR_UNSAFE
			       ? remove_run_dir(node, ctx, deadline, err)
			       : -1;
	if (ours && release_lock(node, ctx, deadline, err))
		return -1;
	return ctx->undoing ? remove_run_dir(node, ctx, deadline, err) : 0;
}

int step_unlock_nodes(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	struct service services[2];

	if (check_nothing_parked(node, ctx, deadline, err))
		return -1;
	for (size_t i = play_services(node, ctx, services); i-- > 0;)
		if (services[i].driver->finish &&
		    services[i].driver->finish(&services[i], deadline, err))
			return -1;
	return step_unlock_blank(node, ctx, deadline, err);
}

int step_drop_run(struct node *node, const struct play_ctx *ctx, uint64_t deadline, struct err *err)
{
	if (step_unlock_nodes(node, ctx, deadline, err))
		return -1;
	return remove_run_dir(node, ctx, deadline, err);
}

int unlock_unstarted_run(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	struct run_state at = { .data_dir = member ? member->data_dir : NULL,
				.wal_dir = member ? member->wal_dir : NULL };
	bool there;

	if (node_exists(node, RUN_PATH(ctx->run, "state.json"), deadline, &there, err))
		return -1;
	if (there) /* its process is alive after all */
		return err_set(err, ERR_UNSAFE,
			       "run %s has made progress in the meantime: resume it again",
			       ctx->run);
	if (run_state_probe(node, ctx->run, deadline, &at, err))
		return -1;
	if (at.phase == PHASE_LOCKED)
		return step_unlock_nodes(node, ctx, deadline, err);
	err_set(err, ERR_UNSAFE, "run %s has changed this node (%s), and its state.json is lost",
		ctx->run, phase_text(at.phase));
	return err_hint(err, "see \"By hand\" in docs/resume.md for what to put back");
}
