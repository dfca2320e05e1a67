/*
 * step_old_data: what an earlier run, the target, has left on the node: the old data that rollback
 * puts back and clean removes, and the run's directory.
 */
#include "base/mem.h"
#include "node/scripts.h"
#include "service/park_manifest.h"
#include "service/probe.h"
#include "steps/paths.h"
#include "steps/run_state.h"
#include "steps/step.h"
#include "steps/swap_data.h"

#include <stdlib.h>
#include <string.h>

/*
 * The directories that clean removes; rollback uses only the first two.  Without a separate WAL
 * dir, OLD_WAL equals OLD and STRAY_WAL equals STRAY.
 */
enum { OLD, OLD_WAL, STRAY, STRAY_WAL, RUN, DIRS };

/* The run checks whether it could be rolled back later.  No rollback has moved anything yet. */
static bool asks_about_itself(const struct play_ctx *ctx)
{
	return strcmp(ctx->run, ctx->target_run) == 0;
}

struct left_dirs {
	char *paths[DIRS];
};

static void left_dirs_scoped(struct left_dirs *left)
{
	for (size_t i = 0; i < DIRS; i++)
		mem_scoped(&left->paths[i]);
}

static struct left_dirs left_dirs(const struct play_ctx *ctx, const struct member *member)
{
	const char *data = member ? member->data_dir : RUNS; /* which has no such directories */
	const char *wal = member && member->wal_dir ? member->wal_dir : data;

