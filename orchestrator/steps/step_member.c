/*
 * step_member: restores the snapshot into a directory inside the data dir, while the live etcd
 * still serves, and compares the ids of the result with the predicted ones.
 */
#include "base/mem.h"
#include "service/probe.h"
#include "steps/catch_up.h"
#include "steps/paths.h"
#include "steps/restore_tool.h"
#include "steps/run_state.h"
#include "steps/step.h"
#include "steps/swap_data.h"

#include <ctype.h>

enum { ARGS_MAX = 40 };

struct args {
	const char *list[ARGS_MAX];
	size_t count;
};

/* value: NULL for a word that stands alone. */
static void args_add(struct args *args, const char *word, const char *value)
{
	args->list[args->count++] = word;
	if (value)
		args->list[args->count++] = value;
}

int probe_compare_ids(const struct play_node *self, const char *wal_directory, uint64_t member_id,
		      uint64_t cluster_id, struct err *err)
{
	if (member_id == self->expected_member && cluster_id == self->expected_cluster)
		return 0;
	return err_set(err, ERR_UNSAFE, "%s: member %llx of cluster %llx, expected %llx of %llx",
		       wal_directory, (unsigned long long)member_id, (unsigned long long)cluster_id,
		       (unsigned long long)self->expected_member,
		       (unsigned long long)self->expected_cluster);
}

int probe_check_ids(struct node *node, const struct play_ctx *ctx, const char *wal_directory,
		    uint64_t deadline, struct err *err)
{
	uint64_t id, cluster;

	if (probe_wal_ids(node, wal_directory, deadline, &id, &cluster, err))
		return -1;
	return probe_compare_ids(play_node(ctx, node), wal_directory, id, cluster, err);
}

bool build_bumps_revision(const struct play_ctx *ctx)
{
	for (size_t i = 0; i < ctx->cluster->count; i++)
		if (!ctx->nodes[i].tool_can_bump)
			return false;
	return ctx->bump_revision != 0;
}

/* wal_staged: NULL when the WAL is in the data dir. */
static int restore_snapshot(struct node *node, const struct play_ctx *ctx, const char *staged,
			    const char *wal_staged, uint64_t deadline, struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	scoped(mem) char *file =
		ctx->survivor ? path_database(member->data_dir)
			      : path_beside(ctx->run, member->data_dir, "snapshot", "snapshot.db");
	scoped(mem) char *bump = mem_printf("%llu", (unsigned long long)ctx->bump_revision);
	struct args restore = { .count = 0 };

	/* at the lowest priority, if there may be a live etcd on the node */
	if (!ctx->survivor && node->ionice)
		args_add(&restore, "ionice", "-c3");
	if (!ctx->survivor)
		args_add(&restore, "nice", "-n19");
	args_add(&restore, TOOL_PATH(ctx, play_node(ctx, node)->tool_is_etcdutl), NULL);
	struct args defrag = restore;

	args_add(&restore, "snapshot", "restore");
	args_add(&restore, file, ctx->survivor ? "--skip-hash-check" : NULL);
	args_add(&restore, "--name", member->name);
	args_add(&restore, "--data-dir", staged);
	if (wal_staged)
		args_add(&restore, "--wal-dir", wal_staged);
	args_add(&restore, "--initial-cluster", ctx->initial_cluster);
	args_add(&restore, "--initial-cluster-token", ctx->token);
	args_add(&restore, "--initial-advertise-peer-urls", member->peer_url);
	if (build_bumps_revision(ctx)) {
		args_add(&restore, "--bump-revision", bump);
		args_add(&restore, "--mark-compacted", NULL);
	}
	if (node_run(node, restore.list, deadline, NULL, err))
		return -1;

	if (!build_defragments(ctx, member))
		return 0;
	args_add(&defrag, "defrag", NULL);
	args_add(&defrag, "--data-dir", staged);
	return node_run(node, defrag.list, deadline, NULL, err);
}

/* Gives the directory the owner, mode and SELinux label of the live data. */
static int copy_owner(struct node *node, const struct member *member, const char *directory,
		      uint64_t deadline, struct err *err)
{
	scoped(mem) char *live = mem_printf("%s/member", member->data_dir);
	bool found, selinux;

	if (node_exists(node, live, deadline, &found, err) ||
	    node_exists(node, "/sys/fs/selinux/enforce", deadline, &selinux, err))
		return -1;
	scoped(mem) char *like = mem_printf("--reference=%s", found ? live : member->data_dir);
	/* without live data, the data dir and the WAL dir may be ones that this run has made */
	scoped(mem) char *user =
		!found && member->user
			? mem_printf("%s%s", member->user,
				     isdigit((unsigned char)*member->user) ? "" : ":")
			: NULL;
	if ((user && node_run(node, argv("chown", "--", user, member->data_dir, member->wal_dir),
			      deadline, NULL, err)) ||
	    node_run(node, argv("chown", "-R", like, directory), deadline, NULL, err) ||
	    (found && node_run(node, argv("chmod", like, directory), deadline, NULL, err)) ||
	    (selinux && node_run(node, argv("chcon", "-R", like, directory), deadline, NULL, err)))
		return -1;
	return 0;
}

