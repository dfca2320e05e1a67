/*
 * matrix_case: plays one case of a matrix, compares the nodes, and resumes a run that stopped.
 */
#pragma once

#include "matrix.h"
#include "matrix_run.h"

/* What all cases of a matrix share. */
struct stage {
	const struct matrix *matrix;
	struct fake_world world;
	struct arena *arena;
	struct playbook book;
	struct playbook other_book;       /* with `when: down` decided the other way */
	struct fake_saved first, stopped; /* before the run; where it stopped */
	char *before, *after;             /* the nodes before, and after a run without a fault */
	const char *old_data, *new_data;  /* what etcd serves before and after */
	struct matrix_case *cases;
	size_t count;
	const struct matrix_case *now;
	size_t number;  /* of the case that is played now */
	bool as_before; /* the nodes are: nothing to load */
};

/* Counts cases of all processes, in shared memory. */
enum { WORKERS_MAX = 4 };
struct tally {
	size_t failed, done[WORKERS_MAX];
	size_t stopped; /* runs that stopped half-way */
	size_t again;   /* of these killed once more */
	size_t without; /* of these resumed without the snapshot */
};

bool matrix_case_play(struct stage *stage, struct tally *tally);

/*
 * Plays a run that is killed at `stop`; then another process takes it over and resumes it, or
 * undoes it when the case has an odd number.  then: the fault in that; NULL: none.  False: the run
 * was not killed, or cannot be found again.
 */
bool matrix_take_over(struct stage *stage, const struct matrix_case *stop,
		      const struct matrix_case *earlier, struct run_result *result,
		      struct watch *watch);

/* How a run without a fault ends: a drill is undone. */
enum play_outcome matrix_good_end(const struct stage *stage);

/* Removes the journals of earlier cases. */
void matrix_forget_journals(const struct stage *stage);
