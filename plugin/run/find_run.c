#include "plugin/run/find_run.h"

#include "base/text.h"
#include "cluster/earlier_nodes.h"
#include "cluster/without.h"
#include "plugin/cli/output.h"
#include "service/probe.h"
#include "steps/paths.h"

#include <string.h>

enum { ASK_MS = 30 * 1000 };

static int note_journal(void *arg, const struct journal_story *story, const struct err *bad)
{
	struct earlier_run *earlier = arg;

	if (!bad && strcmp(story->run, earlier->run) == 0) {
		earlier->journal = *story;
		return 0;
	}
	if (bad)
		print_warning("%s; ignored", bad->text);
	else
		print_warning("%s belongs to run %s; ignored", story->path, story->run);
	return 0;
}

/*
 * For --nodes: "node=address,..." of the members in the journal's header, without those of
 * --without; NULL: it has none.
 */
static const char *journal_nodes(const struct tree *header, const struct without_settings *without,
				 struct arena *arena)
{
	struct cluster members;
	const char *list = NULL;

	earlier_nodes_of_run(header, &members);
	for (size_t i = 0; i < members.count; i++) {
		const struct member *m = &members.members[i];
		if (!without_has(without, m->name ? m->name : m->node))
			list = arena_join_list(arena, list, ",",
					       arena_printf(arena, "%s=%s", m->node, m->address));
	}
	return list;
}

struct asking {
	const struct discovery *view;
	struct earlier_run *earlier;
};

uint64_t find_run_restored_cluster(struct node *node, const struct run_state *state)
{
	scoped(mem) char *wal = state->data_dir ? path_wal(state->data_dir, state->wal_dir) : NULL;
	struct err ignored = ERR_INIT;
	uint64_t member, cluster = 0;

	/* before that the data in place may still be that from before the rollback */
	if (!state->found || !wal || !run_type_find(state->playbook)->from_old_data ||
	    state->phase < PHASE_ETCD_STARTED)
		return 0;
	return probe_wal_ids(node, wal, deadline_in(ASK_MS), &member, &cluster, &ignored) ? 0
											  : cluster;
}

static int read_run_on_node(struct node *node, void *arg, struct err *err)
{
	struct asking *asking = arg;
	struct arena *arena = asking->view->hosts[node->index].arena;
	struct run_state *state = &asking->earlier->states[node->index], target;
	struct err ignored = ERR_INIT;

	if (run_state_read(node, asking->earlier->run, arena, deadline_in(ASK_MS), state, err))
		return -1;
	if (!state->found || !run_type_find(state->playbook)->from_old_data)
		return 0;
	asking->earlier->restored_cluster[node->index] = find_run_restored_cluster(node, state);
	/* when the target's state cannot be read its voters are not known */
	if (!run_state_read(node, state->target_run, arena, deadline_in(ASK_MS), &target,
			    &ignored) &&
	    target.found)
		asking->earlier->target_voters[node->index] = target.voters_before;
	return 0;
}

/* The id of the cluster that serves once the run has succeeded; 0: not known. */
static uint64_t new_cluster_id(const struct earlier_run *earlier)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct run_state *record = earlier->record;
	struct cluster made;
	struct err ignored = ERR_INIT;

	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++)
		if (earlier->restored_cluster[i])
			return earlier->restored_cluster[i];
	const struct run_type *type = run_type_find(record ? record->playbook : NULL);
	if (!record || type->spares_cluster || type->from_old_data || !record->initial_cluster ||
	    cluster_read_initial(record->initial_cluster, arena, &made, &ignored))
		return 0;
	return cluster_id(&made, record->token);
}