/* *built: the new member is staged, or in place already. */
static int is_built(struct node *node, const struct play_ctx *ctx, const char *wal,
		    uint64_t deadline, bool *built, struct err *err)
{
	struct err ids_err = ERR_INIT;
	bool unswapped;

	if (swap_data_is_done(node, ctx, deadline, built, err))
		return -1;
	if (*built)
		return 0;
	if (run_state_marked(node, ctx, MARK_BUILT, deadline, built, err) ||
	    swap_data_is_undone(node, ctx, deadline, &unswapped, err))
		return -1;
	/*
	 * In the middle of a swap the WAL is in place before its member: it must not be built
	 * again.
	 */
	if (!*built || !unswapped || !probe_check_ids(node, ctx, wal, deadline, &ids_err))
		return 0;
	*built = false;
	if (!err_is_final(&ids_err) && ids_err.code != ERR_SSH)
		return 0;
	*err = ids_err;
	return -1;
}

/* A restore tool survives a lost connection, and would write into the directory that we remove. */
static int kill_tools(struct node *node, const char *staged, uint64_t deadline, struct err *err)
{
	static const char *const names[] = { "etcdutl", "etcdctl" };

	for (size_t i = 0; i < 2; i++) {
		struct pids pids;
		do {
			if (probe_processes(node, names[i], "--data-dir", staged, deadline, &pids,
					    err))
				return -1;
			if (pids.count && (node_try(node, argv("kill", "-KILL", pids.list[0]),
						    deadline, NULL, NULL, err) ||
					   probe_pause(node, 50, err)))
				return -1;
		} while (pids.count && now_ms() < deadline);
	}
	return 0;
}

int step_drop_member(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	const char *wal = member->wal_dir ? member->wal_dir : member->data_dir;
	scoped(mem) char *staged = path_new_data(ctx, member->data_dir, NULL);
	scoped(mem) char *wal_staged = path_new_data(ctx, wal, NULL);

	if (kill_tools(node, staged, deadline, err))
		return -1;
	/* remove the mark first: a half-removed member must not count as built */
	if (node_run(node, argv("rm", "-f", "--", RUN_PATH(ctx->run, MARK_BUILT)), deadline, NULL,
		     err))
		return -1;
	return node_run(node, argv("rm", "-rf", "--", staged, wal_staged), deadline, NULL, err);
}

int step_build_member(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	scoped(mem) char *staged = path_new_data(ctx, member->data_dir, NULL);
	scoped(mem) char *inner = path_new_data(ctx, member->data_dir, "member");
	scoped(mem) char *inner_wal = path_new_data(ctx, member->data_dir, "member/wal");
	scoped(mem) char *wal_staged =
		member->wal_dir ? path_new_data(ctx, member->wal_dir, NULL) : NULL;
	const char *wal = wal_staged ? wal_staged : inner_wal;
	bool built;

	if (is_built(node, ctx, wal, deadline, &built, err))
		return -1;
	if (built)
		return 0;
	if (ctx->bump_revision && !ctx->catch_up_after.index && !ctx->rebuild &&
	    !play_node(ctx, node)->tool_can_bump) {
		err_set(err, ERR_UNSAFE,
			"the restore tool cannot bump revisions, so clients would miss changes");
		return err_hint(err, HINT_CANNOT_BUMP);
	}
	if (step_drop_member(node, ctx, deadline, err) ||
	    restore_snapshot(node, ctx, staged, wal_staged, deadline, err) ||
	    copy_owner(node, member, inner, deadline, err) ||
	    (wal_staged && copy_owner(node, member, wal_staged, deadline, err)))
		return -1;
	return probe_check_ids(node, ctx, wal, deadline, err);
}

/* Once swap-data has put it in place, etcd fills it from the other members. */
int step_stage_empty(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	const struct play_node *self = play_node(ctx, node);
	const char *data_dir = self->member->data_dir;
	scoped(mem) char *staged = path_new_data(ctx, data_dir, NULL);
	scoped(mem) char *inner = path_new_data(ctx, data_dir, "member");
	bool done;

	if (swap_data_is_done(node, ctx, deadline, &done, err))
		return -1;
	if (done)
		return 0;
	if ((!self->data_existed &&
	     node_run(node, argv("install", "-d", "-m", "0700", data_dir), deadline, NULL, err)) ||
	    node_run(node, argv("install", "-d", "-m", "0700", staged, inner), deadline, NULL,
		     err) ||
	    copy_owner(node, self->member, inner, deadline, err))
		return -1;
	return 0;
}

int step_drop_empty(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	const struct play_node *self = play_node(ctx, node);

	if (step_drop_member(node, ctx, deadline, err))
		return -1;
	return self->data_existed ? 0
				  : node_try(node, argv("rmdir", self->member->data_dir), deadline,
					     NULL, NULL, err);
}

/* The tool syncs files but not their directories.  Only then does the member count as built. */
int step_sync_member(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;

	if (node_run_writing(node, argv("true"), NULL, argv(member->data_dir, member->wal_dir),
			     deadline, err))
		return -1;
	return run_state_mark(node, ctx, MARK_BUILT, deadline, err);
}
