/* Where a replay runs: on a node that lends it etcd's programs, or on the local machine. */
#include "pitr/replay.h"

#include "cluster/member_state.h"
#include "node/node_local.h"
#include "node/scripts.h"
#include "steps/restore_tool.h"

#include <stdio.h>

enum { REMOVE_MS = 60 * 1000 };

#define HINT_LOCAL \
	"to do it on the local machine, pass an etcd of the cluster's version: --etcd FILE"

/* The pod that lends the programs of etcd's image: see static_pod.c. */
static const char *tool_manifest(const struct replay *r)
{
	return arena_printf(r->arena, MANIFESTS "/etcd-backup-%s.yaml", r->run);
}

struct opening {
	struct replay *replay;
	const struct discovery *d;
};

/* A blank host has no kubelet that could start a pod, and may not have the image yet. */
static int copy_from_image(struct node *node, const char *image, const char *tools,
			   uint64_t deadline, struct err *err)
{
	if (!node_run(node, argv(SH(missing_images), image), deadline, NULL, err) &&
	    !node_run(node, argv(SH(copy_from_image), image, tools), deadline, NULL, err))
		return 0;
	return err_in(err, "cannot get etcd out of the image %s", image);
}

static int copy_from_member(struct node *node, const struct opening *opening,
			    const struct play_ctx *ctx, const char *tools, struct err *err)
{
	struct replay *r = opening->replay;
	const uint64_t deadline = r->settings.deadline;
	const struct service etcd = play_etcd(node, ctx);
	const struct member *member = &opening->d->cluster.members[node->index];
	const struct host *host = &opening->d->hosts[node->index];
	const char *program = member->program;
	scoped(mem) char *root = NULL;
	struct pids pids = { .count = 0 };

	/* If its etcd is not about to crash, the programs can be read beside the process. */
	if (member_runs(host) && !host->gets_other_image && member->image &&
	    service_find(&etcd, deadline, &pids, err))
		return -1;
	if (pids.count) {
		root = mem_printf("/proc/%s/root", pids.list[0]);
		program = arena_printf(r->arena, "/proc/%s/exe", pids.list[0]);
	} else if (etcd.driver->lend_tools(&etcd, deadline, &root, err)) {
		return -1;
	}
	if (node_run(node, argv(SH(copy_etcd), tools, root, program), deadline, NULL, err))
		return -1;
	return restore_tool_return(node, ctx, deadline, err);
}

static int borrow_programs(struct node *node, const struct opening *opening, struct err *err)
{
	struct replay *r = opening->replay;
	const uint64_t deadline = r->settings.deadline;
	const struct member *member = &opening->d->cluster.members[node->index];
	struct play_node nodes[CLUSTER_MEMBERS_MAX] = { 0 };
	struct play_ctx ctx = { .nodes = nodes,
				.etcdutl = r->settings.etcdutl,
				.cluster_down = discover_is_down(opening->d) };
	scoped(mem) char *tools = scratch_path(&r->scratch, "tool");
	char version[SCRATCH_VERSION_SIZE];

	memcpy(ctx.run, r->run, sizeof(r->run));
	nodes[node->index].member = member;
	if ((opening->d->blank ? copy_from_image(node, member->image, tools, deadline, err)
			       : copy_from_member(node, opening, &ctx, tools, err)) ||
	    restore_tool_fetch(node, &ctx, deadline, err))
		return -1;
	r->restore_tool = nodes[node->index].tool_is_etcdutl ? SCRATCH_ETCDUTL : "tool/etcdctl";
	return scratch_version(&r->scratch, SCRATCH_ETCD, "--version", deadline, version, err);
}

static int open_on_node(struct node *node, void *arg, struct err *err)
{
	const struct opening *opening = arg;
	struct replay *r = opening->replay;
	const uint64_t deadline = r->settings.deadline;
	scoped(mem) char *directory = scratch_path(&r->scratch, NULL);

	if (probe_safe_member(node, NULL, deadline, err) ||
	    r->scratch.driver->check_disk(&r->scratch, r->disk, deadline, err) ||
	    node_run(node, argv(SH(scratch_make), directory, tool_manifest(r)), deadline, NULL,
		     err))
		return -1;
	return borrow_programs(node, opening, err);
}

