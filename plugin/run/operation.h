/*
 * operation: the one way in which a command changes a cluster.  The command says how to plan,
 * check, show and apply its change.  operation_run() alone knows --dry-run, --yes and -o, asks the
 * question, locks the nodes, and makes sure that the plan still holds.
 */
#pragma once

#include "plugin/run/run_playbook.h"

enum operation_stage { STAGE_PLANNING, STAGE_ASKING, STAGE_LOCKING, STAGE_APPLYING };

/* One use of an operation.  The command sets the first fields, and owns what they point to. */
struct operation_ctx {
	const struct options *opts;
	struct discovery *view; /* the hosts to lock */
	struct plan *plan;      /* NULL: the operation has `apply` and no playbook */
	void *own;              /* for the operation's functions */

	/* Set by the operation's `plan` or `check`. */
	struct playbook book;
	struct preflight checks;
	bool is_needless; /* there is nothing to change */
	bool needs_no_question;

	/* Set by operation_run(). */
	enum operation_stage stage;
	char run[RUN_ID_SIZE]; /* the name on the locks during `apply` */
};

/* Each function may be NULL.  Those with `err` return -1 if they fail. */
struct operation {
	/* Neither changes a node.  A client dry run omits `check`.  Both may add to c->checks. */
	int (*plan)(struct operation_ctx *c, struct err *err);
	int (*check)(struct operation_ctx *c, struct err *err);
	/* The plan for people, on stderr; and for programs, in an arena of the change. */
	void (*show)(struct operation_ctx *c);
	struct tree *(*document)(struct operation_ctx *c);

	/* Without a playbook: makes the change.  It may also return an exit status. */
	int (*apply)(struct operation_ctx *c, struct err *err);
	bool locks_itself; /* `apply` begins runs of its own, so it is called without the locks */
	bool is_routine;   /* without a terminal it needs no --yes */

	/*
	 * The rest is for playbooks, and is also called for a run that is resumed.  So it may rely
	 * only on plan->ctx and plan->own.  `reopen` prepares such a run, before its members are
	 * planned.
	 */
	int (*reopen)(struct plan *plan, struct discovery *view, struct earlier_run *earlier,
		      struct err *err);
	/* Does a step that `is_delegated`, see play.h.  -1: the run stays unfinished. */
	int (*delegate)(struct operation_ctx *c, const struct step_type *step, struct err *err);
	/* The line of the result, in the plan's arena; NULL: as in a restore. */
	const char *(*result)(const struct plan *plan);
	/* Follows that line, if etcd has a quorum.  What fails here is a warning. */
	void (*end)(const struct plan_settings *settings, struct plan *plan,
		    const struct discovery *view);
	/* Comes next, if all has gone well. */
	int (*finish)(struct operation_ctx *c, struct err *err);
	/* If the run gives its locks back for another repair, a resume takes it up again. */
	bool must_finish;
	/*
	 * Comes after that, and changes nothing, so the user may end it.  Returns the exit status.
	 */
	int (*wait)(const struct plan *plan, const struct discovery *view, struct err *err);
};

/* The parts of a restore that a rollback shares. */
struct tree *restore_describe(struct operation_ctx *c);
int restore_finish(struct operation_ctx *c, struct err *err);

/* The operation of a playbook; that of a restore for a name that is not known. */
const struct operation *operation_find(const char *playbook);

/*
 * Plans, checks, shows, asks and locks.  Then it applies the change, unless what the plan relies on
 * no longer holds (cluster/premises.h).  Returns the exit status, or -1 if that follows from err.
 */
int operation_run(const struct operation *operation, struct operation_ctx *c, struct err *err);

/* Enters operation_run() at its question, with a run that find_run_context() has loaded. */
int operation_resume(struct operation_ctx *c, const struct earlier_run *earlier, enum run_kind how,
		     struct err *err);

/* Enters it at its end, with a run whose last step is done, and which has that exit status. */
int operation_finish(struct operation_ctx *c, int status, struct err *err);

/*
 * The last step of a repair: archive_await() for the store at `url` (NULL: none is known) and the
 * cluster on `nodes`, which is a list as for --nodes.  Returns the exit status: 0, or 3 with *err.
 */
int operation_await_archive(const struct options *opts, const char *url, const char *nodes,
			    struct err *err);

/*
 * The first step of operation_run(), for a command that has slow work before it.  -1: there is
 * neither --yes nor a terminal (UNSAFE), -o does not fit (USAGE), or --report cannot be written.
 */
int operation_check_flags(const struct operation *operation, const struct options *opts,
			  struct err *err);

/* What a part would be if it were typed.  `argument` and `at` may be NULL. */
struct part_command {
	const char *name, *argument, *at;
};

/* Sets *out to the options of a part of `whole`.  It borrows from all, and must not move. */
void operation_part_options(const struct operation_ctx *c, const struct play_ctx *whole,
			    struct part_command command, struct options *out);

/* Asks the user to type the cluster's name, unless --yes is given.  -1: not confirmed. */
int operation_ask(const struct operation_ctx *c, struct err *err);

/* When the run is done, the profile in use is to have these nodes.  NULL: it stays as it is. */
void operation_plan_profile(struct operation_ctx *c, const struct tree *nodes);
