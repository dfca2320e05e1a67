/*
 * resume: finishes a run that stopped half-way, or undoes it.
 */
#include "cluster/member_state.h"
#include "play/journal.h"
#include "plugin/restore/new_base.h"
#include "plugin/run/choose_run.h"
#include "plugin/run/find_run.h"
#include "plugin/run/run_restore.h"
#include "steps/rebuild.h"
#include "steps/step.h"

#include <string.h>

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
	return err_hint(err,
			"nothing was changed; name the snapshot again: resume %s SNAPSHOT; or go "
			"back: resume %s --undo",
			ctx->run, ctx->run);
}

/* Opens the snapshot if a node may lack it.  The argument names it, or else the journal. */
static int find_snapshot(const struct options *opts, struct plan *plan, struct fleet *fleet,
			 const struct earlier_run *earlier, struct err *err)
{
	const char *named = opts->arg_count > 1 ? opts->args[1] : NULL;
	const char *journalled = tree_string(earlier->journal.header, "snapshot");
	struct err ignored = ERR_INIT;

	if (!earlier->record->snapshot_sha256 || earlier->phase > PHASE_API_STOPPED)
		return 0;
	/* as a rule they have it by then, but a cluster that is down stops its API servers first */
	if (earlier->phase == PHASE_API_STOPPED &&
	    !check_snapshot_on_nodes(&plan->ctx, fleet, &ignored))
		return 0;
	ignored = ERR_INIT;
	if (!named && !journalled)
		return check_snapshot_on_nodes(&plan->ctx, fleet, err);
	if (snapshot_open(&opts->snapshot, named ? named : journalled, &plan->snapshot,
			  named ? err : &ignored)) {
		snapshot_release(&plan->snapshot);
		plan->snapshot = (struct snapshot){ .file.fd = -1 };
		return named ? -1 : check_snapshot_on_nodes(&plan->ctx, fleet, err);
	}
	if (strcmp(plan->snapshot.file.sha256, earlier->record->snapshot_sha256) == 0)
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
static void show_what_is_lost(struct plan *plan, const struct discovery *discovery,
			      const struct earlier_run *earlier)
{
	const struct play_ctx *ctx = &plan->ctx;
	bool served_on = discover_newest_revision(discovery) != 0;

	for (size_t i = 0; i < discovery->cluster.count; i++)
		served_on |= earlier->states[i].phase < PHASE_ETCD_STOPPED;
	if (!served_on || earlier->phase >= PHASE_SWAPPED || earlier->committed ||
	    plan->type.spares_cluster || plan->type.on_blank_hosts) {
		print_notice("The run continues from there.");
		const bool loses = !plan->type.spares_cluster &&
				   (!ctx->catch_up_after.index || earlier->phase >= PHASE_SWAPPED);
		for (size_t i = 0; loses && i < discovery->cluster.count; i++)
			if (member_runs(&discovery->hosts[i]) &&
			    earlier->states[i].phase < PHASE_SWAPPED)
				print_warning(
					"%s still serves the old data, at revision %llu: all that "
					"was written to it since the run stopped will be lost, too",
					discovery->hosts[i].node.name,
					(unsigned long long)discovery->hosts[i].status.revision);
		return;
	}
	print_notice("The run has replaced nothing yet.  Going on replaces all data of cluster "
		     "\"%s\", %s what was written since the run stopped.",
		     discovery->cluster.name, ctx->catch_up_after.index ? "but keeps" : "also");
	if (ctx->target_run) {
		print_plan_line("old data", "from before run %s; all changes since will be undone",
				ctx->target_run);
	} else {
		plan_measure_again(plan, discovery);
		print_plan_line("snapshot", "revision %llu",
				(unsigned long long)ctx->snapshot_revision);
		plan_show_loss(plan, discovery);
	}
	plan_show_downtime(ctx);
	print_plan_line("instead", "to keep the data as it is: %s --undo",
			plan_resume_command(plan));
}

static int undo_run(const struct options *opts, struct plan *plan,
		    const struct discovery *discovery, struct earlier_run *earlier,
		    const struct playbook *book, struct err *err)
{
	if (plan->type.never_undone) {
		err_set(err, ERR_UNSAFE, "run %s removes old data: that cannot be undone",
			earlier->run);
		err_hint(err, "kubectl etcd-backup resume %s finishes it", earlier->run);
		return -1;
	}
	if (earlier->committed) {
		err_set(err, ERR_UNSAFE, "run %s is past its point of no return: %s", earlier->run,
			find_run_why_committed(discovery, earlier));
		if (plan->type.on_blank_hosts || plan->type.spares_cluster)
			return err_hint(err, "finish it: kubectl etcd-backup resume %s",
					earlier->run);
		err_hint(err, "to go back to the old data: kubectl etcd-backup rollback %s",
			 earlier->run);
		return -1;
	}
	print_notice("This undoes the run: every node returns to its state from before.");
	run_playbook_say_quorum(plan, discovery);
	if (find_run_confirm(&opts->run, discovery, earlier, err))
		return -1;
	return run_playbook(&opts->run, plan, discovery, book, RUN_UNDO, err);
}

/*
 * A point in time was only in the memory of the process that is gone, and no two replays give the same
 * bytes.  Nothing is replaced yet, so the run makes way for a new one.
 */
static int restore_again(const struct options *opts, const struct tree *recovery, bool with_files,
			 struct err *err)
{
	struct store_options store = opts->store;
	struct snapshot_settings snapshot = opts->snapshot;
	struct pitr_settings pitr = opts->pitr;
	struct plan_settings plan = opts->plan;
	struct run_settings run = opts->run;
	struct save_settings save = opts->save;

	/* The store and the recovery target are those of the journal. */
	store.from = tree_string(recovery, "from");
	store.by_default = true;
	save.store = snapshot.store = &store;
	plan.snapshot = pitr.snapshot = &snapshot;
	pitr.at = tree_string(recovery, "at");
	plan.pitr = &pitr;
	plan.refuses_corrupt = true;
	plan.with_files = with_files;
	run.plan = &plan;
	return run_restore(&run, &save, tree_string(recovery, "snapshot"), err);
}

static int remove_lock_on_node(struct node *node, void *arg, struct err *err)
{
	const struct play_ctx *ctx = arg;

	return unlock_unstarted_run(node, ctx, deadline_in(LOOK_MS), err);
}

/* A run whose process died while it took the locks: it has changed nothing else. */
static int remove_leftovers(const struct options *opts, struct plan *plan,
			    const struct discovery *discovery, const struct earlier_run *earlier,
			    struct err *err)
{
	*err = ERR_INIT;
	memcpy(plan->ctx.run, earlier->run, strlen(earlier->run) + 1);
	plan->ctx.undoing = true;
	if (journal_use(NULL, earlier->run) == JOURNAL_HELD) {
		err_set(err, ERR_UNSAFE,
			"run %s is just starting, in another process on the local machine",
			earlier->run);
		return -1;
	}
	if (run_is_undelete(earlier->run))
		print_notice("Run %s may have put back some of its objects: the same undelete "
			     "command finishes that.  This only removes its lock on %s.",
			     earlier->run, earlier->leftovers);
	else
		print_notice(
			"Run %s stopped before it changed anything.  This removes its lock and its "
			"directory on %s.",
			earlier->run, earlier->leftovers);
	if (plan_members(plan, discovery, err) ||
	    run_playbook_ask(&opts->run, discovery->cluster.name, err))
		return -1;
	if (fleet_run(discovery->fleet, remove_lock_on_node, &plan->ctx, NULL, err))
		return -1;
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
	return step_drop_files(node, arg, deadline_in(LOOK_MS), err) ||
			       step_unlock_blank(node, arg, deadline_in(LOOK_MS), err)
		       ? -1
		       : 0;
}

/*
 * A rebuild whose process died while it took its locks, or gave them back: some hosts are blank, so
 * there is no cluster to find.  For any other run, the error about them stands.
 */
static int unlock_beside_blank(const struct options *opts, const char *run, struct plan *plan,
			       const struct discovery *discovery, struct err *err)
{
	struct only_locks found = { .ctx = &plan->ctx };
	struct err other = ERR_INIT;

	memcpy(plan->ctx.run, run, strlen(run) + 1);
	plan->ctx.nodes = plan->nodes;
	plan->ctx.undoing = true;
	if (journal_use(NULL, run) == JOURNAL_HELD ||
	    fleet_run(discovery->fleet, find_only_lock, &found, NULL, &other) || !found.any)
		return -1;
	*err = ERR_INIT;
	print_notice("Run %s has not set up any host.  This removes its locks.", run);
	if (run_playbook_ask(&opts->run, discovery->cluster.name, err) ||
	    fleet_run(discovery->fleet, find_only_lock, &found, NULL, err) ||
	    fleet_run(discovery->fleet, make_blank, &plan->ctx, found.begun, err))
		return -1;
	print_notice("The hosts are blank again: run the same command once more.");
	return 0;
}

static int resume_run(const struct options *opts, const char *run, struct err *err)
{
	scoped(discovery) struct discovery discovery = { .arena = NULL };
	scoped(plan) struct plan plan = { .arena = NULL };
	struct earlier_run earlier;
	struct playbook book;

	if (run_playbook_may_ask(&opts->run, err))
		return -1;
	plan_begin(&plan);

	/* Find the run on the nodes, and plan it as it was begun. */
	if (find_run(&opts->plan, run, &plan, &discovery, &earlier, err))
		return earlier.leftovers ? remove_leftovers(opts, &plan, &discovery, &earlier, err)
		       : err->cause == CAUSE_BLANK
			       ? unlock_beside_blank(opts, run, &plan, &discovery, err)
			       : -1;
	if (find_run_next(&earlier) == NEXT_NOTHING && !opts->run.undo) {
		find_run_show(&discovery, &earlier);
		print_notice("This run has finished: nothing is left to do.");
		return 0;
	}
	if (find_run_context(&opts->run, &plan, &discovery, &earlier, &book, err))
		return -1;
	find_run_show(&discovery, &earlier);

	const enum find_run_next next = find_run_next(&earlier);
	if (opts->run.undo || next == NEXT_UNDO)
		return undo_run(opts, &plan, &discovery, &earlier, &book, err);

	if (find_snapshot(opts, &plan, discovery.fleet, &earlier, err)) {
		const struct tree *recovery = tree_get(earlier.journal.header, "recoveryPoint");
		if (!recovery || err->code != ERR_UNSAFE || opts->arg_count > 1)
			return -1;
		*err = ERR_INIT;
		print_notice("The recovery point had not reached every node: the run is undone%s.",
			     plan.type.on_blank_hosts ? "" : ", and begun again");
		const int undone = undo_run(opts, &plan, &discovery, &earlier, &book, err);
		discovery_release(&discovery); /* it has caught the signals */
		if (!undone && plan.type.on_blank_hosts) {
			err_set(err, ERR_ALARM, "the hosts are blank again, and not rebuilt");
			return err_hint(err, "run the same recover or rebuild command once more");
		}
		return undone ? undone : restore_again(opts, recovery, plan.ctx.new_files, err);
	}
	show_what_is_lost(&plan, &discovery, &earlier);
	run_playbook_say_quorum(&plan, &discovery);
	if (find_run_confirm(&opts->run, &discovery, &earlier, err))
		return -1;
	const int status = run_playbook(&opts->run, &plan, &discovery, &book,
					earlier.committed ? RUN_FINISH : RUN_RESUME, err);
	/* a rebuild may be a rehearsal, which must not become the latest snapshot */
	const bool restored = !status && plan.ctx.snapshot_sha256 && !plan.ctx.quorum_lost &&
			      !plan.type.on_blank_hosts;
	discovery_release(&discovery); /* Ctrl-C ends us again */
	if (restored)
		save_new_base(&opts->save, &opts->discover, &plan.snapshot);
	return status;
}

/* -o name names the run in every case: finished now, finished before, or undone. */
static int resume_and_name(const struct options *opts, const char *run, struct err *err)
{
	const int status = resume_run(opts, run, err);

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
		"Without RUN it takes the only unfinished run, or asks which.  With -o, or\n"
		"without a terminal, it then only lists the runs, unless you add --yes.\n"
		"-o wide, json and yaml list the finished runs, too.\n"
		"SNAPSHOT is needed only if it has not reached every node.",
	.examples = "  # Continue the run that stopped\n"
		    "  kubectl etcd-backup resume\n"
		    "\n"
		    "  # List all runs, and change nothing\n"
		    "  kubectl etcd-backup resume -o wide\n"
		    "\n"
		    "  # Continue from another machine while the API is down\n"
		    "  kubectl etcd-backup resume 20261121t104107-7f3a --nodes "
		    "cp-1=10.0.0.11,cp-2=10.0.0.12\n",
	.flags = { change_flags, resume_flags, restoring_flags, snapshot_flags, new_base_flags,
		   skip_hash_flags, output_flags, report_flags, ssh_flags, cluster_flags,
		   s3_flags },
	.run = cmd_resume,
};
