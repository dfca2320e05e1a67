/* resume: finishes a run that stopped half-way, or undoes it. */
#include "cluster/member_state.h"
#include "play/journal.h"
#include "plugin/run/choose_run.h"
#include "plugin/run/find_run.h"
#include "plugin/run/parts.h"
#include "service/start_check.h"
#include "steps/rebuild.h"
#include "steps/step.h"

#include <unistd.h>

enum { LOOK_MS = 600 * 1000 };

static int check_snapshot_on_node(struct node *node, void *arg, struct err *err)
{
	const struct play_ctx *ctx = arg;
	bool missing = false;

	if (play_node(ctx, node)->member &&
	    snapshot_missing(node, ctx, deadline_in(LOOK_MS), &missing, err))
		return -1;
	return missing ? err_set(err, ERR_UNSAFE, "the snapshot has not reached this node yet") : 0;
}

/* Without a local snapshot every node must have it already.  Failing later would undo the run. */
static int check_snapshot_on_nodes(struct play_ctx *ctx, struct fleet *fleet, struct err *err)
{
	if (!fleet_run(fleet, check_snapshot_on_node, ctx, NULL, err))
		return 0;
	if (err->code != ERR_UNSAFE)
		return -1;
	if (ctx->target_run)
		return err_hint(
			err,
			"no data was replaced; begin again: resume %s --undo; then: rollback %s",
			ctx->run, ctx->target_run);
	return err_hint(err,
			"no data was replaced; name the snapshot again: resume %s SNAPSHOT; or go "
			"back: resume %s --undo",
			ctx->run, ctx->run);
}

/* Opens the snapshot if a node may lack it.  The argument names it, or else the journal. */
static int find_snapshot(const struct options *opts, struct plan *plan, struct fleet *fleet,
			 const struct earlier_run *earlier, struct err *err)
{
	const char *named = opts->arg_count > 1 ? opts->args[1] : NULL;
	const char *journalled = tree_string(earlier->journal.header, "snapshot");

	if (!earlier->record->ctx.snapshot_sha256 || earlier->phase >= PHASE_SWAPPED)
		return 0;
	/*
	 * As a rule they have it by then.  But a cluster that is down is stopped before the
	 * snapshot is synced, so a power cut may have taken it.
	 */
	if (earlier->phase >= PHASE_API_STOPPED &&
	    !check_snapshot_on_nodes(&plan->ctx, fleet, NO_ERR))
		return 0;
	if (!named && !journalled)
		return check_snapshot_on_nodes(&plan->ctx, fleet, err);
	if (snapshot_open(&opts->snapshot, named ? named : journalled, &plan->snapshot,
			  named ? err : NO_ERR)) {
		snapshot_release(&plan->snapshot);
		plan->snapshot = (struct snapshot){ .file.fd = -1 };
		return named ? -1 : check_snapshot_on_nodes(&plan->ctx, fleet, err);
	}
	if (strcmp(plan->snapshot.file.sha256, earlier->record->ctx.snapshot_sha256) == 0)
		plan->ctx.snapshot_path = plan->snapshot.path;
	else if (named)
		return err_set(err, ERR_UNSAFE, "%s is not the snapshot of run %s", named,
			       earlier->run);
	return plan->ctx.snapshot_path ? 0 : check_snapshot_on_nodes(&plan->ctx, fleet, err);
}

/*
 * Until etcd is stopped everywhere the cluster serves on, maybe for days.  To go on then is a new
 * decision, and it needs the figures of today.
 */
static int show_what_is_lost(struct plan *plan, struct discovery *discovery,
			     const struct earlier_run *earlier, struct err *err)
{
	const struct play_ctx *ctx = &plan->ctx;
	bool served_on = discover_newest_revision(discovery) != 0;

	for (size_t i = 0; i < discovery->cluster.count; i++)
		served_on |= earlier->states[i].phase < PHASE_ETCD_STOPPED;
	if (!served_on || ctx->survivor || earlier->phase >= PHASE_SWAPPED || earlier->committed ||
	    plan->type.spares_cluster || plan->type.on_blank_hosts) {
		print_notice("The run continues from there.");
		const bool loses = !plan->type.spares_cluster && !ctx->survivor &&
				   (!ctx->catch_up_after.index || earlier->phase >= PHASE_SWAPPED);
		for (size_t i = 0; loses && i < discovery->cluster.count; i++)
			if (member_runs(&discovery->hosts[i]) &&
			    earlier->states[i].phase < PHASE_SWAPPED)
				print_warning(
					"%s still serves the old data, at revision %llu: all that "
					"was written to it since the run stopped will be lost, too",
					discovery->hosts[i].node.name,
					(unsigned long long)discovery->hosts[i].status.revision);
		return 0;
	}
	print_notice("The run has replaced nothing yet.  Going on replaces all data of cluster "
		     "\"%s\", %s what was written since the run stopped.",
		     discovery->cluster.name, ctx->catch_up_after.index ? "but keeps" : "also");
	plan_measure_again(plan, discovery);
	if (ctx->target_run) {
		print_plan_line("old data", "from before run %s; all changes since will be undone",
				ctx->target_run);
	} else {
		print_plan_line("snapshot", "revision %llu",
				(unsigned long long)ctx->snapshot_revision);
		plan_show_loss(plan, discovery);
	}
	plan_show_downtime(ctx);
	print_plan_line("instead", "to keep the data as it is: %s --undo",
			plan_resume_command(plan));
	return going_back_check_again(plan, discovery, err);
}

