/*
 * step_check: check-nodes, check-build, check-start, check-blank and check-join, which look at a
 * node before anything changes.
 */
#include "base/mem.h"
#include "node/scripts.h"
#include "service/disks.h"
#include "service/probe.h"
#include "service/start_check.h"
#include "steps/join.h"
#include "steps/repair.h"
#include "steps/restore_tool.h"
#include "steps/step.h"

#include <stdio.h>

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
			  "date", "touch"),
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

/*
 * The swap renames the member directory, so it must not be a link or mount point, or hold
 * --wal-dir.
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
		return err_hint(err, "drop --wal-dir from etcd's settings, or move it elsewhere");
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
	const struct member *member = &ctx->found->members[node->index];

	(void)deadline;
	uint64_t quota = etcd_quota(member);

	/* it fits as it is, or once it is defragmented */
	if (ctx->db_size < quota || quota_has_room(member, ctx->snapshot_in_use))
		return 0;
	err_set(err, ERR_UNSAFE,
		"the snapshot's database is %llu MiB, over etcd's quota of %llu MiB: etcd would "
		"refuse every write",
		(unsigned long long)(ctx->db_size >> 20), (unsigned long long)(quota >> 20));
	return err_hint(err, "raise --quota-backend-bytes in %s on every node first",
			member->unit ? member->unit : MANIFESTS "/etcd.yaml");
}

/*
 * Root works in the member's directories: they must be on the right disk, and nobody else may be
 * able to replace them.
 */
static int check_paths(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;

	if (disks_check(node, member, deadline, err))
		return -1;
	return probe_safe_member(node, member, deadline, err);
}

