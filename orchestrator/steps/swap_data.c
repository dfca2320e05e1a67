/* The new data comes from .restoring-RUN, and the old data goes to .before-RUN. */
#include "steps/swap_data.h"

#include "base/log.h"
#include "steps/paths.h"

#include <stdlib.h>

/* The `member` directory of a data dir, and where it moves. */
struct member_paths {
	char *live, *staged, *old, *old_dir, *stray_dir;
};

static void member_paths_scoped(struct member_paths *paths)
{
	mem_scoped(&paths->live);
	mem_scoped(&paths->staged);
	mem_scoped(&paths->old);
	mem_scoped(&paths->old_dir);
	mem_scoped(&paths->stray_dir);
}

static struct member_paths member_paths(const struct play_ctx *ctx, const struct node *node)
{
	const char *dir = play_node(ctx, node)->member->data_dir;

	return (struct member_paths){
		.live = mem_printf("%s/member", dir),
		.staged = path_new_data(ctx, dir, "member"),
		.old = path_beside(ctx->run, dir, "before", "member"),
		.old_dir = path_beside(ctx->run, dir, "before", NULL),
		.stray_dir = path_beside(ctx->run, dir, "stray", NULL),
	};
}

/* Which of the member_paths exist. */
struct member_found {
	bool old_dir, old, staged, live;
	bool stray; /* live data exists although the old and the new data are both aside */
};

static int find_member(struct node *node, const struct member_paths *at, uint64_t deadline,
		       struct member_found *out, struct err *err)
{
	bool there[4];

	if (probe_exist(node, argv(at->old_dir, at->old, at->staged, at->live), 4, deadline, there,
			err))
		return -1;
	*out = (struct member_found){ there[0], there[1], there[2], there[3],
				      .stray = there[1] && there[2] && there[3] };
	return 0;
}

/*
 * A kubelet that had not noticed the missing manifest started etcd between the two renames, and
 * etcd created an empty database.  It is useless, but is kept to be safe.
 */
static int move_stray_aside(struct node *node, const struct member_paths *at, uint64_t deadline,
			    struct err *err)
{
	scoped(mem) char *to = NULL;
	bool taken = true;

	for (unsigned number = 1; taken; number++) {
		free(to);
		to = mem_printf("%s/%u", at->stray_dir, number);
		if (node_exists(node, to, deadline, &taken, err))
			return -1;
	}
	if (node_run(node, argv("install", "-d", "-m", "0700", at->stray_dir), deadline, NULL,
		     err) ||
	    node_move(node, at->live, to, deadline, err))
		return -1;
	log_at(0,
	       "%s: kubelet started etcd once more during the swap; its new, empty database is in "
	       "%s until runs clean removes it",
	       node->name, to);
	return 0;
}

static int swap_member_out(struct node *node, const struct member_paths *at, uint64_t deadline,
			   struct err *err)
{
	struct member_found found;

	if (find_member(node, at, deadline, &found, err))
		return -1;
	if (!found.old_dir) /* nothing was swapped */
		return 0;
	if ((found.stray && move_stray_aside(node, at, deadline, err)) ||
	    (!found.staged && found.live && node_move(node, at->live, at->staged, deadline, err)) ||
	    (found.old && node_move(node, at->old, at->live, deadline, err)))
		return -1;
	return node_try(node, argv("rmdir", at->old_dir), deadline, NULL, NULL, err);
}

/*
 * A separate WAL dir holds its files directly, so they cannot move in one rename.  First the old
 * files move away, then the new ones move in.  A mark written in between tells a repeated swap
 * whether the files in the directory are old or new.
 *
 * An etcd that started in between may have written files of the same names.  They never replace
 * ours: moving away leaves them behind, and moving in renames them so that etcd ignores them.
 */
#define AWAY "-n"
#define IN "--backup=numbered"

static int move_files(struct node *node, const char *from, const char *how, const char *to,
		      uint64_t deadline, struct err *err)
{
	scoped(mem) char *inside = mem_printf("%s/", from); /* it may be a symbolic link */

	return node_run(node,
			argv("find", inside, "-mindepth", "1", "-maxdepth", "1", "-type", "f", "!",
			     "-name", SWAP_MARK, "-exec", "mv", how, "-t", to, "--", "{}", "+"),
			deadline, NULL, err);
}

static int swap_wal_in(struct node *node, const struct play_ctx *ctx, const char *dir,
		       uint64_t deadline, struct err *err)
{
	scoped(mem) char *staged = path_new_data(ctx, dir, NULL);
	scoped(mem) char *old = path_beside(ctx->run, dir, "before", NULL);
	scoped(mem) char *mark = path_beside(ctx->run, dir, "before", SWAP_MARK);
	bool there[2];

	if (probe_exist(node, argv(staged, mark), 2, deadline, there, err))
		return -1;
	if (!there[0] && !there[1]) /* there is no new WAL: the live one stays */
		return 0;
	if (!there[1] &&
	    (node_run(node, argv("install", "-d", "-m", "0700", old), deadline, NULL, err) ||
	     move_files(node, dir, AWAY, old, deadline, err) ||
	     node_run(node, argv("install", "-m", "0600", "/dev/null", mark), deadline, NULL, err)))
		return -1;
	if (there[0] && move_files(node, staged, IN, dir, deadline, err))
		return -1;
	return 0;
}

