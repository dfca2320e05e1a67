#include "plugin/cli/options.h"
#include "plugin/cli/prompt.h"

bool options_is_dry_run(const struct options *opts)
{
	return opts->dry_run && strcmp(opts->dry_run, "none") != 0;
}

struct options *options_link(struct options *o)
{
	o->prune.print = o->run.print = o->drill.print = &o->print;
	o->discover.kube = o->monitoring.kube = &o->kube;
	o->store.ssh = o->discover.ssh = &o->ssh;
	o->discover.store = o->snapshot.store = o->save.store = o->monitoring.store = &o->store;
	o->discover.without = o->plan.without = &o->without;
	o->discover.known = &o->profile.known;
	o->plan.discover = &o->discover;
	o->save.keys = o->snapshot.keys = &o->keys;
	o->plan.snapshot = o->pitr.snapshot = &o->snapshot;
	o->plan.pitr = &o->pitr;
	o->run.plan = o->drill.plan = &o->plan;
	o->rebuild.plan = &o->plan;
	o->browse.drill = &o->drill;

	o->save.timeout_ms = o->timeout_ms;
	o->discover.timeout_ms = o->run.timeout_ms = o->drill.timeout_ms = o->timeout_ms;
	o->run.report = o->drill.report = o->report;
	o->discover.file = o->save.file = o->args[0];
	o->save.quiet = o->snapshot.quiet = o->print.quiet;
	o->pitr.at = o->at;
	o->pitr.max_age_ms = o->max_age_ms;
	o->pitr.timeout_ms = o->timeout_ms;
	o->pitr.discover = o->drill.local && !o->discover.nodes ? NULL : &o->discover;
	o->pitr.scratch = o->drill.scratch;
	o->pitr.etcdutl = o->plan.etcdutl;
	if (o->at)
		o->store.retry_ms = o->timeout_ms && o->timeout_ms < PITR_RETRY_MS ? o->timeout_ms
										   : PITR_RETRY_MS;
	o->store.shares_memory = o->save.all_members;
	o->prune.dry_run = options_is_dry_run(o);

	o->store.title = o->command;
	o->without.offered = options_takes(o, "without");
	o->without.names_unstarted = text_same(o->command, "resume");
	o->discover.warns_of_restore = text_same(o->command, "restore");
	o->profile.is_written = text_same(o->command, "init");
	o->profile.only_encrypts = text_same(o->command, "save") && !o->at;
	o->profile.runs_elsewhere = text_same(o->command, "schedule");
	o->ssh.confirm = prompt_possible() && !o->run.yes ? prompt_host_key : NULL;
	o->ssh.hosts_are_new = text_same(o->command, "rebuild");
	if (o->ssh.hosts_are_new) /* blank hosts have no WAL */
		o->pitr.discover = NULL;
	o->plan.refuses_corrupt = command_can_ignore(command_find(o->command), "alarms");
	o->pitr.store_only = text_same(o->command, "drill") || text_same(o->command, "init");
	o->pitr.prefers_present = text_among(o->command ? o->command : "-", " undelete revert ");
	return o;
}
