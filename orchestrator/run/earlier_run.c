#include "run/earlier_run.h"

#include "cluster/premises.h"
#include "service/disks.h"

enum { ASK_MS = 30 * 1000 };

struct asking {
	const struct discovery *view;
	struct earlier_run *earlier;
};

static int read_run_on_node(struct node *node, void *arg, struct err *err)
{
	struct asking *asking = arg;
	struct arena *arena = asking->view->hosts[node->index].arena;
	struct run_state *state = &asking->earlier->states[node->index];

	return run_state_read(node, asking->earlier->run, arena, deadline_in(ASK_MS), state, err);
}

/* The id of the cluster that serves once the run has succeeded; 0: not known. */
static uint64_t new_cluster_id(const struct earlier_run *earlier)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct run_state *record = earlier->record;
	struct cluster made;

	const struct run_type *type = run_type_find(record ? record->ctx.playbook : NULL);
	if (!record || type->spares_cluster || !record->ctx.initial_cluster ||
	    cluster_read_initial(record->ctx.initial_cluster, arena, &made, NO_ERR))
		return 0;
	return cluster_id(&made, record->ctx.token);
}

/*
 * Nodes without the run's directory have finished the run (and were cleaned since) if they serve
 * the cluster that it created, or the same cluster as a node that has noted the commit.
 */
static bool others_finished(const struct discovery *discovery, const struct earlier_run *earlier)
{
	const struct host *found = discovery->hosts;
	size_t count = discovery->cluster.count;
	/* no commit comes before etcd has been started over the new data on every node */
	uint64_t made = earlier->phase < PHASE_ETCD_STARTED ? 0 : new_cluster_id(earlier);

	for (size_t k = 0; k < count; k++) {
		if (earlier->states[k].found || !found[k].cluster_id)
			continue;
		if (made && found[k].cluster_id == made)
			return true;
		for (size_t i = 0; i < count; i++)
			if (earlier->states[i].committed &&
			    found[i].cluster_id == found[k].cluster_id)
				return true;
	}
	return false;
}

/*
 * The nodes without the run's directory, when etcd answers on none of them: nothing shows whether
 * they finished the run or undid it.
 */
static const char *undecided_nodes(const struct discovery *discovery,
				   const struct earlier_run *earlier)
{
	const char *silent = NULL;

	if (!new_cluster_id(earlier) || earlier->phase < PHASE_ETCD_STARTED || earlier->undoing)
		return NULL;
	for (size_t i = 0; i < discovery->cluster.count; i++) {
		if (earlier->states[i].found)
			continue;
		if (discovery->hosts[i].cluster_id)
			return NULL;
		silent = arena_join_list(discovery->arena, silent, ", ",
					 discovery->hosts[i].node.name);
	}
	return silent;
}

/* Adds what one node has of the run.  -1: UNSAFE, it contradicts the nodes before. */
static int merge_state(const struct run_state *state, const char *node, struct earlier_run *earlier,
		       struct err *err)
{
	earlier->locked |= state->locked;
	earlier->undoing |= state->undoing;
	if (!state->found)
		return 0;
	if (!earlier->record)
		earlier->record = state;
	if (!text_same(state->ctx.token, earlier->record->ctx.token) ||
	    !text_same(state->ctx.playbook, earlier->record->ctx.playbook) ||
	    state->drill_port != earlier->record->drill_port ||
	    !text_same(state->ctx.playbook_sha256, earlier->record->ctx.playbook_sha256) ||
	    !text_same(state->ctx.snapshot_sha256, earlier->record->ctx.snapshot_sha256) ||
	    !text_same(state->ctx.target_run, earlier->record->ctx.target_run))
		return err_set(err, ERR_UNSAFE, "%s disagrees with the other nodes about run %s",
			       node, earlier->run);
	if (state->phase > earlier->phase)
		earlier->phase = state->phase;
	return 0;
}

