/*
 * finish: plays only the end of a repair, whose steps need a kubelet.  It takes the plugin's
 * command line: `finish repair node cp-1 --nodes ...`.  For e2e/repair-archive.bats.
 */
#include "node/ssh/ssh.h"
#include "plugin/cli/options.h"

int main(int argc, char *argv[])
{
	scoped(discovery) struct discovery view = { .needs = NEED_ALL_HOSTS };
	scoped(plan) struct plan plan = { .arena = NULL };
	struct err err = ERR_INIT;
	struct options opts;
	struct operation_ctx c = { &opts, &view, .plan = &plan };
	int status = 1;

	log_to(print_log, 0);
	http_init();
	ssh_init();
	plan_begin(&plan);
	run_name_new(&plan.ctx);
	if (!options_parse(argc, argv, &opts, &err) &&
	    !discover(&opts.discover, NULL, &view, &err) &&
	    !run_playbook_read(&plan, "repair-node", &c.book, &err) &&
	    !plan_members(&plan, &view, &err))
		status = operation_finish(&c, 0, &err);
	if (status)
		print_error(&err);
	return status;
}
