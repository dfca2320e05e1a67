/* parts: what the commands share that play other playbooks as parts of a run; see run_is_part(). */
#pragma once

#include "plugin/run/list_runs.h"

/*
 * The hosts on which the run may have parts, as a list for --nodes in the arena; NULL: it has no
 * parts.  An address in `given`, a list of the same form or NULL, replaces the recorded one.
 */
const char *parts_hosts(const struct play_ctx *whole, const char *given, struct arena *arena);

/*
 * Looks at the hosts anew, and sets *out to what they have of the run `whole` and of its
 * parts.  That belongs to `view`.  -1: as list_runs_find(); UNSAFE, if no host has the run.
 */
int parts_find(const struct discover_settings *hosts, const char *whole, struct discovery *view,
	       const struct found_run **out, struct err *err);

/*
 * Whether a part that has failed with this exit status (or -1) and error was cut off, so that the
 * whole waits for a resume.  Otherwise the cause will last, and the whole gives its locks back:
 * they would stand in the way of the repair that is needed now.
 */
bool parts_was_cut_off(int status, enum err_code code);