/* Nodes that have no record of the run may still have its lock or its directory. */
static int no_record_error(const struct discovery *discovery, struct earlier_run *earlier,
			   struct err *err)
{
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++)
		if (earlier->states[i].locked || earlier->states[i].begun)
			earlier->leftovers = arena_join_list(discovery->arena, earlier->leftovers,
							     ", ", discovery->hosts[i].node.name);
	if (earlier->leftovers) {
		err_set(err, ERR_UNSAFE, "run %s %s", earlier->run,
			run_has_only_lock(earlier->run)
				? "has no playbook: the same command finishes it"
				: "stopped before it changed anything");
		return err_hint(err, "kubectl etcd-backup resume %s --undo removes its lock",
				earlier->run);
	}
	err_set(err, ERR_UNSAFE, "no node knows run %s", earlier->run);
	err_because(err, CAUSE_MISSING);
	return err_hint(err, "to list the runs: kubectl etcd-backup runs");
}

int earlier_run_merge(const struct discovery *discovery, const bool asked[],
		      struct earlier_run *earlier, struct err *err)
{
	bool gone = false; /* from a member's host that has answered */
	bool noted = false;

	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++) {
		const struct run_state *state = &earlier->states[i];
		noted |= state->committed;
		gone |= i < discovery->cluster.count && !state->found && (!asked || asked[i]);
		if (merge_state(state, discovery->hosts[i].node.name, earlier, err))
			return -1;
	}
	gone &= !earlier->record || (!earlier->record->ctx.alone && !earlier->record->ctx.partial);
	/*
	 * The commit counts when one node has noted it: the process may have died before it reached
	 * the others.  But nodes without the directory may have undone the run while this one was
	 * away; then it is undone here, too.  An API server is started only after it.
	 */
	earlier->committed =
		earlier->phase == PHASE_API_STARTED ||
		(!earlier->undoing && (gone ? others_finished(discovery, earlier) : noted));
	if (gone && !earlier->committed) {
		earlier->undecided = undecided_nodes(discovery, earlier);
		/*
		 * every node had the directory before the first step: one that lacks it now has
		 * undone the run
		 */
		if (earlier->phase >= PHASE_STAGED)
			earlier->undoing = true;
	}
	return earlier->record ? 0 : no_record_error(discovery, earlier, err);
}

enum run_next earlier_run_next(const struct earlier_run *earlier)
{
	const struct run_type *type = run_type_find(earlier->record->ctx.playbook);

	if (earlier->committed && !earlier->locked)
		return NEXT_NOTHING;
	if (type->always_undone)
		return NEXT_UNDO;
	if (type->never_undone)
		return NEXT_RESUME;
	/* without a lock before the commit: it was undone but for the last step */
	if (earlier->undoing || !earlier->locked)
		return NEXT_UNDO;
	return earlier->committed ? NEXT_RESUME : NEXT_RESUME_OR_UNDO;
}

int earlier_run_read(const struct discovery *view, struct earlier_run *out, struct err *err)
{
	if (fleet_run(view->fleet, read_run_on_node, &(struct asking){ view, out }, NULL, err))
		return -1;
	out->all_nodes_asked = true;
	return earlier_run_merge(view, NULL, out, err);
}

/* Nodes may say anything: if the run began here, they must say what its journal says. */
int earlier_run_check(const struct discovery *discovery, const struct earlier_run *earlier,
		      struct err *err)
{
	const struct run_state *record = earlier->record;
	const char *const fields[][2] = { { "playbook", record->ctx.playbook },
					  { "playbookSHA256", record->ctx.playbook_sha256 },
					  { "initialClusterToken", record->ctx.token },
					  { "snapshotSHA256", record->ctx.snapshot_sha256 },
					  { "target", record->ctx.target_run } };

	for (size_t i = 0; earlier->journal.header && i < LENGTH(fields); i++)
		if (!text_same(fields[i][1], tree_string(earlier->journal.header, fields[i][0])))
			return err_set(err, ERR_UNSAFE,
				       "the nodes' state.json of run %s has another %s than %s",
				       earlier->run, fields[i][0], earlier->journal.path);
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++)
		if (earlier->states[i].ctx.bump_revision > 2 * REVISION_MAX)
			return err_set(err, ERR_UNSAFE,
				       "%s: run %s has an impossible revision bump",
				       cluster_host(&discovery->cluster, i).name, earlier->run);
	return 0;
}

