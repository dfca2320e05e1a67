#include "plugin/run/run_restore.h"

#include "plugin/cli/progress.h"
#include "plugin/restore/new_base.h"
#include "plugin/restore/preflight.h"

int run_restore_open(const struct run_settings *settings, const char *name, struct plan *plan,
		     struct discovery *discovery, struct playbook *book, struct err *err)
{
	const struct progress progress = { .quiet = settings->print->quiet };

	if (name)
		progress_line(&progress, "reading %s", name);
	if (plan_open(settings->plan, name, plan, discovery, err) || plan_read_keys(plan, err) ||
	    run_playbook_read(plan, "restore", book, err))
		return -1;
	progress_line(&progress, "checking every node");
	return 0;
}

int run_restore(const struct run_settings *settings, const struct save_settings *save,
		const char *name, struct err *err)
{
	scoped(discovery) struct discovery discovery = { .needs = NEED_NOTHING };
	scoped(plan) struct plan plan = { .arena = NULL };
	const struct plan_settings *given = settings->plan;
	struct preflight checks;
	struct playbook book;

	/* Prove the snapshot, find the cluster, and make every check on every node. */
	if (run_playbook_may_ask(settings, err) ||
	    run_restore_open(settings, name, &plan, &discovery, &book, err) ||
	    preflight_restore(given, &plan, &discovery, &book, &checks, err))
		return -1;

	/* Show what will be replaced, ask, and replace it. */
	discover_log_warnings(&discovery);
	plan_look_further(given, &plan, &discovery);
	plan_show(&plan, &discovery, settings->print->output == OUTPUT_WIDE);
	const int status = run_playbook_begin(settings, &plan, &discovery, &book, err);
	discovery_release(&discovery); /* Ctrl-C ends us again */
	/* the store may be another cluster's, and this would become its latest snapshot */
	if (!status && !given->force_other_cluster && !given->snapshot->force_signer)
		save_new_base(save, given->discover, &plan.snapshot);
	return status;
}
