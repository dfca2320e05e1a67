/*
 * list_runs: the runs that the nodes know, whichever of the nodes can be asked.
 */
#pragma once

#include "plugin/run/find_run.h"

enum { RUNS_MAX = 64, RUNS_WARNINGS_MAX = CLUSTER_MEMBERS_MAX * (RUNS_MAX + 1) };

struct found_run {
	struct earlier_run earlier; /* `record` or `leftovers` is set */
	const char *error;          /* why resume would refuse the run; NULL: no known reason */
	uint64_t old_data_bytes;    /* on the node that keeps the most; 0: none keeps any */
	bool old_data_unusable;     /* on some node, so a rollback would be refused */
	/* Its parts are not listed by themselves. */
	struct tree *unfinished_parts; /* a list of their names */
	bool has_finished_part;
};

/* Strings live in the discovery's arena. */
struct run_list {
	struct found_run list[RUNS_MAX]; /* the newest, newest first */
	size_t count;
	bool older;   /* there are more */
	bool partial; /* not all nodes could be asked */
	const char *warnings[RUNS_WARNINGS_MAX];
	size_t warning_count;
};

/*
 * Asks every node that the discovery reached.  A node that does not answer, and a state.json that
 * is damaged or of another version, are left out with a warning.  -1: CANCELLED, or no node
 * answered.
 */
int list_runs(struct discovery *discovery, struct run_list *out, struct err *err);

/*
 * Finds the cluster and what its nodes know; warns of nodes and runs that cannot be shown.  *out is
 * the discovery's.  -1: as plan_find_cluster(), list_runs().
 */
int list_runs_find(const struct discover_settings *settings, struct discovery *discovery,
		   struct run_list **out, struct err *err);
/* Prints the runs and what each needs, as a table or a document.  -1: FILE (stdout). */
int list_runs_print(const struct print_settings *print, struct arena *arena,
		    const struct run_list *runs, struct err *err);
/* The same, before the user chooses or agrees.  With -o name it leaves stdout to the result. */
int list_runs_offer(const struct print_settings *print, struct arena *arena,
		    const struct run_list *runs, struct err *err);
/* "resume or resume --undo": what `resume` would do with the run. */
const char *list_runs_need(struct arena *arena, const struct found_run *run);
