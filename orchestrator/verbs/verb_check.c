/*
 * verb_check: check-nodes and check-start, which look at a node before anything changes.
 */
#include "base/mem.h"
#include "service/manifests.h"
#include "service/park_manifest.h"
#include "verbs/paths.h"
#include "service/probe.h"
#include "verbs/restore_tool.h"
#include "service/start_check.h"
#include "verbs/verb.h"
#include "node/scripts.h"

#include <stdio.h>
#include <string.h>

static const uint64_t SPARE = 256ull * 1024 * 1024; /* two WAL segments and room to breathe */

static int check_programs(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	(void)ctx;
	scoped(buf) struct buf out = BUF_INIT(4096);

	if (node_run(node,
		     argv(SH(missing_programs), "pgrep", "flock", "timeout", "dd", "install",
			  "sync", "df", "stat", "sha256sum", "find", "kill", "chown", "head",
			  "mountpoint", "ln", "cp", "rm", "mv", "chmod", "nice", "grep", "readlink",
			  "date"),
		     deadline, &out, err))
		return -1;
	if (!out.len)
		return 0;
	for (size_t i = 0; i + 1 < out.len; i++)
		if (out.data[i] == '\n')
			out.data[i] = ' ';
	buf_trim(&out);
	err_set(err, ERR_REMOTE, "missing programs: %s", buf_str(&out));
	return err_hint(err, "they come with coreutils, util-linux, procps and findutils");
}

/* Only checks that a restore tool exists: put-snapshot tests it, while the cluster still serves. */
static int check_tool(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	bool builds = !ctx->target_run && !ctx->is_clean_up;

	return builds ? restore_tool_check(node, ctx, deadline, err) : 0;
}

/* Each manifest is in its place, or parked by this very run when it is resumed. */
static int check_manifests(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			   struct err *err)
{
	static const char *const pods[] = { "etcd", "kube-apiserver" };
	bool there[2];

	for (size_t i = 0; i < 2; i++) {
		scoped(mem) char *path = path_manifest(pods[i]);
		scoped(mem) char *parked = path_parked(ctx, pods[i]);
		const char *const paths[] = { path, parked };
		if (probe_exist(node, paths, 2, deadline, there, err))
			return -1;
		if (there[0] || there[1])
			continue;
		err_set(err, ERR_REMOTE, "%s does not exist", path);
		return err_hint(
			err,
			"an unfinished run may have moved it: kubectl etcd-backup resume, without "
			"arguments, lists such runs; otherwise put the manifest back first");
	}
	return manifests_check(node, deadline, err);
}

static int check_kubelet(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err)
{
	int status;

	(void)ctx;
	if (node_try(node, argv("systemctl", "is-active", "--quiet", "kubelet"), deadline, NULL,
		     &status, err))
		return -1;
	if (status) {
		err_set(err, ERR_REMOTE, "kubelet is not running; it is needed to start etcd");
		return err_hint(err, "on that node: systemctl start kubelet");
	}
	return 0;
}

/*
 * The swap renames the member folder, so it must not be a link or mount point, or hold --wal-dir.
 */
static int check_data_dir(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	scoped(mem) char *dir = mem_printf("%s/member", member->data_dir);
	int link, mount;

	if (node_try(node, argv("test", "-L", dir), deadline, NULL, &link, err) ||
	    node_try(node, argv("mountpoint", "-q", dir), deadline, NULL, &mount, err))
		return -1;
	if (member->wal_dir && strncmp(member->wal_dir, dir, strlen(dir)) == 0 &&
	    (member->wal_dir[strlen(dir)] == '/' || !member->wal_dir[strlen(dir)])) {
		err_set(err, ERR_UNSAFE, "--wal-dir %s is inside %s, which is swapped as a whole",
			member->wal_dir, dir);
		return err_hint(err, "drop --wal-dir from the manifest, or move it elsewhere");
	}
	if (link && mount)
		return 0;
	err_set(err, ERR_UNSAFE, "%s is a %s: it cannot be swapped by a rename", dir,
		link == 0 ? "symbolic link" : "mount point");
	return err_hint(err,
			"mount %s instead, which may be a mount point, or make the directory "
			"an ordinary one while etcd is stopped",
			member->data_dir);
}

static int check_quota(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	(void)deadline;
	uint64_t quota = etcd_quota(member);

	if (ctx->db_size < quota)
		return 0;
	if (quota_has_room(member, ctx->snapshot_in_use)) /* it fits once it is defragmented */
		return 0;
	err_set(err, ERR_UNSAFE,
		"the snapshot's database is %llu MiB, over etcd's quota of %llu MiB: etcd would "
		"refuse every write",
		(unsigned long long)(ctx->db_size >> 20), (unsigned long long)(quota >> 20));
	return err_hint(err, "raise --quota-backend-bytes in /etc/kubernetes/manifests/etcd.yaml "
			     "on every node first");
}

/* Root works in the member's folders: nobody else may be able to replace them. */
static int check_paths(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	return probe_safe_member(node, play_node(ctx, node)->member, deadline, err);
}