static int remove_from_node(struct node *node, void *arg, struct err *err)
{
	struct replay *r = arg;
	scoped(mem) char *directory = scratch_path(&r->scratch, NULL);

	return node_run(node, argv("rm", "-rf", tool_manifest(r), directory),
			deadline_in(REMOVE_MS), NULL, err);
}

static void leave_node(struct replay *r)
{
	struct err err = ERR_INIT;

	fleet_forget_cancel(r->fleet);
	if (fleet_run_on(r->fleet, r->scratch.node->index, remove_from_node, r, &err))
		log_warning("%s: " RUNS "/%s stays until the node removes it, in an hour: %s",
			    r->scratch.node->name, r->run, err.text);
	r->scratch = (struct scratch){ .node = NULL };
}

/* Spares the leader, and takes a member that runs: its programs are at hand. */
static unsigned rank_of(const struct host *found)
{
	return !member_runs(found) ? 2 : text_same(found->role, "leader");
}

/* 0 also if no node was read: then r->scratch.node stays NULL. */
static int open_on_any_node(struct replay *r, const struct discovery *d, struct err *err)
{
	struct opening opening = { r, d };
	uint32_t random;

	random_bytes(&random, sizeof(random));
	snprintf(r->run, sizeof(r->run), "replay%08x", random); /* no "-": it is not a run */
	r->fleet = d->fleet;
	if (fleet_catch_signals(d->fleet, NULL, NULL, err))
		return -1;
	for (unsigned rank = 0; rank < 3; rank++)
		for (size_t i = 0; i < d->cluster.count; i++) {
			if (!d->hosts[i].read || rank_of(&d->hosts[i]) != rank)
				continue;
			if (err->code)
				log_warning("%s; trying another node", err->text);
			*err = ERR_INIT;
			r->scratch = (struct scratch){ .driver = &scratch_node_driver,
						       .node = fleet_node(d->fleet, i),
						       .run = r->run };
			if (!fleet_run_on(d->fleet, i, open_on_node, &opening, err))
				return 0;
			err_in(err, "no replay on %s", d->hosts[i].node.name);
			leave_node(r);
			if (err->code == ERR_CANCELLED)
				return -1;
		}
	return err->code ? err_hint(err, HINT_LOCAL) : 0;
}

static int open_local(struct replay *r, struct err *err)
{
	node_local_init(&r->local_node, "the local machine");
	r->fleet = fleet_new(&r->local_node, 1);
	r->restore_tool = SCRATCH_ETCDUTL;
	if (fleet_catch_signals(r->fleet, NULL, NULL, err))
		return -1;
	if (!scratch_local_open(&r->settings, "replay", &r->local_directory, &r->scratch, err)) {
		r->scratch.node = &r->local_node;
		return r->scratch.driver->check_disk(&r->scratch, r->disk, 0, err);
	}
	if (err->cause != CAUSE_MISSING)
		return -1;
	return err_hint(err, "the WAL is replayed on the local machine: put etcd and etcdutl of "
			     "the cluster's version into the PATH, from etcd's releases; `inspect "
			     "SNAPSHOT` names the version.  Or name a snapshot, without --at");
}

int replay_place_open(struct replay *r, const struct discovery *d, struct err *err)
{
	if (!r->settings.etcd && d && open_on_any_node(r, d, err))
		return -1;
	return r->scratch.node ? 0 : open_local(r, err);
}

void replay_place_close(struct replay *r)
{
	struct err err = ERR_INIT;

	if (r->scratch.run)
		leave_node(r);
	if (r->local_directory.path && temp_dir_remove(&r->local_directory, &err))
		log_warning("%s", err.text);
	if (r->local_node.ops)
		fleet_free(r->fleet);
}