static int undo_run(struct operation_ctx *c, const struct earlier_run *earlier, struct err *err)
{
	const struct plan *plan = c->plan;

	if (plan->type.never_undone) {
		err_set(err, ERR_UNSAFE, "run %s removes old data: that cannot be undone",
			earlier->run);
		return err_hint(err, "kubectl etcd-backup resume %s finishes it", earlier->run);
	}
	if (earlier->committed) {
		err_set(err, ERR_UNSAFE, "run %s is past its point of no return: %s", earlier->run,
			earlier_run_why_committed(c->view, earlier));
		if (plan->type.on_blank_hosts || plan->type.spares_cluster || plan->ctx.survivor)
			return err_hint(err, "finish it: kubectl etcd-backup resume %s",
					earlier->run);
		return err_hint(err, "to go back to the old data: kubectl etcd-backup rollback %s",
				earlier->run);
	}
	print_notice("This undoes the run: every node returns to its state from before.");
	return operation_resume(c, earlier, RUN_UNDO, err);
}

/*
 * The recovery point was only in the memory of the process that is gone, and no two replays give
 * the same bytes.  Nothing is replaced yet, so the run makes way for a new one, as its journal
 * says.
 */
static int restore_again(struct operation_ctx *c, const struct earlier_run *earlier,
			 struct err *err)
{
	const struct tree *header = earlier->journal.header,
			  *recovery = tree_get(header, "recoveryPoint");
	struct options again = *c->opts;

	*err = ERR_INIT;
	if (run_is_part(earlier->run)) /* its whole begins it again */
		return undo_run(c, earlier, err);
	print_notice("The recovery point had not reached every node: the run is undone%s.",
		     c->plan->type.on_blank_hosts ? "" : ", and begun again");
	const int status = undo_run(c, earlier, err);
	again.discover.nodes = c->opts->discover.nodes
				       ? c->opts->discover.nodes
				       : tree_string(tree_get(c->plan->own, "newBase"), "nodes");
	fleet_release_signals(c->view->fleet);
	if (status)
		return status;
	if (c->plan->type.on_blank_hosts) {
		err_set(err, ERR_ALARM, "the hosts are blank again, and not rebuilt");
		return err_hint(err, "run the same recover or rebuild command once more");
	}
	for (const struct tree *at = tree_first(header, "ignoredChecks"); at; at = at->next)
		options_ignore_checks(&again, at->key);
	again.command = "restore";
	again.args[0] = tree_string(recovery, "snapshot");
	again.at = tree_string(recovery, "at");
	again.store.from = tree_string(recovery, "from");
	again.store.by_default = true;
	again.plan.with_files = c->plan->ctx.new_files;
	again.plan.keeps_running = c->plan->ctx.keeps_running;
	again.plan.keep_alarms = c->plan->ctx.keep_alarms;
	options_link(&again)->save.keys = c->opts->snapshot.keys; /* a pipe can be read only once */
	again.snapshot.keys = again.save.keys;
	return restore_run(&again, c->plan->own, err);
}

static int remove_lock_on_node(struct node *node, void *arg, struct err *err)
{
	return unlock_unstarted_run(node, arg, deadline_in(LOOK_MS), err);
}

