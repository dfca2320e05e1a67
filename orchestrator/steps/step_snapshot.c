/* step_snapshot: sends the snapshot to the node, with a tool to restore it, and removes both. */
#include "base/mem.h"
#include "snapshot/upload.h"
#include "steps/paths.h"
#include "steps/restore_tool.h"
#include "steps/step.h"
#include "steps/swap_data.h"

#include <fcntl.h>

/* *same: the file on the node is the snapshot, by its SHA-256. */
static int is_snapshot(struct node *node, const struct play_ctx *ctx, const char *path,
		       uint64_t deadline, bool *same, struct err *err)
{
	char sum[65];

	if (node_exists(node, path, deadline, same, err) ||
	    (*same && node_sha256(node, path, deadline, sum, err)))
		return -1;
	*same = *same && strcmp(sum, ctx->snapshot_sha256) == 0;
	return 0;
}

/* By way of the first member, or else straight from here. */
static int send_and_check(struct node *node, const struct play_ctx *ctx, int fd, const char *path,
			  uint64_t deadline, struct err *err)
{
	bool arrived, same = false;

	if (relay_snapshot(node, ctx, fd, path, deadline, &arrived, err) ||
	    (arrived && is_snapshot(node, ctx, path, deadline, &same, err)))
		return -1;
	if (same)
		return 0;
	if (upload_file(node, fd, ctx->snapshot_size, path, 0600, deadline, err) ||
	    is_snapshot(node, ctx, path, deadline, &same, err))
		return -1;
	return same ? 0
		    : err_set(err, ERR_CORRUPT, "%s has the wrong SHA-256 after the upload", path);
}

static int send_snapshot(struct node *node, const struct play_ctx *ctx, const char *path,
			 uint64_t deadline, struct err *err)
{
	if (!ctx->snapshot_path) {
		err_set(err, ERR_UNSAFE, "the snapshot has not been sent to this node yet");
		return err_hint(err,
				"name the snapshot again: resume %s SNAPSHOT; or undo the run: "
				"resume %s --undo",
				ctx->run, ctx->run);
	}
	scoped(fd) int fd = open(ctx->snapshot_path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return err_errno(err, ERR_FILE, "%s", ctx->snapshot_path);
	play_node(ctx, node)->sending = fd;
	int failed = send_and_check(node, ctx, fd, path, deadline, err);
	play_node(ctx, node)->sending = 0;
	return failed;
}

int step_put_snapshot(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	const struct play_node *self = play_node(ctx, node);
	const char *data_dir = self->member->data_dir;
	scoped(mem) char *directory = path_beside(ctx->run, data_dir, "snapshot", NULL);
	scoped(mem) char *path = path_beside(ctx->run, data_dir, "snapshot", "snapshot.db");
	bool same, done;

	if (swap_data_is_done(node, ctx, deadline, &done, err))
		return -1;
	if (done) /* after the swap the snapshot is no longer needed */
		return 0;
	/* a new data dir gets the mode that etcd gives it */
	if ((!self->data_existed &&
	     node_run(node, argv("install", "-d", "-m", "0700", data_dir), deadline, NULL, err)) ||
	    node_run(node, argv("install", "-d", "-m", "0700", directory), deadline, NULL, err) ||
	    is_snapshot(node, ctx, path, deadline, &same, err) ||
	    (!same && send_snapshot(node, ctx, path, deadline, err)) ||
	    node_sync_file(node, path, deadline, err))
		return -1;
	return restore_tool_fetch(node, ctx, deadline, err);
}

int snapshot_missing(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     bool *missing, struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	scoped(mem) char *path = path_beside(ctx->run, member->data_dir, "snapshot", "snapshot.db");
	bool same = false, done;

	if (swap_data_is_done(node, ctx, deadline, &done, err) ||
	    (!done && is_snapshot(node, ctx, path, deadline, &same, err)))
		return -1;
	*missing = !done && !same;
	return 0;
}

int step_drop_snapshot(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	const struct play_node *self = play_node(ctx, node);
	scoped(mem) char *directory =
		path_beside(ctx->run, self->member->data_dir, "snapshot", NULL);

	if (restore_tool_return(node, ctx, deadline, err) ||
	    node_run(node, argv("rm", "-rf", "--", directory, RUN_PATH(ctx->run, "tool")), deadline,
		     NULL, err))
		return -1;
	if (!ctx->undoing) /* after a restore: the empty directory that the new data came from */
		return step_drop_member(node, ctx, deadline, err);
	/* remove a data dir that this run created, if it is empty */
	if (!self->data_existed)
		return node_try(node, argv("rmdir", self->member->data_dir), deadline, NULL, NULL,
				err);
	return 0;
}