static int swap_wal_out(struct node *node, const struct play_ctx *ctx, const char *dir,
			uint64_t deadline, struct err *err)
{
	scoped(mem) char *staged = path_new_data(ctx, dir, NULL);
	scoped(mem) char *old = path_beside(ctx->run, dir, "before", NULL);
	scoped(mem) char *mark = path_beside(ctx->run, dir, "before", SWAP_MARK);
	bool there[2];

	if (probe_exist(node, argv(old, mark), 2, deadline, there, err))
		return -1;
	if (!there[0])
		return 0;
	if (there[1] && (move_files(node, dir, AWAY, staged, deadline, err) ||
			 node_run(node, argv("rm", "-f", mark), deadline, NULL, err)))
		return -1;
	if (move_files(node, old, IN, dir, deadline, err))
		return -1;
	return node_try(node, argv("rmdir", old), deadline, NULL, NULL, err);
}

/* The WAL moves in first and out last, so checking the member directory covers both. */
int swap_data_is_done(struct node *node, const struct play_ctx *ctx, uint64_t deadline, bool *done,
		      struct err *err)
{
	scoped(member_paths) struct member_paths at = member_paths(ctx, node);
	struct member_found found;

	if (find_member(node, &at, deadline, &found, err))
		return -1;
	*done = found.old_dir && !found.staged;
	return 0;
}

int swap_data_is_undone(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			bool *undone, struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	const char *wal = member->wal_dir ? member->wal_dir : member->data_dir;
	scoped(mem) char *old = path_beside(ctx->run, member->data_dir, "before", NULL);
	scoped(mem) char *wal_old = path_beside(ctx->run, wal, "before", NULL);
	bool there[2];

	if (probe_exist(node, argv(old, wal_old), 2, deadline, there, err))
		return -1;
	*undone = !there[0] && !there[1];
	return 0;
}

int swap_data_has_stray(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			bool *stray, struct err *err)
{
	scoped(member_paths) struct member_paths at = member_paths(ctx, node);
	struct member_found found;

	if (find_member(node, &at, deadline, &found, err))
		return -1;
	*stray = found.stray;
	return 0;
}

int swap_data_in(struct node *node, const struct play_ctx *ctx, uint64_t deadline, struct err *err)
{
	const char *wal_dir = play_node(ctx, node)->member->wal_dir;
	scoped(member_paths) struct member_paths at = member_paths(ctx, node);
	struct member_found found;

	if ((wal_dir && swap_wal_in(node, ctx, wal_dir, deadline, err)) ||
	    find_member(node, &at, deadline, &found, err))
		return -1;
	if (!found.staged) /* the new data is already in place */
		return 0;
	if ((found.stray && move_stray_aside(node, &at, deadline, err)) ||
	    node_run(node, argv("install", "-d", "-m", "0700", at.old_dir), deadline, NULL, err) ||
	    (found.live && !found.stray && node_move(node, at.live, at.old, deadline, err)))
		return -1;
	return node_move(node, at.staged, at.live, deadline, err);
}

int swap_data_out(struct node *node, const struct play_ctx *ctx, uint64_t deadline, struct err *err)
{
	const char *wal_dir = play_node(ctx, node)->member->wal_dir;
	scoped(member_paths) struct member_paths at = member_paths(ctx, node);

	if (swap_member_out(node, &at, deadline, err))
		return -1;
	return wal_dir ? swap_wal_out(node, ctx, wal_dir, deadline, err) : 0;
}

/* Swaps while no etcd runs; begins again when kubelet has started one meanwhile. */
static int swap_stopped(struct node *node, const struct play_ctx *ctx, step_fn *swap,
			uint64_t deadline, struct err *err)
{
	for (int more = 2;; more--) {
		bool stray = false;
		if (services_ensure_stopped(node, ctx, deadline, err))
			return -1;
		if (!swap(node, ctx, deadline, err))
			return 0;
		if (!more || err->code != ERR_REMOTE ||
		    swap_data_has_stray(node, ctx, deadline, &stray, NO_ERR) || !stray)
			return -1;
		*err = ERR_INIT;
	}
}

int step_swap_data(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		   struct err *err)
{
	bool done;

	if (swap_data_is_done(node, ctx, deadline, &done, err))
		return -1;
	return done ? 0 : swap_stopped(node, ctx, swap_data_in, deadline, err);
}

int step_swap_data_back(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	bool undone;

	if (swap_data_is_undone(node, ctx, deadline, &undone, err))
		return -1;
	return undone ? 0 : swap_stopped(node, ctx, swap_data_out, deadline, err);
}
