/*
 * step_old_data: what an earlier run, the target, has left on the node: the old data that rollback
 * puts back and clean removes, and the run's directory.
 */
#include "base/mem.h"
#include "service/disks.h"
#include "service/probe.h"
#include "steps/paths.h"
#include "steps/run_state.h"
#include "steps/step.h"

#include <stdlib.h>

/*
 * The directories that clean removes; rollback uses only the first two.  Without a separate WAL
 * dir, OLD_WAL equals OLD and STRAY_WAL equals STRAY.
 */
enum { OLD, OLD_WAL, STRAY, STRAY_WAL, RUN, DIRS };

struct left_dirs {
	char *paths[DIRS];
};

static void left_dirs_scoped(struct left_dirs *left)
{
	for (size_t i = 0; i < DIRS; i++)
		mem_scoped(&left->paths[i]);
}

static struct left_dirs left_dirs(const char *run, const struct member *member)
{
	const char *data = member ? member->data_dir : RUNS; /* which has no such directories */
	const char *wal = member && member->wal_dir ? member->wal_dir : data;

	return (struct left_dirs){ { [OLD] = path_beside(run, data, "before", NULL),
				     [OLD_WAL] = path_beside(run, wal, "before", NULL),
				     [STRAY] = path_beside(run, data, "stray", NULL),
				     [STRAY_WAL] = path_beside(run, wal, "stray", NULL),
				     [RUN] = service_path(run, NULL) } };
}

/* Runs a command that prints a number first. */
static int ask_number(struct node *node, const char *const args[], uint64_t deadline, uint64_t *out,
		      struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(4096);

	if (node_run(node, args, deadline, &text, err))
		return -1;
	*out = strtoull(buf_str(&text), NULL, 10);
	return 0;
}

typedef int kept_fn(struct node *node, struct play_node *self, const char *run, uint64_t deadline,
		    struct err *err);

/* The target comes after its parts: as long as it is there, the user can name it. */
static int each_kept(struct node *node, const struct play_ctx *ctx, kept_fn *fn, uint64_t deadline,
		     struct err *err)
{
	enum { LISTED_MAX = 1024 };
	struct play_node *self = play_node(ctx, node);
	char runs[LISTED_MAX][RUN_ID_SIZE];
	size_t count, older;

	if (run_state_list_runs(node, deadline, runs, LISTED_MAX, &count, &older, err))
		return -1;
	for (size_t i = 0; i < count; i++) {
		const bool is_its_part =
			run_is_part(runs[i]) && text_same(RUN_WHOLE(runs[i]), ctx->target_run);
		if (is_its_part && fn(node, self, runs[i], deadline, err))
			return -1;
	}
	return fn(node, self, ctx->target_run, deadline, err);
}

/* Adds to the node's old_data_bytes, and sets its old_data_time. */
static int measure_old_data(struct node *node, struct play_node *self, const char *run,
			    uint64_t deadline, struct err *err)
{
	scoped(left_dirs) struct left_dirs left = left_dirs(run, self->member);
	const char *const *directories = (const char *const *)left.paths;
	bool there[DIRS] = { false };

	if (probe_exist(node, directories, DIRS, deadline, there, err))
		return -1;
	if (!self->member || !self->member->wal_dir) /* they are the same directories */
		there[OLD_WAL] = there[STRAY_WAL] = false;
	for (size_t i = 0; i < DIRS; i++) {
		uint64_t kib;
		if (!there[i])
			continue;
		if (ask_number(node, argv("du", "-sk", "--", directories[i]), deadline, &kib, err))
			return -1;
		self->old_data_bytes += kib * 1024;
		/* the run's directory says nothing about the age of data */
		if (!self->old_data_time && i != RUN &&
		    ask_number(node, argv("stat", "-c", "%Y", "--", directories[i]), deadline,
			       &self->old_data_time, err))
			return -1;
	}
	return 0;
}

/* A run may check its own old data while it holds the lock. */
static int check_finished(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct run_state state;

	if (run_state_read(node, ctx->target_run, arena, deadline, &state, err))
		return -1;
	if (!state.locked || text_same(ctx->run, ctx->target_run))
		return 0;
	err_set(err, ERR_UNSAFE, "run %s has not finished: %s", ctx->target_run,
		phase_text(state.phase));
	return err_hint(err, "kubectl etcd-backup resume %s, or resume %s --undo", ctx->target_run,
			ctx->target_run);
}

/* Whatever there is will be removed: the directories must be safe. */
int step_measure_old_data(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	struct play_node *self = play_node(ctx, node);

	self->old_data_bytes = self->old_data_time = 0;
	if (check_finished(node, ctx, deadline, err) ||
	    disks_check(node, self->member, deadline, err) ||
	    each_kept(node, ctx, measure_old_data, deadline, err))
		return -1;
	return probe_safe_member(node, play_node(ctx, node)->member, deadline, err);
}

int step_check_old_data(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(left_dirs) struct left_dirs left = left_dirs(ctx->target_run, self->member);
	scoped(mem) char *wal =
		path_wal(left.paths[OLD], self->member->wal_dir ? left.paths[OLD_WAL] : NULL);
	bool is_there;

	if (check_finished(node, ctx, deadline, err) ||
	    node_exists(node, left.paths[OLD], deadline, &is_there, err))
		return -1;
	if (!is_there) {
		err_set(err, ERR_UNSAFE, "there is no old data from run %s", ctx->target_run);
		return err_hint(err, "the run was cleaned, or the node is new; see "
				     "kubectl etcd-backup runs");
	}
	if (!probe_wal_ids(node, wal, deadline, &self->found_member, &self->found_cluster, err))
		return 0;
	if (err->code != ERR_CORRUPT && err->code != ERR_REMOTE)
		return -1;
	err_set(err, ERR_UNSAFE, "run %s cannot be undone: this node had no usable data before it",
		ctx->target_run);
	return err_hint(err,
			"restore a snapshot from that time; or make one from a node that had its "
			"data: save old.db --member NODE --database %s/.before-%s/member/snap/db",
			ctx->cluster->members[0].data_dir, ctx->target_run);
}

int evaluate_check_old_data(const struct play_ctx *ctx, struct err *err)
{
	for (size_t i = 1; i < ctx->cluster->count; i++)
		if (ctx->nodes[i].found_cluster != ctx->nodes[0].found_cluster)
			return err_set(err, ERR_UNSAFE,
				       "the old data on %s belongs to cluster %llx, but on %s to "
				       "cluster %llx",
				       ctx->cluster->members[0].node,
				       (unsigned long long)ctx->nodes[0].found_cluster,
				       ctx->cluster->members[i].node,
				       (unsigned long long)ctx->nodes[i].found_cluster);
	return 0;
}

/* The run's directory goes last, and may be on another disk: it is what tells of the data. */
static int drop_old_data(struct node *node, struct play_node *self, const char *run,
			 uint64_t deadline, struct err *err)
{
	scoped(left_dirs) struct left_dirs left = left_dirs(run, self->member);

	if (node_run(node,
		     argv("rm", "-rf", "--", left.paths[OLD], left.paths[OLD_WAL],
			  left.paths[STRAY], left.paths[STRAY_WAL]),
		     deadline, NULL, err))
		return -1;
	return node_run(node, argv("rm", "-rf", "--", left.paths[RUN]), deadline, NULL, err);
}

int step_drop_old_data(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	return each_kept(node, ctx, drop_old_data, deadline, err);
}