void earlier_run_load(const struct earlier_run *earlier, struct play_ctx *ctx)
{
	*ctx = earlier->record->ctx;
	memcpy(ctx->run, earlier->run, strlen(earlier->run) + 1);
	run_holder_new(ctx);
	/* A resume that raised the bump may have been cut off before it reached every node. */
	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++)
		if (earlier->states[i].ctx.bump_revision > ctx->bump_revision)
			ctx->bump_revision = earlier->states[i].ctx.bump_revision;
}

void earlier_run_load_hosts(const struct earlier_run *earlier, const struct play_ctx *ctx)
{
	for (size_t i = 0; i < cluster_host_count(ctx->cluster); i++) {
		const struct run_state *state = &earlier->states[i];
		ctx->nodes[i].data_existed = !state->found || state->data_existed;
		ctx->nodes[i].voters_before = state->found ? state->voters_before : NULL;
		ctx->nodes[i].joined_later =
			tree_get(earlier->record ? earlier->record->joined_later : NULL,
				 run_state_host_key(ctx->cluster, i));
	}
}

enum run_kind earlier_run_way(const struct earlier_run *earlier, bool wants_undo)
{
	const enum run_next next = earlier_run_next(earlier);

	if (next == NEXT_UNDO || (next == NEXT_RESUME_OR_UNDO && wants_undo))
		return RUN_UNDO;
	return earlier->committed ? RUN_FINISH : RUN_RESUME;
}

const char *earlier_run_why_committed(const struct discovery *discovery,
				      const struct earlier_run *earlier)
{
	if (earlier->phase == PHASE_API_STARTED)
		return "an API server serves the new data";
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++)
		if (earlier->states[i].committed)
			return arena_printf(discovery->arena, "%s has recorded it",
					    discovery->hosts[i].node.name);
	return earlier->journal.committed ? "the local journal has recorded it"
					  : "the other nodes have finished the run";
}

/* What another process has done to a run on one node; NULL: nothing that decides its outcome. */
static const char *describe_change(const struct run_state *before, const struct run_state *now)
{
	if (now->committed && !before->committed)
		return "has passed its point of no return";
	if ((before->found && !now->found) || (before->locked && !now->locked))
		return "has ended";
	return now->undoing && !before->undoing ? "is being undone" : NULL;
}

int earlier_run_check_unchanged(const struct discovery *discovery,
				const struct earlier_run *earlier, struct err *err)
{
	struct earlier_run now = { .run = earlier->run };
	struct asking asking = { discovery, &now };

	if (fleet_run(discovery->fleet, read_run_on_node, &asking, NULL, err))
		return -1;
	for (size_t i = 0; i < fleet_count(discovery->fleet); i++) {
		const char *change = describe_change(&earlier->states[i], &now.states[i]);
		if (!change)
			continue;
		err_set(err, ERR_UNSAFE, "run %s %s on %s", earlier->run, change,
			discovery->hosts[i].node.name);
		return premises_refuse(err);
	}
	return 0;
}

struct take_over {
	const struct play_ctx *ctx;
	bool undo;
};

/*
 * Whether the run can be taken over there.  An undo may pass a node that another run has locked
 * since: it leaves that lock alone.
 */
static int check_lock_on_node(struct node *node, void *arg, struct err *err)
{
	const struct take_over *take_over = arg;
	bool ours;

	/* Without the disk, the steps would take the data for gone, and start etcd on none. */
	if (disks_check(node, play_node(take_over->ctx, node)->member, deadline_in(ASK_MS), err))
		return -1;
	if (!probe_lock(node, take_over->ctx, deadline_in(ASK_MS), &ours, err))
		return 0;
	if (!take_over->undo || err->code != ERR_UNSAFE)
		return -1;
	*err = ERR_INIT;
	return 0;
}

static int take_run_on_node(struct node *node, void *arg, struct err *err)
{
	const struct take_over *take_over = arg;

	return run_state_take_over(node, take_over->ctx, deadline_in(ASK_MS), err);
}

int earlier_run_take_over(const struct play_ctx *ctx, struct fleet *fleet, bool undo, bool *begun,
			  struct err *err)
{
	struct take_over take_over = { ctx, undo };

	*begun = false;
	if (fleet_run(fleet, check_lock_on_node, &take_over, NULL, err))
		return -1;
	*begun = true;
	return fleet_run(fleet, take_run_on_node, &take_over, NULL, err);
}