/*
 * Nodes without the run's directory have finished the run (and were cleaned since) if they serve the
 * cluster that it created, or the same cluster as a node that has noted the commit.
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
 * The nodes without the run's directory, when etcd answers on none of them: nothing shows whether they
 * finished the run or undid it.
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
	if (!text_same(state->token, earlier->record->token) ||
	    !text_same(state->playbook, earlier->record->playbook) ||
	    state->drill_port != earlier->record->drill_port ||
	    !text_same(state->playbook_sha256, earlier->record->playbook_sha256) ||
	    !text_same(state->snapshot_sha256, earlier->record->snapshot_sha256) ||
	    !text_same(state->target_run, earlier->record->target_run))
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
			run_is_undelete(earlier->run)
				? "is an undelete: the same command finishes it"
				: "stopped before it changed anything");
		return err_hint(err, "kubectl etcd-backup resume %s --undo removes its lock",
				earlier->run);
	}
	err_set(err, ERR_UNSAFE, "no node knows run %s", earlier->run);
	return err_hint(err, "to list the runs: kubectl etcd-backup resume -o wide");
}

int find_run_merge(const struct discovery *discovery, const bool asked[],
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
	gone &= !(earlier->record && earlier->record->alone);
	gone &= !run_is_repair(earlier->run); /* it is only on some hosts */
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
		 * every node had the directory before the first step: one that lacks it now has undone
		 * the run
		 */
		if (earlier->phase >= PHASE_STAGED)
			earlier->undoing = true;
	}
	return earlier->record ? 0 : no_record_error(discovery, earlier, err);
}

enum find_run_next find_run_next(const struct earlier_run *earlier)
{
	const struct run_type *type = run_type_find(earlier->record->playbook);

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

static int find_on_nodes(const struct plan_settings *settings, const char *run, struct plan *plan,
			 struct discovery *discovery, struct earlier_run *out, struct err *err)
{
	const bool named = discovery->named_nodes || settings->discover->nodes;
	struct asking asking = { discovery, out };

	*out = (struct earlier_run){ .run = run };
	plan->left_out.flag = without_any(settings->without)
				      ? without_text(settings->without, plan->arena)
				      : NULL;
	if (!is_run_name(run))
		return err_set(err, ERR_USAGE, "\"%.40s\" is not a valid run name", run);
	if (run_is_repair(run)) {
		discovery->needs = NEED_NOTHING;
		discovery->allow_other_ca = discovery->named_nodes_only = true;
	}
	journal_each(NULL, run, plan->arena, note_journal, out);
	if (!named && out->journal.header)
		discovery->named_nodes =
			journal_nodes(out->journal.header, settings->without, plan->arena);
	discovery->named_nodes_only |= !named && tree_is_true(out->journal.header, "alone");
	int failed = plan_without_snapshot(settings, plan, discovery, err);
	if (failed && !named && discovery->named_nodes && discovery->missing_count &&
	    !discovery->named_nodes_only) {
		/* a node has become a member since the run was begun, and the API knows it */
		const struct err first = *err;
		discovery_release(discovery);
		plan->left_out.count = 0;
		discovery->named_nodes = NULL;
		*err = ERR_INIT;
		failed = plan_without_snapshot(settings, plan, discovery, err);
		if (failed && !discovery->api_answered) /* then that error helps nobody */
			*err = first;
	}
	if (failed)
		return -1;
	if (fleet_run(discovery->fleet, read_run_on_node, &asking, NULL, err))
		return -1;
	out->all_nodes_asked = true;
	if (find_run_merge(discovery, NULL, out, err))
		return -1;
	if (!out->undecided)
		return 0;
	err_set(err, ERR_UNSAFE,
		"%s: cannot tell whether run %s was finished or undone there: its files are gone, "
		"and etcd does not answer",
		out->undecided, run);
	return err_hint(err, "try again when etcd serves there; if those nodes will never return: "
			     "--without MEMBER,...");
}

/* The one host of a run that has no other, as --nodes takes it; NULL: none that has answered. */
static const char *find_lone_host(const struct discovery *discovery, const char *run,
				  struct arena *arena)
{
	for (size_t i = 0; discovery->fleet && i < fleet_count(discovery->fleet); i++) {
		struct node *node = fleet_node(discovery->fleet, i);
		struct err ignored = ERR_INIT;
		struct run_state state;
		if (discovery->hosts[i].reached &&
		    !run_state_read(node, run, arena, deadline_in(ASK_MS), &state, &ignored) &&
		    state.found && state.alone)
			return arena_printf(arena, "%s=%s", node->name, node->address);
	}
	return NULL;
}

/* For a run on one host it does not matter which other hosts are down, blank or unnamed. */
int find_run(const struct plan_settings *settings, const char *run, struct plan *plan,
	     struct discovery *discovery, struct earlier_run *out, struct err *err)
{
	int failed = find_on_nodes(settings, run, plan, discovery, out, err);
	const bool may_be_alone =
		failed ? !out->all_nodes_asked && !err_is_final(err) : out->record->alone;
	const char *host = may_be_alone && !discovery->named_nodes_only
				   ? find_lone_host(discovery, run, plan->arena)
				   : NULL;

