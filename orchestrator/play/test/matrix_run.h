/*
 * matrix_run: plays one run of a playbook on fake nodes, or finds one there and resumes it.
 */
#pragma once

#include "base/mem.h"
#include "fake_node.h"
#include "play/journal.h"
#include "run/earlier_run.h"

#define ROLLBACK_RUN "20261122t080000-0b0b"
#define CLEAN_RUN "20261122t090000-0c0c"
#define NEXT_RUN "20261123t100000-0d0d"

/* The parts of a run in which a fault can be. */
enum {
	SLOT_MARK = 0,                          /* an undo marks the nodes */
	SLOT_STEP = 1,                          /* the first step; the others follow */
	SLOT_UNDO = PLAYBOOK_STEPS_MAX + 1,     /* the undo of the first step; the others follow */
	SLOT_TAKE = 2 * PLAYBOOK_STEPS_MAX + 1, /* another process takes the run over */
	SLOT_COMMIT,                            /* the commit is marked on the nodes */
	SLOT_NONE,
	SLOTS
};
enum { COMMANDS_MAX = 128, SHORT_MS = 2000 };

struct matrix_case {
	size_t slot, node;
	unsigned command;
	enum fault fault;
	size_t refused; /* slot in which one node refuses every command; 0: none */
	size_t refuser; /* that node */
	size_t line;    /* the disk is full at this line of the journal, from 1; 0: it is not */
	bool for_good;  /* and it stays full */
	/*
	 * the run was killed there, and the fault is in the resume; NULL: it is in the run itself
	 */
	const struct matrix_case *stop;
};

struct watch {
	struct fake_world *world;
	const struct matrix_case *wanted; /* NULL: only count */
	size_t slot;
	size_t last; /* slot of the last step before the commit; 0: there is none */
	unsigned base[FAKE_NODES_MAX]; /* commands when the slot began */
	unsigned counts[SLOTS][FAKE_NODES_MAX];
	bool halves[SLOTS][FAKE_NODES_MAX]
		   [COMMANDS_MAX]; /* commands that can be cut off half-way */
	size_t commits;
};

/*
 * Whether it is drill or browse: they serve a snapshot beside the real cluster, and end with an
 * undo.
 */
bool matrix_is_drill(const char *playbook);

/* The playbook, with short timeouts.  down: as it is played on a cluster without a quorum. */
void matrix_book(struct arena *arena, const char *name, struct playbook *book);
void matrix_book_as(struct arena *arena, const char *name, bool down, struct playbook *book);

/*
 * The context of a new run of that playbook: restore, drill, browse, rollback or clean of FAKE_RUN.
 */
void matrix_context(struct fake_world *world, const struct playbook *book);

/* For fake_machine.delegated. */
static inline unsigned matrix_step_bit(const struct step_type *step)
{
	return step->is_delegated ? 1u << (step - step_types) % 32 : 0;
}

struct run_result {
	enum play_outcome outcome;
	bool killed, disk_full;
	bool went_well; /* all was played, also where that is undone at the end: a drill */
	bool not_taken; /* not every node could be taken over: nothing was played */
	struct err err;
};

/*
 * Plays it in this process, or for a fault that kills in a child.  A resume and an undo take the
 * run over first.
 */
struct run_result matrix_run(struct fake_world *world, const struct playbook *book,
			     enum run_kind how, const struct matrix_case *wanted,
			     struct watch *watch);

/*
 * Makes the context from what the nodes know of the run, with the functions of `resume`.  If no
 * node has its record, out->record is NULL.
 */
int matrix_reopen(struct fake_world *world, const struct playbook *book, const char *run,
		  struct arena *arena, struct earlier_run *out, struct err *err);

/* fake_world_tree with the holder's name masked: it differs from run to run.  A new string. */
char *matrix_tree(struct fake_world *world);

/* NULL: the journal has the same outcome; else what is wrong with it. */
const char *matrix_journal(struct fake_world *world, const char *run,
			   const struct run_result *result);
