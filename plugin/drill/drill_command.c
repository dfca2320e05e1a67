/* drill: restores a snapshot into a temporary cluster, tests it, removes it and writes a report. */
#include "plugin/cli/options.h"

static void publish_outcome(const struct options *opts, const struct drill *drill, int status,
			    const struct err *err)
{
	const struct snapshot *snapshot = &drill->plan.snapshot;
	const struct save_outcome outcome = {
		.arena = drill->plan.arena,
		.cluster = opts->store.cluster_name ? opts->store.cluster_name
			   : snapshot->has_metadata ? snapshot->metadata.cluster.name
						    : "kubernetes",
		.ended = now_unix(),
		.snapshot = status ? NULL : snapshot->name,
		.revision = drill->report.revision,
		.drilled = status ? 0 : now_unix(),
		.error = status ? err->text : NULL,
		.is_drill = true,
	};

	save_outcome_report(&outcome, &opts->monitoring);
}

static int cmd_drill(const struct options *opts, struct err *err)
{
	struct drill drill = { .settings = &opts->drill,
			       .discovery.needs = NEED_NOTHING,
			       .report.snapshot = opts->arg_count ? opts->args[0] : "latest" };

	if (!opts->arg_count && !opts->store.from)
		return err_set(
			err, ERR_USAGE,
			"%s takes SNAPSHOT, or --from URL for the latest snapshot in that store",
			opts->command);
	if (drill_nodes_check_flags(&opts->drill, err) || report_file_check(opts->report, err) ||
	    save_cronjob_check(opts->monitoring.cronjob, err))
		return -1;
	plan_begin(&drill.plan);
	int status = drill_snapshot_read(&drill, err);
	if (!status) {
		status = opts->drill.local ? drill_local(&drill, err) : drill_nodes(&drill, err);
		status = drill_output(&drill, status, err);
	}
	publish_outcome(opts, &drill, status, err);
	drill_release(&drill);
	return status;
}

static const struct flag drill_flags[] = {
	{ GROUP_ACTION, "local", 0, FLAG_BOOL, OPTION(drill.local), NULL,
	  "Run the members on the local machine, with --etcd and --etcdutl or those on its PATH; "
	  "needs no node" },
	{ GROUP_ACTION, "members", 0, FLAG_NUMBER, OPTION(drill.members), "N",
	  "With --local: how many members (default: as many as the metadata names, else 1)" },
	{ GROUP_ACTION, "scratch", 0, FLAG_TEXT, OPTION(drill.scratch), "DIR",
	  "With --local: directory for the members' data (default: TMPDIR); /dev/shm keeps it in "
	  "memory" },
	{ GROUP_ACTION, "api", 0, FLAG_CHOICE, OPTION(drill.api), "true|false",
	  "Also start an API server, on the first node (default: true; not with --local)" },
	{ GROUP_ACTION, "max-age", 0, FLAG_DURATION, OPTION(max_age_ms), "15m",
	  "With --at last: fail if the store's last recovery point is older (default: 15m)" },
	{ GROUP_STORE, "cluster", 0, FLAG_TEXT, OPTION(store.cluster_name), "NAME",
	  "The cluster that latest refers to, and its name in metrics (default: the snapshot's)" },
	{ GROUP_OUTPUT, "no-report", 0, FLAG_BOOL, OPTION(drill.no_report), NULL,
	  "Do not write NAME.drill.json beside the snapshot" },
	{ 0 },
};

const struct command drill_command = {
	.name = "drill",
	.usage = "[SNAPSHOT]",
	.args_max = 1,
	.about = "Prove that a snapshot can be restored, in a temporary cluster",
	.details = "Restores the snapshot beside the live data of every control-plane node, as\n"
		   "restore does, and starts it as a separate cluster on other ports.  Checks\n"
		   "its members, leader, alarms and data, reads and writes.  An API server must\n"
		   "read every object and a Secret.  Then everything is removed, even after a\n"
		   "failure or Ctrl-C.  The live cluster is not touched.\n"
		   "\n"
		   "Without SNAPSHOT it takes the latest in the store of --from.  The result is\n"
		   "kept beside the snapshot as NAME.drill.json: list shows the snapshot as\n"
		   "drilled, and status --max-drill-age looks for it.\n"
		   "\n"
		   "With --at it proves the store alone: the nodes' WAL fills no gap.",
	.examples = "  # Can last night's snapshot be restored?\n"
		    "  kubectl etcd-backup drill --from s3://backups/prod\n"
		    "\n"
		    "  # Test a specific snapshot\n"
		    "  kubectl etcd-backup drill prod-20261121T104107Z --from s3://backups/prod\n"
		    "\n"
		    "  # On the local machine, in memory\n"
		    "  kubectl etcd-backup drill prod.db --local --scratch /dev/shm\n",
	.flags = { drill_flags, pitr_flags, snapshot_flags, skip_hash_flags, trial_flags,
		   ignore_flags, output_flags, report_flags, monitoring_flags, ssh_flags,
		   cluster_flags, s3_flags },
	.ignorable = { "origin", "signature" },
	.run = cmd_drill,
};