/* Such a run has no holder, so its process would not notice that it has lost the lock. */
static int check_is_abandoned(const char *run, bool is_named, struct err *err)
{
	const enum journal_use use = journal_use(NULL, run);

	if (use == JOURNAL_HELD)
		return err_set(err, ERR_UNSAFE,
			       "run %s is %s, in another process on the local machine", run,
			       run_has_only_lock(run) ? "still going on" : "just starting");
	if (use == JOURNAL_IDLE || is_named || !run_has_only_lock(run))
		return 0;
	err_set(err, ERR_UNSAFE,
		"this machine has no journal of run %s, so it may still be going on", run);
	return err_hint(err,
			"kubectl etcd-backup status shows who began it.  If that process has "
			"ended: kubectl etcd-backup resume %s",
			run);
}

/* A run whose process died while it took the locks: it has changed nothing else. */
static int remove_leftovers(struct operation_ctx *c, const struct earlier_run *earlier,
			    struct err *err)
{
	struct plan *plan = c->plan;
	const struct discovery *discovery = c->view;

	*err = ERR_INIT;
	memcpy(plan->ctx.run, earlier->run, strlen(earlier->run) + 1);
	plan->ctx.undoing = true;
	if (check_is_abandoned(earlier->run, c->opts->arg_count > 0, err))
		return -1;
	if (run_has_only_lock(earlier->run))
		print_notice("Run %s may have done a part of its work: the same command finishes "
			     "that.  This only removes its lock on %s.",
			     earlier->run, earlier->leftovers);
	else
		print_notice("Run %s stopped before it changed anything.  This removes its lock "
			     "and its directory on %s.",
			     earlier->run, earlier->leftovers);
	if (plan_members(plan, discovery, err) || operation_ask(c, err) ||
	    fleet_run(discovery->fleet, remove_lock_on_node, &plan->ctx, NULL, err))
		return -1;
	if (run_has_only_lock(earlier->run) && earlier->journal.path)
		unlink(earlier->journal.path);
	print_notice("Removed.");
	return 0;
}

struct only_locks {
	const struct play_ctx *ctx;
	bool begun[FLEET_MAX]; /* the host has the run's directory */
	_Atomic bool any;
};

static int find_only_lock(struct node *node, void *arg, struct err *err)
{
	struct only_locks *found = arg;
	const struct play_ctx *ctx = found->ctx;
	bool begun, rebuilds, set_up;

	if (run_state_marked(node, ctx, NULL, deadline_in(LOOK_MS), &begun, err) ||
	    run_state_marked(node, ctx, REBUILD_PODS, deadline_in(LOOK_MS), &rebuilds, err) ||
	    run_state_marked(node, ctx, MARK_SET_UP_BEGUN, deadline_in(LOOK_MS), &set_up, err))
		return -1;
	found->begun[node->index] = begun;
	found->any |= begun;
	return begun && (!rebuilds || set_up) ? err_set(err, ERR_UNSAFE, "the run did more here")
					      : 0;
}

static int make_blank(struct node *node, void *arg, struct err *err)
{
	if (step_drop_files(node, arg, deadline_in(LOOK_MS), err))
		return -1;
	return step_unlock_blank(node, arg, deadline_in(LOOK_MS), err);
}

/*
 * A rebuild whose process died while it took its locks, or gave them back: some hosts are blank, so
 * there is no cluster to find.  For any other run, the error about them stands.
 */
static int unlock_beside_blank(struct operation_ctx *c, const char *run, struct err *err)
{
	struct plan *plan = c->plan;
	const struct discovery *discovery = c->view;
	struct only_locks found = { .ctx = &plan->ctx };

	memcpy(plan->ctx.run, run, strlen(run) + 1);
	plan->ctx.nodes = plan->nodes;
	plan->ctx.undoing = true;
	if (journal_use(NULL, run) == JOURNAL_HELD ||
	    fleet_run(discovery->fleet, find_only_lock, &found, NULL, NO_ERR) || !found.any)
		return -1;
	*err = ERR_INIT;
	print_notice("Run %s has not set up any host.  This removes its locks.", run);
	if (operation_ask(c, err) ||
	    fleet_run(discovery->fleet, find_only_lock, &found, NULL, err) ||
	    fleet_run(discovery->fleet, make_blank, &plan->ctx, found.begun, err))
		return -1;
	print_notice("The hosts are blank again: run the same command once more.");
	return 0;
}

