/*
 * matrix: plays a playbook once for every step x node x fault x command of the step.  Afterwards
 * the nodes must be, byte for byte, as before, or as a run without a fault leaves them.  A run that
 * stopped half-way is found again from the files on the nodes.  It must then succeed, both as
 * resume and as undo, also when it is killed once more.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct matrix {
	const char *playbook;
	size_t nodes;
	unsigned layout; /* see enum fake_layout */
	bool wal_dir;    /* a WAL directory of its own */
	bool undo; /* the last step before the commit is refused, and the faults are in the undo */
	bool survivor;     /* its one node is what is left of three */
	bool alarm;        /* the snapshot has a NOSPACE alarm */
	bool down;         /* the run finds the cluster without a quorum */
	bool joins;        /* its one node joins two peers that serve */
	bool brings_files; /* see fake_repair_make() */
	bool brings_data;  /* see fake_repair_bring_data() */
	bool is_part;      /* it borrows the locks of its whole */
	bool journal;      /* the fault is a full disk under the journal */
	/* the run was killed, and the faults are where another process takes it over */
	bool taken;
	/* 1: every command; n: every nth, but at least one for each step, node and fault */
	size_t stride;
	size_t again; /* the resume of every nth stopped run is killed, too; 0: of none */
};

/*
 * Whether matrices with so many nodes are wanted: MATRIX_NODES=few in the environment leaves out
 * those of more than two.  What sanitizers find hardly depends on the number of nodes, so the slow
 * matrices of many nodes are played without them.
 */
bool matrix_is_wanted(size_t nodes);

/*
 * Plays all cases, in one process for each processor, and prints which failed.  Returns how many
 * failed, and adds to *cases how many there were.  A matrix without any case counts as a failure.
 */
size_t matrix_play(const struct matrix *matrix, size_t *cases);

/*
 * Plays all wanted matrices of a playbook, with these strides.  Playbooks share most steps, so
 * `make test` may thin out what repeats restore's matrices.  With LONG in the environment, `one` is
 * always 1, `few` is at most 3, and five nodes are played.
 */
struct matrix_strides {
	size_t one;   /* 0: as 1 */
	size_t three; /* 0: none */
	size_t few;   /* of a WAL directory, and of undos, where the nodes are few */
	size_t undo;  /* of undos with 3 nodes */
};
size_t matrix_play_all(const char *playbook, const struct matrix_strides *strides);