	return (struct left_dirs){ { [OLD] = path_beside(ctx->target_run, data, "before", NULL),
				     [OLD_WAL] = path_beside(ctx->target_run, wal, "before", NULL),
				     [STRAY] = path_beside(ctx->target_run, data, "stray", NULL),
				     [STRAY_WAL] = path_beside(ctx->target_run, wal, "stray", NULL),
				     [RUN] = service_path(ctx->target_run, NULL) } };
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

/* Sets the node's old_data_bytes and old_data_time, by the first `count` of the directories. */
static int measure_old_data(struct node *node, const struct play_ctx *ctx, size_t count,
			    uint64_t deadline, struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(left_dirs) struct left_dirs left = left_dirs(ctx, self->member);
	const char *const *directories = (const char *const *)left.paths;
	bool there[DIRS] = { false };

	self->old_data_bytes = self->old_data_time = 0;
	if (probe_exist(node, directories, count, deadline, there, err))
		return -1;
	if (!self->member || !self->member->wal_dir) /* they are the same directories */
		there[OLD_WAL] = there[STRAY_WAL] = false;
	for (size_t i = 0; i < count; i++) {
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

/* The error for a node that had already lost its data before the restore. */
static int no_old_data(const struct play_ctx *ctx, struct err *err)
{
	err_set(err, ERR_UNSAFE, "run %s cannot be undone: this node had no usable data before it",
		ctx->target_run);
	return err_hint(
		err,
		"restore a snapshot from that time; or make one from a node that had its data: "
		"save old.db --member NODE --database %s/.before-%s/member/snap/db",
		ctx->cluster->members[0].data_dir, ctx->target_run);
}

/*
 * Reads the ids that etcd will have after the rollback.  Before the swap that data is in the
 * target's directory; in a run that is resumed after the swap it is in place.
 */
static int read_expected_ids(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			     struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	const struct member *member = self->member;
	scoped(mem) char *old_member = path_new_data(ctx, member->data_dir, "member");
	scoped(mem) char *old_wal = member->wal_dir
					    ? path_new_data(ctx, member->wal_dir, NULL)
					    : path_new_data(ctx, member->data_dir, "member/wal");
	scoped(mem) char *live_wal = path_wal(member->data_dir, member->wal_dir);
	struct err old_err = ERR_INIT;
	bool unswapped;

	if (node_exists(node, old_member, deadline, &unswapped, err))
		return -1;
	if (unswapped) {
		if (!probe_wal_ids(node, old_wal, deadline, &self->expected_member,
				   &self->expected_cluster, &old_err))
			return 0;
		if (old_err.code == ERR_CORRUPT)
			return no_old_data(ctx, err);
		/* a separate WAL moves first: an interrupted run may have put it in place */
		if (old_err.code != ERR_REMOTE) {
			*err = old_err;
			return -1;
		}
		if (!member->wal_dir || asks_about_itself(ctx))
			return no_old_data(ctx, err);
	}
	return probe_wal_ids(node, live_wal, deadline, &self->expected_member,
			     &self->expected_cluster, err);
}

/*
 * etcd 3.7.0 to 3.7.3 do not start over a WAL in which etcd 3.5 has registered its members (etcd
 * CHANGELOG-3.7, 3.7.4).  When an upgrade failed for that and a restore repaired it, a rollback
 * would bring the failure back.  An etcd that served before the restore has no such WAL.
 */
static int check_old_wal(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	scoped(mem) char *original = path_of_run(ctx->target_run, "originals", "etcd");
	scoped(mem) char *live = path_manifest("etcd");
	scoped(mem) char *served = service_path(ctx->target_run, MARK_SERVED "etcd");
	scoped(mem) char *log =
		member->wal_dir
			? path_beside(ctx->target_run, member->wal_dir, "before", NULL)
			: path_beside(ctx->target_run, member->data_dir, "before", "member/wal");
	scoped(buf) struct buf manifest = BUF_INIT(4096);

	if (node_run(node, argv(SH(old_wal), original, live, served, log), deadline, &manifest,
		     err))
		return -1;
	if (!manifest.len)
		return 0;
	buf_trim(&manifest);
	err_set(err, ERR_UNSAFE,
		"the old data has a WAL written by etcd 3.5, with which etcd 3.7.0 to 3.7.3 cannot "
		"start");
	return err_hint(err, "set the image in %s to etcd 3.7.4 or later, on every node",
			buf_str(&manifest));
}

/* A run may check its own old data while it holds the lock. */
static int check_finished(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct run_state state;

	if (run_state_read(node, ctx->target_run, arena, deadline, &state, err))
		return -1;
	if (!state.locked || asks_about_itself(ctx))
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
	if (check_finished(node, ctx, deadline, err) ||
	    measure_old_data(node, ctx, DIRS, deadline, err))
		return -1;
	return probe_safe_member(node, play_node(ctx, node)->member, deadline, err);
}

int step_check_old_data(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(mem) char *old =
		path_beside(ctx->target_run, self->member->data_dir, "before", "member");
	scoped(mem) char *own = path_beside(ctx->run, self->member->data_dir, "before", NULL);
	scoped(mem) char *directory =
		path_beside(ctx->target_run, self->member->data_dir, "before", NULL);
	const char *const paths[] = { old, own, directory };
	bool there[3];

	if (check_finished(node, ctx, deadline, err) ||
	    probe_exist(node, paths, 3, deadline, there, err) ||
	    measure_old_data(node, ctx, STRAY, deadline, err))
		return -1;
	if (asks_about_itself(ctx))
		there[1] = false;
	if (!there[0] && !there[1] && there[2])
		return no_old_data(ctx, err);
	if (!there[0] && !there[1]) {
		err_set(err, ERR_UNSAFE, "there is no old data from run %s", ctx->target_run);
		return err_hint(err, "the run was rolled back or cleaned, or the node is new; see "
				     "kubectl etcd-backup runs");
	}
	if (read_expected_ids(node, ctx, deadline, err))
		return -1;
	return check_old_wal(node, ctx, deadline, err);
}

int evaluate_check_old_data(const struct play_ctx *ctx, struct err *err)
{
	for (size_t i = 1; i < ctx->cluster->count; i++)
		if (ctx->nodes[i].expected_cluster != ctx->nodes[0].expected_cluster)
			return err_set(err, ERR_UNSAFE,
				       "the old data on %s belongs to cluster %llx, but on %s to "
				       "cluster %llx",
				       ctx->cluster->members[0].node,
				       (unsigned long long)ctx->nodes[0].expected_cluster,
				       ctx->cluster->members[i].node,
				       (unsigned long long)ctx->nodes[i].expected_cluster);
	return 0;
}

int step_drop_old_data(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	scoped(left_dirs) struct left_dirs left = left_dirs(ctx, play_node(ctx, node)->member);

	return node_run(node,
			argv("rm", "-rf", "--", left.paths[OLD], left.paths[OLD_WAL],
			     left.paths[STRAY], left.paths[STRAY_WAL], left.paths[RUN]),
			deadline, NULL, err);
}

/* rmdir removes only what is empty: nothing can be lost here. */
int step_drop_emptied(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	const char *wal = member->wal_dir ? member->wal_dir : member->data_dir;
	scoped(mem) char *mark = path_beside(ctx->target_run, wal, "before", SWAP_MARK);
	scoped(left_dirs) struct left_dirs left = left_dirs(ctx, member);

	if (node_run(node, argv("rm", "-f", "--", mark), deadline, NULL, err) ||
	    node_try(node, argv("rmdir", left.paths[OLD]), deadline, NULL, NULL, err))
		return -1;
	return node_try(node, argv("rmdir", left.paths[OLD_WAL]), deadline, NULL, NULL, err);
}
