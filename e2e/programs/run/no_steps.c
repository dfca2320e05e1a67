/*
 * no_steps: a restore without its steps, which need a kubelet.  It takes the plugin's command line,
 * with the run's name for the snapshot.  With $ALARM, what follows the steps fails with that text.
 * For e2e/run-end.bats.
 */
#include "node/ssh/ssh.h"
#include "plugin/cli/options.h"

#include <stdio.h>
#include <stdlib.h>

static int finish(struct operation_ctx *c, struct err *err)
{
	(void)c;
	if (!getenv("ALARM"))
		return 0;
	err_set(err, ERR_ALARM, "%s", getenv("ALARM"));
	return err_status(ERR_ALARM);
}

int main(int argc, char *argv[])
{
	static const struct operation operation = { .finish = finish };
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
	    !run_playbook_read(&plan, "restore", &c.book, &err) &&
	    !plan_members(&plan, &view, &err)) {
		snprintf(plan.ctx.run, sizeof(plan.ctx.run), "%s", opts.args[0]);
		plan.operation = &operation;
		plan.ctx.playbook_text = "name: restore\nsteps:\n- do: check-build\n  on: etcd\n";
		c.book.count = c.book.commit = 0;
		status = operation_run(&operation, &c, &err);
	}
	if (status)
		print_error(&err);
	return status;
}