static int check_lock(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	bool ours = false;
	int failed = probe_lock(node, ctx, deadline, &ours, err);

	self->need_bytes = self->member ? SPARE : 0;
	if (ours || !self->member) /* a run that is resumed has its files on the node already */
		return failed;
	self->need_bytes += ctx->survivor ? ctx->db_size : 2 * ctx->snapshot_size;
	if (build_defragments(ctx, self->member)) /* defrag makes a copy */
		self->need_bytes += ctx->snapshot_in_use;
	if (failed)
		return -1;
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

static int check_starts(struct service service, struct play_node *self, uint64_t deadline,
			struct err *err)
{
	uint64_t end = 0;
	int failed = start_check(&service, deadline, &end, err);

	if (end && (!self->certificate_end || end < self->certificate_end))
		self->certificate_end = end;
	return failed;
}

static int check_etcd_starts(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			     struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(buf) struct buf answer = BUF_INIT(4096);
	int status;

	if (self->member->corrupt_check &&
	    node_try(node, argv(SH(can_hang_up)), deadline, &answer, &status, err))
		return -1;
	self->can_hang_up = text_same(buf_str(&answer), "yes\n");
	return check_starts(play_etcd(node, ctx), self, deadline, err);
}

static int check_apiserver_starts(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
				  struct err *err)
{
	return check_starts(play_apiserver(node, ctx), play_node(ctx, node), deadline, err);
}

/* When etcd creates a WAL it first deletes the whole directory, and so all that was kept there. */
static int check_joins(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	const struct service etcd = play_etcd(node, ctx);

	if (!etcd.member->wal_dir)
		return etcd.driver->join(&etcd, NULL, deadline, err);
	err_set(err, ERR_UNSAFE, "etcd would delete all that is in its --wal-dir %s when it joins",
		etcd.member->wal_dir);
	return err_hint(err, "drop --wal-dir from etcd's settings, so that the old WAL can stay "
			     "where it is");
}

static const struct check_kind {
	const char *name;
	step_fn *type; /* that makes it */
	enum role role;
	step_fn *run; /* NULL: the drivers' checks of that name */
} checks[] = {
	{ "lock", step_check_nodes, ROLE_ANY, check_lock },
	{ "programs", step_check_nodes, ROLE_ANY, check_programs },
	{ "paths", step_check_nodes, ROLE_ANY, check_paths },
	{ "manifests", step_check_nodes, ROLE_ANY, NULL },
	{ "kubelet", step_check_nodes, ROLE_ANY, NULL },
	{ "unit", step_check_nodes, ROLE_ANY, NULL },
	{ "data-dir", step_check_nodes, ROLE_ETCD, check_data_dir },
	{ "space", step_check_nodes, ROLE_ETCD, check_space },
	{ "priority", step_check_nodes, ROLE_ANY, check_priority },
	/* put-snapshot tests the tool itself, while the cluster still serves */
	{ "tool", step_check_build, ROLE_ETCD, restore_tool_check },
	{ "quota", step_check_build, ROLE_ETCD, check_quota },
	{ "etcd", step_check_start, ROLE_ETCD, check_etcd_starts },
	{ "apiserver", step_check_start, ROLE_APISERVER, check_apiserver_starts },
	/* a repair has these in place of check-nodes: it may have to bring the manifests */
	{ "lock", step_check_repair, ROLE_ANY, check_lock },
	{ "programs", step_check_repair, ROLE_ANY, check_programs },
	{ "paths", step_check_repair, ROLE_ANY, check_paths },
	{ "kubeadm", step_check_repair, ROLE_ANY, repair_check_kubeadm },
	/* a rebuild has these in place of check-nodes and check-build */
	{ "lock", step_check_blank, ROLE_ANY, check_lock },
	{ "programs", step_check_blank, ROLE_ANY, check_programs },
	{ "blank", step_check_blank, ROLE_ETCD, blank_check_unused },
	{ "paths", step_check_blank, ROLE_ANY, check_paths },
	{ "space", step_check_blank, ROLE_ETCD, check_space },
	{ "quota", step_check_blank, ROLE_ETCD, check_quota },
	{ "kubeadm", step_check_blank, ROLE_ANY, blank_check_kubeadm },
	{ "address", step_check_blank, ROLE_ANY, blank_check_address },
	{ "files", step_check_blank, ROLE_ANY, blank_check_needs },
	{ "images", step_check_blank, ROLE_ANY, blank_check_images },
	{ "pods", step_check_blank, ROLE_ANY, blank_check_pods },
	{ "old-nodes", step_check_blank, ROLE_ANY, blank_check_old_are_gone },
	{ "join", step_check_join, ROLE_ETCD, check_joins },
	{ "peers", step_check_join, ROLE_ETCD, join_check_peers },
};
enum { CHECKS = LENGTH(checks), OF_BLANK = 12, OF_START = 2, OF_JOIN = 2 };
enum { OF_REPAIR = 4 };
_Static_assert(CHECKS - OF_BLANK - OF_REPAIR <= CHECKS_MAX &&
		       OF_BLANK + OF_START + OF_JOIN <= CHECKS_MAX,
	       "CHECKS_MAX is too small");

static service_fn *driver_check(struct service service, const char *name)
{
	for (size_t i = 0; i < 2; i++)
		if (text_same(service.driver->checks[i].name, name))
			return service.driver->checks[i].run;
	return NULL;
}

static bool applies(const struct check_kind *kind, step_fn *type, const struct play_node *host)
{
	if (kind->type != type || kind->run)
		return kind->type == type && play_has_role(host, kind->role);
	return (host->member && driver_check(service_etcd(NULL, host->member), kind->name)) ||
	       (host->has_api && driver_check(service_apiserver(NULL, &host->api), kind->name));
}

const char *step_check_name(const struct step_type *type, const struct play_node *host,
			    size_t index)
{
	for (size_t i = 0; i < CHECKS; i++)
		if (applies(&checks[i], type->run, host) && !index--)
			return checks[i].name;
	return NULL;
}

static int run_check(struct node *node, const struct play_ctx *ctx, const struct check_kind *kind,
		     uint64_t deadline, struct err *err)
{
	struct service services[2];
	service_fn *run;

	if (kind->run)
		return kind->run(node, ctx, deadline, err);
	for (size_t i = 0, count = play_services(node, ctx, services); i < count; i++)
		if ((run = driver_check(services[i], kind->name)) &&
		    run(&services[i], deadline, err))
			return -1;
	return 0;
}

/* The place of that check in play_node.checks: where it was made before, or at the end. */
static struct check *place_of(struct play_node *self, const char *name)
{
	size_t i = 0;

	while (i < self->check_count && !text_same(self->checks[i].name, name))
		i++;
	self->check_count += i == self->check_count;
	return &self->checks[i];
}

/* Continues after a failed check, so that the user sees all problems at once. */
static int run_checks(struct node *node, const struct play_ctx *ctx, step_fn *type,
		      uint64_t deadline, struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	size_t failed = 0;

	if (node_open(node, deadline, err))
		return -1;
	for (const struct check_kind *kind = checks; kind < checks + CHECKS; kind++) {
		if (!applies(kind, type, self))
			continue;
		struct check *check = place_of(self, kind->name);
		*check = (struct check){ kind->name, ERR_INIT,
					 .of_start = type == step_check_start };
		if (!run_check(node, ctx, kind, deadline, &check->err))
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

int step_check_nodes(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	play_node(ctx, node)->check_count = 0;
	return run_checks(node, ctx, step_check_nodes, deadline, err);
}

int step_check_build(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	return run_checks(node, ctx, step_check_build, deadline, err);
}

int step_check_start(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	return run_checks(node, ctx, step_check_start, deadline, err);
}

int step_check_join(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	return run_checks(node, ctx, step_check_join, deadline, err);
}

/* A run that is resumed has seen to this, and the host is no longer blank. */
int step_check_blank(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	play_node(ctx, node)->check_count = 0;
	return ctx->rebuild ? run_checks(node, ctx, step_check_blank, deadline, err) : 0;
}

int step_check_repair(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	play_node(ctx, node)->check_count = 0;
	return run_checks(node, ctx, step_check_repair, deadline, err);
}

int evaluate_check_nodes(const struct play_ctx *ctx, struct err *err)
{
	scoped(buf) struct buf list = BUF_INIT(64 * 1024);

	/* this fails if two members share a name or a peer URL */
	return cluster_write_initial(ctx->cluster, &list, err);
}