/* The process may have died after the last step, but before the snapshot or the profile. */
static int finish_ended_run(struct operation_ctx *c, struct earlier_run *earlier, struct err *err)
{
	find_run_show(c->view, earlier);
	const bool has_sequel = tree_get(earlier->journal.header, "own") ||
				operation_find(earlier->record->ctx.playbook)->must_finish;
	if (has_sequel && !earlier->journal.finished &&
	    journal_use(NULL, earlier->run) == JOURNAL_IDLE &&
	    !find_run_context(&c->opts->run, c->plan, c->view, earlier, &c->book, NO_ERR)) {
		if (c->plan->operation->must_finish) {
			print_notice("This run has given its locks back, but may not be complete.");
			return operation_resume(c, earlier, RUN_FINISH, err);
		}
		print_notice("This run has finished on the nodes.  What follows it is done now.");
		return operation_finish(c, 0, err);
	}
	print_notice("This run has finished: nothing is left to do.");
	return 0;
}

static int check_address(struct node *node, void *arg, struct err *err)
{
	const struct service etcd = play_etcd(node, arg);
	uint64_t certificate_end;

	if (start_check(&etcd, deadline_in(LOOK_MS), &certificate_end, err) &&
	    err->code == ERR_UNSAFE && err->cause == CAUSE_MISSING)
		return -1;
	*err = ERR_INIT; /* the steps report any other fault */
	return 0;
}

/*
 * After a power cut a host may get another address.  Its etcd cannot start then, and the run must
 * not wait for it: the lock would keep `repair address` out for ever.
 */
static bool has_lost_address(struct operation_ctx *c, struct err *lost)
{
	struct play_ctx *ctx = &c->plan->ctx;
	bool is_silent[FLEET_MAX] = { false };

	for (size_t i = 0; i < cluster_host_count(ctx->cluster); i++)
		is_silent[i] = ctx->nodes[i].member && !member_runs(&c->view->hosts[i]);
	/* A drill and a clean start no member. */
	if (c->plan->type.always_undone || c->plan->type.never_undone)
		return false;
	return fleet_run(c->view->fleet, check_address, ctx, is_silent, lost);
}

static int make_way_for_address(struct operation_ctx *c, const struct earlier_run *earlier,
				struct err *lost, struct err *err)
{
	c->plan->ctx.address_lost = true;
	print_warning("%s.  So the run is %s without waiting for the cluster", lost->text,
		      earlier->committed ? "ended" : "undone");
	lost->code = ERR_ALARM;
	if (earlier->committed) {
		c->plan->nodes[0].error = *lost;
		return operation_resume(c, earlier, RUN_FINISH, err);
	}
	const int status = undo_run(c, earlier, err);
	if (status || c->opts->run.undo)
		return status;
	*err = *lost;
	return play_status(PLAY_UNDONE, err);
}

static int resume_run(const struct options *opts, const char *run, bool with_parts,
		      struct err *err);

/* A part that is undone is no reason to stop: the whole plans it anew. */
static int resume_part(const struct options *opts, const char *part, struct err *err)
{
	const int status = resume_run(opts, part, false, err);

	/* A part whose etcd or API server stays unready is ended all the same. */
	const bool is_unready = err->code == ERR_KUBE || err->code == ERR_ETCD;
	const bool is_half_way = status == play_status(PLAY_NEEDS_YOU, err) && !is_unready;

	if (status < 0 || is_half_way || fleet_was_interrupted()) {
		if (!err->code)
			err_set(err, ERR_CANCELLED, "interrupted");
		print_notice(
			"The run is still half-way.  To finish it: kubectl etcd-backup resume %s",
			RUN_WHOLE(part));
		return -1;
	}
	if (status)
		print_error(err);
	*err = ERR_INIT;
	return 0;
}

/*
 * A part that has stopped half-way has the manifests of its hosts, so it comes first.  The whole
 * then needs a new look at the nodes, but no second question.
 */
static int resume_with_parts(struct operation_ctx *c, const struct earlier_run *earlier,
			     struct err *err)
{
	scoped(discovery) struct discovery all = { .arena = NULL };
	struct options part, whole = *c->opts;
	const struct found_run *found;
	struct play_ctx record;

	earlier_run_load(earlier, &record);
	operation_part_options(c, &record, (struct part_command){ .name = "resume" }, &part);
	if (parts_find(&part.discover, part.plan.part_of, &all, &found, err))
		return -1;
	if (found->unfinished_parts->first) {
		print_notice("Run %s (%s) has stopped in one of its parts.  This finishes both.",
			     earlier->run, record.playbook);
		c->view->cluster.name = earlier->record->cluster;
		if (operation_ask(c, err))
			return -1;
		part.run.yes = whole.run.yes = true;
	}
	for (const struct tree *at = found->unfinished_parts->first; at; at = at->next)
		if (resume_part(&part, at->text, err))
			return play_status(PLAY_NEEDS_YOU, err);
	return resume_run(&whole, earlier->run, false, err);
}

