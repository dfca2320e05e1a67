/* status: shows the members' health and the age of the newest snapshot. */
#include "plugin/cli/options.h"
#include "plugin/status/status_print.h"

static int raise_alarms(const struct options *opts, const struct status *s, struct err *err)
{
	const struct finding *first = s->diagnosis.count ? &s->diagnosis.findings[0] : NULL;

	if (!output_is_document(opts->print.output) && opts->print.output != OUTPUT_NAME &&
	    terminal_width(stdout) && terminal_width(stderr))
		err_set(err, ERR_ALARM, "%zu alarm%s, shown above", s->alarm_count,
			s->alarm_count == 1 ? "" : "s");
	else if (s->alarm_count == 1)
		err_set(err, ERR_ALARM, "%s", s->alarms[0]);
	else
		err_set(err, ERR_ALARM, "%.400s; and %zu more", s->alarms[0], s->alarm_count - 1);
	if (first && first->command)
		return err_hint(err, "%s",
				options_hand_on_text(opts, (const char *const[]){ "recover", NULL },
						     s->arena));
	return first ? finding_hint(first, err) : -1;
}

static int cmd_status(const struct options *opts, struct err *err)
{
	const struct status_settings settings = { &opts->discover, &opts->store,
						  .needs_store = true, .spares_cluster = true };
	scoped(status_look) struct status_look look = {
		.status = { .allow_no_files = opts->save.with_pki == CHOICE_FALSE,
			    .max_age_ms = opts->max_age_ms,
			    .max_drill_age_ms = opts->max_drill_age_ms }
	};
	struct status *s = &look.status;

	if ((opts->max_age_ms || opts->max_drill_age_ms) && !opts->store.from)
		return err_set(err, ERR_USAGE, "%s needs --from URL",
			       opts->max_age_ms ? "--max-age" : "--max-drill-age");
	if (status_look(&settings, &look, err))
		return -1;
	discover_log_warnings(&look.found);
	for (struct finding *f = s->diagnosis.findings;
	     f < s->diagnosis.findings + s->diagnosis.count; f++)
		f->command = options_hand_on_text(opts, f->remedy, s->arena);
	if (status_print(s, &opts->print, err))
		return -1;
	return s->alarm_count ? raise_alarms(opts, s, err) : 0;
}

static const struct flag status_flags[] = {
	{ GROUP_STORE, "from", 0, FLAG_TEXT, OPTION(store.from), "URL",
	  "The store: a directory, s3://bucket/prefix, azure://container/prefix or "
	  "sftp://user@host/dir" },
	{ GROUP_ACTION, "max-age", 0, FLAG_DURATION, OPTION(max_age_ms), "6h",
	  "Exit with 3 when this cluster's newest snapshot in --from is older, or there is none" },
	{ GROUP_ACTION, "max-drill-age", 0, FLAG_DURATION, OPTION(max_drill_age_ms), "7d",
	  "Exit with 3 when none of this cluster's snapshots in --from passed a drill in that "
	  "time" },
	{ GROUP_ACTION, "with-pki", 0, FLAG_CHOICE, OPTION(save.with_pki), "true|false",
	  "Exit with 3 when --from lacks the control plane's keys, which a rebuild needs (default: "
	  "true)" },
	{ 0 },
};

const struct command status_command = {
	.name = "status",
	.about = "Show the members' health and the newest snapshot",
	.details =
		"Shows each member's role, revision, size and alarms, how far it is behind the\n"
		"leader, and when its certificates expire.  With --from it also shows this\n"
		"cluster's newest snapshot, the span of time that --at can restore, and whether\n"
		"the store could rebuild the cluster.\n"
		"It asks the API servers, too, and makes the checks of a restore.  When\n"
		"something is wrong it names the remedy, as recover does, and exits with 3.",
	.examples = "  # Are the members healthy?\n"
		    "  kubectl etcd-backup status --ssh-user root\n"
		    "\n"
		    "  # For a monitor: fails when the newest snapshot is older than 6 hours\n"
		    "  kubectl etcd-backup status --from s3://backups/prod --max-age 6h -q\n",
	.flags = { status_flags, output_flags, ssh_flags, cluster_flags, s3_flags },
	.run = cmd_status,
};