/* A run that is resumed has its files on the node already. */
static uint64_t needed_space(const struct node *node, const struct play_ctx *ctx, bool resumed)
{
	uint64_t need = SPARE;

	if (resumed)
		return need;
	need += 2 * ctx->snapshot_size;
	if (build_defragments(ctx, play_node(ctx, node)->member)) /* defrag makes a copy */
		need += ctx->snapshot_in_use;
	if (ctx->drill) /* the drill's binaries usually land on the same file system */
		need += drill_program_space(ctx->drill->api && node->index == 0);
	return need;
}

static int check_lock(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	bool ours = false;
	int failed = probe_lock(node, ctx, deadline, &ours, err);

	self->need_bytes = needed_space(node, ctx, ours);
	if (failed || ours)
		return failed;
	return node_exists(node, self->member->data_dir, deadline, &self->data_existed, err);
}

static int check_space(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	const struct member *member = self->member;
	uint64_t wal_free;

	if (probe_space(node, member->data_dir, self->need_bytes, deadline, &self->free_bytes, err))
		return -1;
	return member->wal_dir ? probe_space(node, member->wal_dir, SPARE, deadline, &wal_free, err)
			       : 0;
}

/* Finds out whether ionice works.  It is optional, so its absence is no failure. */
static int check_priority(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	int status;

	(void)ctx;
	if (node_try(node, argv("ionice", "-c3", "true"), deadline, NULL, &status, err))
		return -1;
	node->ionice = status == 0;
	return 0;
}

static int check_pod_starts(struct node *node, const struct play_ctx *ctx, const char *pod,
			    uint64_t deadline, struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	struct manifest_place at[PODS_MAX];
	scoped(mem) char *path = NULL;
	uint64_t end = 0;

	if (find_manifests(node, ctx, argv(pod), deadline, at, err))
		return -1;
	if (!at[0].live && !at[0].parked) /* check-nodes says so */
		return 0;
	int failed = pick_manifest(node, ctx, pod, !at[0].live, deadline, &path, err) ||
		     start_check(node, pod == api_pods[0] ? NULL : self->member, path, deadline,
				 &end, err);
	if (end && (!self->certificate_end || end < self->certificate_end))
		self->certificate_end = end;
	return failed ? -1 : 0;
}

static int check_etcd_starts(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			     struct err *err)
{
	return check_pod_starts(node, ctx, "etcd", deadline, err);
}

static int check_apiserver_starts(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
				  struct err *err)
{
	return check_pod_starts(node, ctx, api_pods[0], deadline, err);
}

/* Those of check-nodes, then those of check-start.  play_node.checks has them in this order. */
static const struct {
	const char *name;
	verb_fn *run;
} checks[] = {
	{ "lock", check_lock },           { "programs", check_programs },
	{ "tool", check_tool },           { "paths", check_paths },
	{ "manifests", check_manifests }, { "kubelet", check_kubelet },
	{ "quota", check_quota },         { "data-dir", check_data_dir },
	{ "space", check_space },         { "priority", check_priority },
	{ "etcd", check_etcd_starts },    { "apiserver", check_apiserver_starts },
};

enum { CHECKS = sizeof(checks) / sizeof(checks[0]), FIRST_OF_START = CHECKS - 2 };
_Static_assert((int)CHECKS <= (int)CHECKS_MAX, "CHECKS_MAX is too small");

const char *verb_check_name(const struct verb *verb, size_t index)
{
	if (verb->run == verb_check_start)
		return index < CHECKS - FIRST_OF_START ? checks[FIRST_OF_START + index].name : NULL;
	return verb->run == verb_check_nodes && index < FIRST_OF_START ? checks[index].name : NULL;
}

/* Continues after a failed check, so that the user sees all problems at once. */
static int run_checks(struct node *node, const struct play_ctx *ctx, size_t first, size_t end,
		      uint64_t deadline, struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	size_t failed = 0;

	if (node_open(node, deadline, err))
		return -1;
	for (size_t i = first; i < end; i++) {
		struct check *check = &self->checks[i];
		*check = (struct check){ .name = checks[i].name,
					 .err = ERR_INIT,
					 .of_start = i >= FIRST_OF_START };
		self->check_count = i + 1;
		if (!checks[i].run(node, ctx, deadline, &check->err))
			continue;
		if (!failed++)
			*err = check->err;
		/* the node itself does not answer: the next checks would only wait for it */
		if (check->err.code != ERR_REMOTE && check->err.code != ERR_UNSAFE)
			return -1;
	}
	if (failed > 1) {
		size_t len = strlen(err->text);
		snprintf(err->text + len, sizeof(err->text) - len, " (and %zu more checks failed)",
			 failed - 1);
	}
	return failed ? -1 : 0;
}

int verb_check_nodes(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	play_node(ctx, node)->check_count = 0;
	return run_checks(node, ctx, 0, FIRST_OF_START, deadline, err);
}

int verb_check_start(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	return run_checks(node, ctx, FIRST_OF_START, CHECKS, deadline, err);
}

int judge_check_nodes(const struct play_ctx *ctx, struct err *err)
{
	scoped(buf) struct buf list = BUF_INIT(64 * 1024);

	/* this fails if two members share a name or a peer URL */
	return cluster_write_initial(ctx->cluster, &list, err);
}