static int resume_run(const struct options *opts, const char *run, bool with_parts, struct err *err)
{
	scoped(discovery) struct discovery view = { .arena = NULL };
	scoped(plan) struct plan plan = { .arena = NULL };
	struct operation_ctx c = { opts, &view, .plan = &plan };
	struct earlier_run earlier;

	if (operation_check_flags(operation_find("restore"), opts, err))
		return -1;
	plan_begin(&plan);
	if (find_run(&opts->plan, run, &plan, &view, &earlier, err))
		return earlier.leftovers           ? remove_leftovers(&c, &earlier, err)
		       : err->cause == CAUSE_BLANK ? unlock_beside_blank(&c, run, err)
						   : -1;
	if (with_parts && earlier.committed && parts_hosts(&earlier.record->ctx, NULL, plan.arena))
		return resume_with_parts(&c, &earlier, err);
	if (earlier_run_next(&earlier) == NEXT_NOTHING && !opts->run.undo)
		return finish_ended_run(&c, &earlier, err);
	if (find_run_context(&opts->run, &plan, &view, &earlier, &c.book, err))
		return -1;
	find_run_show(&view, &earlier);

	const enum run_kind how = earlier_run_way(&earlier, opts->run.undo);
	const bool is_too_late = opts->run.undo && earlier.committed;
	struct err lost = ERR_INIT;
	if (!is_too_late && has_lost_address(&c, &lost))
		return make_way_for_address(&c, &earlier, &lost, err);
	if (opts->run.undo || how == RUN_UNDO)
		return undo_run(&c, &earlier, err);
	if (find_snapshot(opts, &plan, view.fleet, &earlier, err)) {
		const bool replays = tree_get(earlier.journal.header, "recoveryPoint") &&
				     err->code == ERR_UNSAFE && opts->arg_count < 2;
		return replays ? restore_again(&c, &earlier, err) : -1;
	}
	if (show_what_is_lost(&plan, &view, &earlier, err))
		return -1;
	return operation_resume(&c, &earlier, how, err);
}

/* -o name names the run in every case: finished now, finished before, or undone. */
static int resume_and_name(const struct options *opts, const char *run, struct err *err)
{
	/* A lock may name a part.  That stands for its whole, but it can be undone alone. */
	const bool means_whole = is_run_name(run) && !opts->run.undo;
	const char *whole = means_whole ? RUN_WHOLE(run) : run;
	int status = resume_run(opts, whole, !opts->run.undo, err);

	/* The whole may have been finished and cleaned while the host of the part was away. */
	if (status < 0 && err->code == ERR_UNSAFE && err->cause == CAUSE_MISSING &&
	    !text_same(whole, run)) {
		*err = ERR_INIT;
		status = resume_run(opts, run, false, err);
	}

	if (!status && opts->print.output == OUTPUT_NAME)
		print_line("%s", run);
	return status;
}

static int cmd_resume(const struct options *opts, struct err *err)
{
	return with_run(opts, run_is_unfinished, "unfinished run", resume_and_name, err);
}

static const struct flag resume_flags[] = {
	{ GROUP_ACTION, "undo", 0, FLAG_BOOL, OPTION(run.undo), NULL,
	  "Undo the run: every node will be as it was before" },
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "wide|name",
	  "wide: more detail; name: only the run's name" },
	{ 0 },
};

const struct command resume_command = {
	.name = "resume",
	.usage = "[RUN [SNAPSHOT]]",
	.args_max = 2,
	.about = "Continue a run that stopped, or undo it",
	.details =
		"Asks every node how far the run got, and continues from there.  This works from\n"
		"any host.  --undo puts every node back instead; that is possible until the\n"
		"point of no return.  If the run was already being undone, the undo continues.\n"
		"\n"
		"Without RUN it takes the only unfinished run, or asks which.  With -o name, or\n"
		"without a terminal, it then only lists the runs, unless you add --yes.\n"
		"SNAPSHOT is needed only if it has not reached every node.",
	.examples = "  # Continue the run that stopped\n"
		    "  kubectl etcd-backup resume\n"
		    "\n"
		    "  # Continue from another machine while the API is down\n"
		    "  kubectl etcd-backup resume 20261121t104107-7f3a --nodes "
		    "cp-1=10.0.0.11,cp-2=10.0.0.12\n",
	.flags = { change_flags, resume_flags, restoring_flags, snapshot_flags, new_base_flags,
		   skip_hash_flags, report_flags, ssh_flags, cluster_flags, s3_flags },
	.run = cmd_resume,
};
