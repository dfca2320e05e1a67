/*
 * playbook: reads a playbook from YAML and checks it.  The keys of a step are do, undo, on, order,
 * ahead, when and timeout; `commit` stands once between two steps.  There is nothing else.
 */
#pragma once

#include "base/err.h"
#include "base/mem.h"
#include "steps/step.h"

#include <stddef.h>

enum { PLAYBOOK_MAX = 64 * 1024, PLAYBOOK_STEPS_MAX = 64 };

struct playbook_step {
	const struct step_type *type;
	const struct step_type *undo; /* NULL: nothing to undo, or after the commit */
	enum role role;  /* `on: etcd`, `on: apiserver`; ROLE_ANY: `on: all`, the default */
	bool first_only; /* `on: first etcd`: only the first host that has the role */
	bool one_by_one; /* `order: one-by-one` */
	/*
	 * The first node goes ahead: the others follow when this step succeeds there, or after some
	 * seconds.  NULL: all at once.
	 */
	const struct step_type *ahead;
	uint64_t timeout_ms;
};

/* Whether the step runs on the host of that index. */
bool step_runs_on(const struct playbook_step *step, const struct play_ctx *ctx, size_t host);

struct playbook {
	const char *name;
	struct playbook_step steps[PLAYBOOK_STEPS_MAX];
	size_t count;
	size_t commit; /* steps before this index are undone on failure; without a commit: count */
	const char *commit_text;
	char sha256[65]; /* of the text */
};

/* The built-in playbooks; ends with a NULL name. */
struct playbook_text {
	const char *name;
	const char *text;
	size_t len;
};
extern const struct playbook_text playbook_texts[];
const struct playbook_text *playbook_text_find(const char *name);

/*
 * Parses and validates a playbook.  Strings are in the arena.  -1: CONFIG, with the line number.
 *
 * Only playbook_read_down() keeps the steps that have `when: down`, for a cluster without a quorum.
 * Such a step may only do earlier what a later step does anyway: the process that resumes or undoes
 * the run may find the cluster in the other state.
 */
int playbook_read(struct arena *arena, const char *text, size_t len, struct playbook *out,
		  struct err *err);
int playbook_read_down(struct arena *arena, const char *text, size_t len, struct playbook *out,
		       struct err *err);