	if (host) {
		discovery_release(discovery);
		discovery->named_nodes = host;
		discovery->named_nodes_only = true;
		plan->left_out.count = 0;
		*err = ERR_INIT;
		failed = find_on_nodes(settings, run, plan, discovery, out, err);
	}
	if (!failed && out->record->alone)
		plan->ctx.alone = plan->without_api = true;
	return failed;
}

/* Nodes may say anything: if the run began here, they must say what its journal says. */
static int check_record(const struct discovery *discovery, const struct earlier_run *earlier,
			struct err *err)
{
	const struct run_state *record = earlier->record;
	const char *const fields[][2] = { { "playbook", record->playbook },
					  { "playbookSHA256", record->playbook_sha256 },
					  { "initialClusterToken", record->token },
					  { "snapshotSHA256", record->snapshot_sha256 },
					  { "target", record->target_run } };

	for (size_t i = 0; earlier->journal.header && i < sizeof(fields) / sizeof(fields[0]); i++)
		if (!text_same(fields[i][1], tree_string(earlier->journal.header, fields[i][0])))
			return err_set(err, ERR_UNSAFE,
				       "the nodes' state.json of run %s has another %s than %s",
				       earlier->run, fields[i][0], earlier->journal.path);
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++)
		if (earlier->states[i].bump_revision > 2 * REVISION_MAX)
			return err_set(err, ERR_UNSAFE,
				       "%s: run %s has an impossible revision bump",
				       cluster_host(&discovery->cluster, i).name, earlier->run);
	if (strlen(record->token) >= TOKEN_SIZE)
		return err_set(err, ERR_CONFIG, "the token of run %s is too long", earlier->run);
	return 0;
}

/* Whether the journal vouches for the record, or else every node that its steps would run on. */
static bool is_vouched_for(const struct discovery *discovery, const struct earlier_run *earlier)
{
	bool everywhere = true;

	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++)
		everywhere &= earlier->states[i].found;
	return everywhere || earlier->journal.header;
}

/* The steps that the run was begun with.  After an upgrade they come from the nodes. */
static int read_playbook_of_run(struct plan *plan, const struct discovery *discovery,
				const struct earlier_run *earlier, struct playbook *book,
				struct err *err)
{
	const struct run_state *record = earlier->record;
	const char *text = is_vouched_for(discovery, earlier) ? record->playbook_text : NULL;

	if (run_playbook_read(plan, record->playbook, book, err))
		return -1;
	if (text_same(record->playbook_sha256, book->sha256))
		return 0;
	if (text && !playbook_read(plan->arena, text, strlen(text), book, err) &&
	    text_same(record->playbook_sha256, book->sha256)) {
		plan->ctx.playbook_text = text;
		plan->ctx.playbook_sha256 = record->playbook_sha256;
		return 0;
	}
	err_set(err, ERR_CONFIG, "run %s was started with another version of playbook \"%s\"",
		earlier->run, record->playbook);
	return err_hint(err, "use the version of this program that started the run");
}

int find_run_context(const struct run_settings *settings, struct plan *plan,
		     struct discovery *discovery, struct earlier_run *earlier,
		     struct playbook *book, struct err *err)
{
	struct play_ctx *ctx = &plan->ctx;

