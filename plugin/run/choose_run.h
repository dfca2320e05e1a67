/*
 * choose_run: which run is meant when the user names none.
 */
#pragma once

#include "plugin/cli/options.h"
#include "plugin/run/list_runs.h"

typedef int run_command(const struct options *opts, const char *run, struct err *err);

/* Whether a command can do something with that run. */
typedef bool run_fits(const struct earlier_run *run);
run_fits run_is_unfinished; /* resume */
run_fits run_keeps_data;    /* rollback */
run_fits run_has_ended;     /* clean */

/* The runs that fit and are older than the limit (0: any age).  *out points into *all. */
void choose_fitting_runs(const struct run_list *all, run_fits *fits, uint64_t older_than_ms,
			 struct run_list *out);

/*
 * Calls the command with the named run, or with the only run that fits.  If several fit, it asks
 * the user, or lists them when there is no terminal.  `what` completes the error
 * "there is no ...".  Returns the command's result.
 */
int with_run(const struct options *opts, run_fits *fits, const char *what, run_command *command,
	     struct err *err);

/* operation_run() with an empty plan, and as `own` a struct earlier_run that has only that name. */
int operate_on_run(const struct operation *operation, const struct options *opts, const char *run,
		   struct err *err);