	if (check_record(discovery, earlier, err) ||
	    read_playbook_of_run(plan, discovery, earlier, book, err))
		return -1;
	plan->own = tree_get(earlier->journal.header, "own");
	if (plan->type.reopen)
		plan->type.reopen(plan, discovery, earlier);
	const struct run_state *record = earlier->record; /* the hook may have moved it */
	discovery->cluster.name = arena_strdup(plan->arena, record->cluster);
	memcpy(ctx->run, earlier->run, strlen(earlier->run) + 1);
	memcpy(ctx->token, record->token, strlen(record->token) + 1);
	ctx->new_files = record->new_files;
	if (plan->type.plan_hosts)
		return find_run_check_other_hosts(settings->plan->without, discovery, earlier, err)
			       ? -1
			       : plan->type.plan_hosts(plan, discovery, err);
	if (plan_members(plan, discovery, err) ||
	    find_run_check_members(settings, &plan->ctx, discovery, earlier, err))
		return -1;
	find_run_note_without(settings->plan->without, discovery, earlier, &plan->left_out);
	ctx->target_run = record->target_run;
	ctx->snapshot_size = record->snapshot_size;
	ctx->db_size = record->db_size;
	ctx->snapshot_sha256 = record->snapshot_sha256;
	ctx->snapshot_revision = record->snapshot_revision;
	ctx->snapshot_hash = record->snapshot_hash;
	ctx->catch_up_after = record->catch_up_after;
	ctx->catch_up_timeline = record->catch_up_timeline;
	ctx->bump_revision = 0; /* the highest: a resume that bumped it may have been cut off */
	ctx->snapshot_in_use = record->snapshot_in_use;
	ctx->snapshot_alarms = record->snapshot_alarms;
	ctx->snapshot_has_auth = record->snapshot_has_auth;
	ctx->keep_alarms = record->keep_alarms;
	ctx->nodes_joined_later = record->nodes_joined_later;
	for (size_t i = 0; i < cluster_host_count(ctx->cluster); i++) {
		const struct run_state *state = &earlier->states[i];
		if (state->bump_revision > ctx->bump_revision)
			ctx->bump_revision = state->bump_revision;
		plan->nodes[i].data_existed = !state->found || state->data_existed;
		plan->nodes[i].voters_before = state->found ? state->voters_before : NULL;
		plan->nodes[i].joined_later = state->found ? state->joined_later : NULL;
	}
	return 0;
}

const char *find_run_why_committed(const struct discovery *discovery,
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

void find_run_show(const struct discovery *discovery, const struct earlier_run *earlier)
{
	const struct run_state *record = earlier->record;

	print_notice("Run %s: %s of cluster \"%s\", started %s by %s%s.", earlier->run, record->playbook,
		     record->cluster ? record->cluster : "?", record->since ? record->since : "?",
		     record->operator? record->operator: "?",
		     earlier->undoing ? "; its undo has started" : "");
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++) {
		const struct run_state *state = &earlier->states[i];
		print_notice("  %-20s %s%s%s", discovery->hosts[i].node.name,
			     phase_text(state->phase),
			     state->committed ? ", past the point of no return" : "",
			     state->locked ? "" : ", not locked");
	}
}

const char *old_data_text(struct arena *arena, const struct play_node *node, uint64_t now)
{
	const char *size = SIZE_TEXT(node->old_data_bytes);

	if (!node->old_data_time)
		return arena_printf(arena, "%s, no old data", size);
	return arena_printf(arena, "%s, replaced %s ago", size, TIME_AGO(now, node->old_data_time));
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

int find_run_confirm(const struct run_settings *settings, const struct discovery *discovery,
		     const struct earlier_run *earlier, struct err *err)
{
	struct earlier_run now = { .run = earlier->run };
	struct asking asking = { discovery, &now };

	if (run_playbook_ask(settings, discovery->cluster.name, err) ||
	    fleet_run(discovery->fleet, read_run_on_node, &asking, NULL, err))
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
